package io.cairn.replication.core.replica;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.IsrMember;
import io.cairn.replication.core.metadata.LogEnd;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeChange;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ReplicaChange;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.metadata.SplitChange;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Three replicas of a shard and the cluster metadata. Takes lines of text, and returns what happens
 * as lines of text, until nothing more can happen without a tick. Heartbeats are left out.
 *
 * <pre>
 *   start                          node 1 leads, and all are in sync
 *   put NODE KEY VALUE [eventual]  a client sends a write to a node
 *   isolate NODE                   its messages get lost, and it hears nothing
 *   fail NODE                      the controller takes the node to have failed
 *   split KEY                      an operator wants the shard to be divided at the key
 *   return NODE                    the node is reachable again, and the controller notices
 *   remove NODE                    an operator takes the replica from the node
 *   moving NODE                    the node hears that another one is to lead
 *   withdraw NODE                  the node ends its replica, because others hold the shard
 *   ticks N                        time passes
 * </pre>
 */
final class ClusterScenario {
  private static final long TICK_NANOS = 50_000_000;
  private static final List<ProcessId> ALL = Stream.of(1, 2, 3).map(TestMetadata::process).toList();
  private static final ReplicaOptions OPTIONS =
      TestOptions.of(1000, 100_000, 8, 100, 1000, 100_000);

  private final List<String> output = new ArrayList<>();
  private final Queue<Runnable> events = new ArrayDeque<>();
  private final Map<Integer, Node> nodes = new TreeMap<>();
  private final Map<Integer, ThinLink> linksTo = new TreeMap<>();
  private final Map<Integer, ThinLink> linksFrom = new TreeMap<>();
  private ClusterMetadata metadata = TestMetadata.of(1, 1, 1, ALL, ALL);
  private long nowNanos;
  private int writes;

  ClusterScenario() {
    this(OPTIONS);
  }

  ClusterScenario(ReplicaOptions options) {
    ALL.forEach(process -> nodes.put(process.nodeId(), new Node(process, options)));
  }

  /** Lets the messages to and from a node take these links. Otherwise they arrive at once. */
  void connect(int nodeId, ThinLink inward, ThinLink outward) {
    linksTo.put(nodeId, inward);
    linksFrom.put(nodeId, outward);
  }

  ReplicaStatus status(int nodeId) {
    return node(nodeId).replica.status();
  }

  /** Carries out one line, and returns what happens. */
  List<String> run(String line) {
    output.clear();
    String[] words = line.split(" ", -1);
    switch (words[0]) {
      case "start" -> tellNodes();
      case "put" -> put(words);
      case "isolate" -> isolate(node(words));
      case "fail" -> fail(node(words));
      case "return" -> comeBack(node(words));
      case "split" -> agree(new SplitChange.PlanSplit(0, Key.of(words[1].getBytes(UTF_8))));
      case "remove" -> agree(new ReplicaChange.RemoveReplica(0, Integer.parseInt(words[1])));
      case "moving" -> node(words).hear(new Input.Moving(node(words).replica.status().epoch()));
      case "withdraw" -> node(words).hear(new Input.Withdraw());
      case "ticks" -> tick(Integer.parseInt(words[1]));
      default -> throw new IllegalArgumentException("unknown line: " + line);
    }
    runEvents();
    nodes.values().forEach(Node::tellState);
    return List.copyOf(output);
  }

  private Node node(String[] words) {
    return node(Integer.parseInt(words[1]));
  }

  private Node node(int nodeId) {
    return Invariant.checkPresent(nodes.get(nodeId), "a node");
  }

  private void runEvents() {
    while (!events.isEmpty()) {
      events.remove().run();
    }
  }

  private void put(String[] words) {
    boolean eventual = words.length > 4;
    byte[] operation =
        Operation.put(Scenario.text(words[2]), Scenario.text(words[3]), Operation.NO_CLIENT, 0);
    if (eventual) {
      Operation.markOfferable(operation);
    }
    Proposal proposal =
        new Proposal(
            operation,
            eventual ? Consistency.EVENTUAL : Consistency.STRONG,
            Operation.NO_CLIENT,
            0,
            0,
            true,
            "w" + ++writes);
    node(words).hear(new Input.Propose(List.of(proposal), 0, 0));
  }

  private void isolate(Node node) {
    node.isolated = true;
    eachOther(
        node,
        other -> {
          other.hear(new Input.PeerDisconnected(node.process));
          node.hear(new Input.PeerDisconnected(other.process));
        });
  }

  private void fail(Node node) {
    agree(
        new NodeChange.Failed(
            new ProcessId(node.process.nodeId(), node.process.storeId(), 1), ends()));
  }

  private void comeBack(Node node) {
    node.isolated = false;
    eachOther(
        node,
        other -> {
          other.hear(new Input.PeerConnected(node.process));
          node.hear(new Input.PeerConnected(other.process));
        });
    node.hear(new Input.MetadataChanged(metadata, 0, 0, 0));
    agree(
        new NodeChange.Ready(
            new ProcessId(node.process.nodeId(), node.process.storeId(), 1), ends()));
  }

  private void eachOther(Node node, Consumer<Node> action) {
    nodes.values().stream().filter(other -> other != node && !other.isolated).forEach(action);
  }

  private void tick(int times) {
    for (int i = 0; i < times; i++) {
      nowNanos += TICK_NANOS;
      linksTo.values().forEach(link -> link.tick(events::add));
      linksFrom.values().forEach(link -> link.tick(events::add));
      nodes.values().forEach(node -> node.hear(new Input.Tick(nowNanos)));
      runEvents();
    }
  }

  // The metadata quorum

  /** The ends of the logs that the controller knows. */
  private List<LogEnd> ends() {
    return nodes.values().stream()
        .filter(node -> !node.isolated)
        .map(node ->
            new LogEnd(
                0,
                node.process.nodeId(),
                node.log.isEmpty() ? 0 : node.log.get(node.log.size() - 1).epoch(),
                node.replica.status().durableEndOffset()))
        .toList();
  }

  private void agree(MetadataChange change) {
    ChangeResult result = metadata.apply(change);
    switch (result) {
      case ChangeResult.Applied applied when !applied.metadata().equals(metadata) -> {
        metadata = applied.metadata();
        tellNodes();
      }
      case ChangeResult.Refused refused -> output.add("refused: " + refused.sentence());
      case ChangeResult.Applied _ -> {}
    }
  }

  private void tellNodes() {
    ShardMetadata shard = Invariant.checkPresent(metadata.shards().get(0), "a shard");
    output.add(
        String.format(
            Locale.ROOT,
            "metadata: epoch %d, %s, in sync %s",
            shard.epoch(),
            shard.hasLeader() ? "leader " + shard.leader() : "no leader",
            shard.isr().stream().map(IsrMember::nodeId).toList()));
    if (shard.keys().splitAt() != null) {
      output.add("    shard 0 is to be divided at " + shard.keys().splitAt());
    }
    for (ShardMetadata part : metadata.shards().values()) {
      if (part.keys().origin() == null || part.keys().origin().shard() != 0) {
        continue;
      }
      output.add(
          "    shard "
              + part.shard()
              + " has the keys from "
              + part.start()
              + " on, and begins at offset "
              + part.keys().originOrThrow().endOffset());
    }
    for (Node node : nodes.values()) {
      if (!node.isolated) {
        node.hear(new Input.MetadataChanged(metadata, 0, 0, 0));
      }
    }
  }

  /** A replica with its log. Its disk and its store are as fast as its messages. */
  private final class Node {
    private final ProcessId process;
    private final Replica replica;
    private final List<LogRecord> log = new ArrayList<>();
    private boolean isolated;
    private int cuts;
    private long toldDurable;
    private String toldState = "";

    Node(ProcessId process, ReplicaOptions options) {
      this.process = process;
      replica = new Replica(process, 0, options, RecoveredState.empty());
    }

    void hear(Input input) {
      events.add(() -> replica.step(input, this::carryOut));
    }

    private void carryOut(Effect effect) {
      switch (effect) {
        case Effect.Append append -> onAppend(append);
        case Effect.CutLog cut -> onCutLog(cut);
        case Effect.TrimLog trim -> tell("no longer needs its log below " + trim.beforeOffset());
        case Effect.InDoubt _ -> {}
        case Effect.OfferSettled settled ->
            tell(
                "hears about its lost writes: placed "
                    + settled.placed()
                    + ", superseded "
                    + settled.superseded());
        case Effect.ReadLog read -> onReadLog(read);
        case Effect.Apply apply -> hear(new Input.Applied(apply.record().endOffset()));
        case Effect.Send send -> onSend(send);
        case Effect.ProposeIsr propose -> onProposeIsr(propose);
        case Effect.ReadKeys _ ->
            throw new AssertionError("a story has no neighbour to copy keys to");
        case Effect.SendToShard _ -> throw new AssertionError("a story has no other shard");
        case Effect.ProposeKeys propose -> onProposeKeys(propose);
        case Effect.Resign _ -> tell("gives the leadership back");
        case Effect.Rebuild rebuild -> tell("needs a snapshot: " + rebuild.reason());
        case Effect.Withdrawn withdrawn ->
            tell("no longer holds the shard, and keeps " + withdrawn.lost().size() + " records");
        case Effect.CompleteWrite complete ->
            tell(
                "answers "
                    + complete.proposal().context()
                    + ": "
                    + Scenario.text(complete.result()));
        case Effect.CompleteRead complete -> tell("answers " + complete.barrier().context());
        case Effect.Paused _ -> throw new AssertionError("no story takes a cut");
        case Effect.FailRead fail -> tell("refuses " + fail.barrier().context());
        case Effect.Halt halt -> tell("halts: " + halt.reason());
      }
    }

    private void tell(String text) {
      output.add("node " + process.nodeId() + " " + text);
    }

    void tellState() {
      ReplicaStatus status = replica.status();
      String state =
          String.format(
              Locale.ROOT,
              "= %s epoch %d, log end %d, watermark %d",
              status.role(),
              status.epoch(),
              status.logEndOffset(),
              status.highWatermark());
      if (!state.equals(toldState)) {
        toldState = state;
        tell(state);
      }
    }

    private void onAppend(Effect.Append append) {
      LogRecord record = LogRecord.parse(append.record().bytes());
      log.add(record);
      tell("appends " + Scenario.text(record));
      hear(new Input.LogDurable(cuts, record.endOffset(), 0));
    }

    private void onCutLog(Effect.CutLog cut) {
      cuts++;
      log.removeIf(record -> record.endOffset() > cut.endOffset());
      tell("cuts off its log at " + cut.endOffset());
      hear(new Input.LogDurable(cuts, cut.endOffset(), 0));
    }

    private void onReadLog(Effect.ReadLog read) {
      List<LogRecord> records = new ArrayList<>();
      long bytes = 0;
      for (LogRecord record : log) {
        if (record.baseOffset() >= read.fromOffset() && bytes < read.maxBytes()) {
          records.add(record);
          bytes += record.lengthBytes();
        }
      }
      hear(new Input.LogRead(read.to(), read.fromOffset(), records));
    }

    private void onSend(Effect.Send send) {
      Node to = node(send.to().nodeId());
      if (isolated || to.isolated) {
        return;
      }
      String text = text(send.message());
      if (!text.isEmpty()) {
        tell("to " + to.process.nodeId() + ": " + text);
      }
      Runnable delivery =
          () -> {
            if (!isolated && !to.isolated) {
              to.hear(new Input.Received(process, send.message()));
            }
          };
      ThinLink link = linksTo.getOrDefault(to.process.nodeId(), linksFrom.get(process.nodeId()));
      if (link == null) {
        events.add(delivery);
      } else {
        link.send(send.message(), delivery);
      }
    }

    private void onProposeIsr(Effect.ProposeIsr propose) {
      if (!isolated) {
        tell(
            "proposes the in-sync replicas "
                + propose.change().isr().stream().map(ProcessId::nodeId).toList());
        events.add(() -> agree(propose.change()));
      }
    }

    private void onProposeKeys(Effect.ProposeKeys propose) {
      tell("proposes to divide the shard, whose log ends at " + replica.status().logEndOffset());
      events.add(() -> agree(propose.change()));
    }

    /** Describes messages. An empty text stands for a heartbeat or its answer. */
    private String text(PeerMessage message) {
      return switch (message) {
        case PeerMessage.Append append -> {
          List<LogRecord> records = append.records();
          yield records.isEmpty()
              ? ""
              : String.format(
                  Locale.ROOT,
                  "append [%d, %d), committed up to %d",
                  records.getFirst().baseOffset(),
                  records.getLast().endOffset(),
                  append.highWatermark());
        }
        case PeerMessage.Ack ack -> {
          if (ack.durableEndOffset() == toldDurable) {
            yield "";
          }
          toldDurable = ack.durableEndOffset();
          yield "on my disk up to " + toldDurable;
        }
        case PeerMessage.Join join -> "join, my log ends at " + join.logEndOffset();
        case PeerMessage.JoinAnswer answer ->
            answer.snapshotNeeded()
                ? "take a snapshot"
                : "our logs are the same up to " + answer.commonEndOffset();
        case PeerMessage.Offer offer -> "offer " + offer.writes();
        case PeerMessage.OfferAnswer answer ->
            "placed, of your offer, what had the offsets " + answer.placedOffsets();
        case PeerMessage.Slice slice -> "slice " + slice.number();
        case PeerMessage.SliceAck ack -> "has slice " + ack.number();
        case PeerMessage.StaleEpoch stale -> "the epoch is " + stale.epoch() + " now";
      };
    }
  }
}
