package io.cairn.replication.simulator.workload;

import io.cairn.replication.core.command.Command;
import io.cairn.replication.core.command.Reply;
import io.cairn.replication.core.command.WriteId;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.replication.simulator.history.Action;
import io.cairn.replication.simulator.node.Cluster;
import io.cairn.replication.simulator.node.MemberWiring;
import io.cairn.replication.simulator.node.Request;
import io.cairn.replication.simulator.node.Response;
import io.cairn.replication.simulator.node.SimulatedNode;
import io.cairn.replication.simulator.world.Event;
import io.cairn.replication.simulator.world.Keys;
import io.cairn.replication.simulator.world.World;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A client that times its calls: STRONG puts, STRONG gets, and transactions over two keys. It sends
 * each attempt to the leader that one of its nodes knows, and repeats a call until it succeeds.
 */
public final class Canary {
  private static final long ID = 400;
  private static final int PAUSE_MICROS = 300_000;
  private static final int RETRY_MICROS = 100_000;

  private enum Kind {
    PUT,
    GET,
    TRANSACTION
  }

  private final Cluster cluster;
  private final World world;
  private final ClientHistory history;
  private List<Integer> nodes;
  private int timeoutMicros = 500_000;
  private int pauseMicros = 10_000;
  private String padding = "";
  private boolean stopped;
  private boolean isIdle;
  private long calls;
  private long attempt;
  private String current = "";
  private long succeededMicros;
  private LongSummaryStatistics times = new LongSummaryStatistics();

  /** Starts with short pauses, so that the speed of the healthy cluster is soon known. */
  public Canary(Cluster cluster) {
    this.cluster = cluster;
    world = cluster.world;
    history = new ClientHistory(cluster.truth, ID);
    nodes = cluster.nodes().stream().map(SimulatedNode::id).toList();
    world.schedule(1, this::next);
  }

  /** From now on uses only these nodes, and the shards that have most of their replicas there. */
  public void keepTo(List<Integer> healthy, int newTimeoutMicros) {
    nodes = healthy;
    timeoutMicros = newTimeoutMicros;
    pauseMicros = PAUSE_MICROS;
    padding = "";
  }

  /** Writes large values quickly, until the next {@link #keepTo}. */
  public void flood(int valueBytes) {
    padding = "x".repeat(valueBytes);
    pauseMicros = 1_000;
  }

  /**
   * Returns the microseconds that puts and gets have taken since the last call of this method. Disk
   * reads are left out, because their random times would decide the mean of a few calls. That is
   * exact only while no other client reads.
   */
  public LongSummaryStatistics takeTimes() {
    LongSummaryStatistics taken = times;
    times = new LongSummaryStatistics();
    return taken;
  }

  /** Returns the call that is under way if nothing has succeeded for this long, or else null. */
  public @Nullable String stuckCallOrNull(long micros) {
    return world.nowMicros() - succeededMicros > micros ? current : null;
  }

  /** Begins no call while it is idle. */
  public void setIdle(boolean idle) {
    isIdle = idle;
  }

  /** Begins no further call. */
  public void stop() {
    stopped = true;
  }

  private void next() {
    if (stopped) {
      return;
    }
    if (isIdle) {
      onDone();
      return;
    }
    Kind kind = Kind.values()[(int) (calls++ % Kind.values().length)];
    SortedSet<String> keys = new TreeSet<>();
    while (keys.size() < (kind == Kind.TRANSACTION ? 2 : 1)) {
      keys.add(world.chance.pick(Keys.REGISTERS));
    }
    current = kind + " " + keys;
    attempt(kind, keys);
  }

  private void attempt(Kind kind, SortedSet<String> keys) {
    if (!keys.stream().allMatch(this::isPromised)) {
      onDone();
      return;
    }
    long mine = ++attempt;
    long sentMicros = microsWithoutDiskReads();
    Request request = begin(kind, keys);
    Consumer<@Nullable Response> end =
        response -> {
          if (attempt != mine) {
            return;
          }
          attempt++;
          world.log(() -> "canary: " + current + " gets " + response);
          if (response != null && succeeds(request, response)) {
            if (kind != Kind.TRANSACTION) {
              times.accept(microsWithoutDiskReads() - sentMicros);
            }
            onDone();
          } else {
            boolean refused = response != null && response.result() instanceof WriteResult.Refused;
            history.giveUp(kind != Kind.GET && !refused);
            world.schedule(RETRY_MICROS, () -> attempt(kind, keys));
          }
        };
    int asked = world.chance.pick(nodes);
    SimulatedNode node = cluster.node(leaderKnownTo(asked, request.firstKey()));
    world.network.deliver(() -> node.run(process -> process.receive(request, end)));
    world.schedule(timeoutMicros, () -> end.accept(null));
  }

  private long microsWithoutDiskReads() {
    return world.nowMicros() - cluster.diskReadMicros();
  }

  /** Returns the asked node itself if it knows no leader. */
  private int leaderKnownTo(int asked, Key key) {
    MemberWiring member = cluster.memberOrNull(asked);
    if (member == null || member.metadata().shards().isEmpty()) {
      return asked;
    }
    ShardMetadata shard = Keys.ownerOf(member.metadata(), key);
    return shard.hasLeader() ? shard.leader() : asked;
  }

  private boolean isPromised(String key) {
    List<Integer> replicas = Keys.ownerOf(cluster.metadata(), Keys.key(key)).replicas();
    return replicas.stream().filter(nodes::contains).count()
        >= ShardMetadata.majority(replicas.size());
  }

  private void onDone() {
    succeededMicros = world.nowMicros();
    world.schedule(world.chance.between(1, pauseMicros), this::next);
  }

  /** Each attempt is an operation of its own in the history, with its own values. */
  private Request begin(Kind kind, SortedSet<String> keys) {
    for (String key : keys) {
      history.begin(
          key, kind == Kind.GET ? Action.read() : Action.write(value(key)), Consistency.STRONG);
    }
    history.join();
    String first = keys.first();
    WriteId id = new WriteId(Operation.NO_CLIENT, attempt, 0, true);
    return switch (kind) {
      case GET -> new Request.Get(first, Consistency.STRONG, null);
      case PUT ->
          new Request.Write(
              Operation.put(
                  Keys.bytes(first), Keys.bytes(value(first)), 0, Operation.NO_CLIENT, attempt),
              Consistency.STRONG,
              id);
      case TRANSACTION -> {
        List<Command.Write> puts =
            keys.stream()
                .map(key -> Command.Write.put(Keys.key(key), Keys.key(value(key)), 0))
                .toList();
        yield new Request.Run(new Command(List.of(), List.of(), puts), id, Map.of());
      }
    };
  }

  private String value(String key) {
    return "c" + attempt + key + padding;
  }

  /** Completes the operations in the history if the response is a success. */
  private boolean succeeds(Request request, Response response) {
    Reply.Answer answer = response.answer();
    switch (request) {
      case Request.Run run when answer != null && answer.done() -> {
        List<Long> versions = answer.versions(run.command());
        for (int i = 0; i < versions.size(); i++) {
          history.onWritten(
              response, Keys.text(run.command().writes().get(i).key()), versions.get(i));
        }
        world.countIf(answer.written().size() > 1, Event.TRANSACTIONS_OVER_SHARDS);
      }
      case Request.Write _ when response.result() instanceof WriteResult.Confirmed done ->
          history.onWritten(response, Keys.text(request.firstKey()), done.offset());
      case Request.Get _ when response.result() == null ->
          history.onRead(response, response.values());
      default -> {
        return false;
      }
    }
    return true;
  }
}
