package io.cairn.replication.simulator.elastic;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.Operation.ByteSource;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.replication.simulator.Chance;
import io.cairn.replication.simulator.Failure;
import io.cairn.replication.simulator.SimulatedStore.Versioned;
import io.cairn.replication.simulator.history.Action;
import io.cairn.replication.simulator.history.Answer;
import io.cairn.replication.simulator.history.Invocation;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A client whose shard map may be stale. Makes one request at a time, and sends it again with the
 * same write id until it has an answer.
 *
 * <p>Each of {@link #LETTERS} is a key used as a read/write register. A letter with the suffix
 * {@link #CONSTANT} is a key that is written once. With the suffix {@link #EXPIRING}, it is a key
 * with a time to live.
 */
final class Client {
  static final List<String> LETTERS = List.of("a", "b", "c", "d", "e", "f", "g", "h");
  static final String CONSTANT = "-constant";
  static final String EXPIRING = "-expiring";

  private final ElasticSimulation simulation;
  private final Chance chance;
  private final long id;
  private final ArrayDeque<Invocation> script = new ArrayDeque<>();

  /** The largest high watermark that it has seen, by shard. */
  private final Map<Integer, Long> seen = new TreeMap<>();

  private ClusterMetadata map;
  private String letter;
  private long sequence;
  private boolean onlyReads;
  private boolean done;

  private Client(ElasticSimulation simulation, long id) {
    this.simulation = simulation;
    this.id = id;
    chance = simulation.chance;
    map = simulation.controller.metadata();
    letter = chance.pick(LETTERS);
    simulation.schedule(1, this::next);
  }

  /** Returns a client that writes the constant keys. */
  static Client filling(ElasticSimulation simulation) {
    Client client = new Client(simulation, 100);
    LETTERS.forEach(each -> client.script.add(client.strong(each + CONSTANT, Action.write(each))));
    return client;
  }

  /**
   * Returns a client that runs as long as there are faults. It writes the same key for a while, so
   * other shards become unused.
   */
  static Client wandering(ElasticSimulation simulation, int id) {
    return new Client(simulation, id);
  }

  /** Returns a client that only reads. It stays with a former leader as long as it gets answers. */
  static Client reading(ElasticSimulation simulation) {
    Client client = new Client(simulation, 102);
    client.onlyReads = true;
    return client;
  }

  /**
   * Returns a client that reads each register, so that a lost write makes the history fail its
   * check.
   */
  static Client readingAll(ElasticSimulation simulation) {
    Client client = new Client(simulation, 101);
    LETTERS.forEach(each -> client.script.add(client.strong(each, Action.read())));
    return client;
  }

  static Key key(String text) {
    return Key.of(text.getBytes(UTF_8));
  }

  static Key anyKey(Chance chance) {
    return key(chance.pick(LETTERS));
  }

  boolean isDone() {
    return done;
  }

  private Invocation strong(String key, Action action) {
    return new Invocation(id, key, action, Consistency.STRONG);
  }

  private void next() {
    sequence++;
    Invocation invocation = simulation.hasFaults() ? draw() : script.poll();
    done = invocation == null;
    if (invocation != null) {
      new Call(invocation).attempt();
    }
  }

  private Invocation draw() {
    if (onlyReads) {
      return strong(chance.pick(LETTERS), Action.read());
    }
    letter = chance.perMille(100) ? chance.pick(LETTERS) : letter;
    Action write = Action.write(id + "." + sequence);
    return switch (chance.between(1, 16)) {
      case 1, 2, 3 -> strong(letter, write);
      case 4 -> new Invocation(id, letter, write, Consistency.EVENTUAL);
      case 5 -> strong(letter, Action.delete());
      case 6 -> strong(letter + EXPIRING, write);
      case 7, 8, 9 -> strong(letter, Action.read());
      case 10, 11, 12 -> strong(chance.pick(LETTERS), Action.read());
      default ->
          new Invocation(id, chance.pick(LETTERS) + CONSTANT, Action.read(), Consistency.EVENTUAL);
    };
  }

  /** A request and its attempts. */
  private final class Call {
    private final Invocation invocation;
    private final Key key;
    private final long number = sequence;
    private final int ttlMillis;
    private final int entry;

    /** The number of attempts that may have been applied, or may still be. */
    private int doubtful;

    private long seenOffset;
    private boolean answered;

    Call(Invocation invocation) {
      this.invocation = invocation;
      key = key(invocation.key());
      ttlMillis = invocation.key().endsWith(EXPIRING) ? chance.between(100, 4_000) : 0;
      entry = simulation.ledger.invoke(invocation, ttlMillis);
    }

    void attempt() {
      ShardMetadata shard = Controller.ownerOf(map, key);
      boolean isRead = invocation.action().kind() == Action.Kind.READ;
      boolean toAny = !shard.hasLeader() || (isRead && invocation.level() == Consistency.EVENTUAL);
      Host host = simulation.host(toAny ? chance.pick(shard.replicas()) : shard.leader());
      boolean first = doubtful++ == 0;
      // After a split, a client may send the high watermark that it saw on one of the two shards to
      // the other.
      int seenShard = chance.perMille(100) ? chance.pick(map.shardsByKey()).shard() : shard.shard();
      seenOffset = first ? seen.getOrDefault(seenShard, 0L) : seenOffset;
      long offset = seenOffset;
      simulation.deliver(
          () -> {
            HostedReplica replica = host.ownerOrNull(key);
            if (replica != null && isRead) {
              replica.read(
                  invocation.key(),
                  invocation.level(),
                  found -> simulation.deliver(() -> onRead(found)));
            } else if (replica != null) {
              write(replica, offset, first);
            }
          });
      // Now and then the client pauses for so long that its keys move to another shard.
      simulation.schedule(
          chance.between(10_000, chance.perMille(20) ? 6_000_000 : 150_000), this::maybeRepeat);
    }

    private void maybeRepeat() {
      if (!answered) {
        map = chance.coin() ? simulation.controller.metadata() : map;
        attempt();
      }
    }

    private void write(HostedReplica replica, long offset, boolean first) {
      ByteSource bytes = ByteSource.of(key.toByteArray());
      String value = invocation.action().value();
      byte[] operation =
          value == null
              ? Operation.delete(bytes, id, number)
              : Operation.put(bytes, ByteSource.of(value.getBytes(UTF_8)), -ttlMillis, id, number);
      if (invocation.level() == Consistency.EVENTUAL) {
        Operation.markOfferable(operation);
      }
      HostedReplica.Writer writer =
          new HostedReplica.Writer(
              result -> {
                long committed = replica.status().highWatermark();
                simulation.deliver(
                    () -> {
                      seen.merge(replica.shard, committed, Math::max);
                      onResult(result);
                    });
              });
      replica.submit(
          new Proposal(operation, invocation.level(), id, number, offset, first, writer));
    }

    private void onResult(WriteResult result) {
      if (result instanceof WriteResult.Confirmed confirmed) {
        Failure.require(
            confirmed.offset() >= seenOffset,
            "a write lies before its seen offset {}, where a retry may not find it",
            seenOffset);
        simulation.count(ElasticSimulation.Event.WRITE);
        complete(Answer.done());
      } else if (result instanceof WriteResult.Refused refused) {
        if (--doubtful > 0 && refused.reason() == WriteResult.Refusal.SEEN_OFFSET_TOO_OLD) {
          complete(Answer.unknown());
        }
      } else if (!result.equals(
          new WriteResult.Unknown(WriteResult.UnknownReason.LEADERSHIP_LOST))) {
        complete(Answer.unknown());
      }
    }

    private void onRead(@Nullable Versioned found) {
      simulation.ledger.onRead(invocation, found);
      complete(Answer.value(found == null ? null : found.value()));
    }

    private void complete(Answer answer) {
      if (!answered) {
        answered = true;
        simulation.log(() -> invocation + ": " + answer);
        simulation.ledger.complete(entry, answer);
        simulation.schedule(
            chance.between(1, simulation.hasFaults() ? 150_000 : 100), Client.this::next);
      }
    }
  }
}
