package io.cairn.replication.simulator.workload;

import io.cairn.replication.core.command.Reply;
import io.cairn.replication.core.command.WriteId;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.position.Session;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.replication.simulator.node.Cluster;
import io.cairn.replication.simulator.node.Request;
import io.cairn.replication.simulator.node.Response;
import io.cairn.replication.simulator.world.Chance;
import io.cairn.replication.simulator.world.Event;
import io.cairn.replication.simulator.world.Failure;
import io.cairn.replication.simulator.world.Keys;
import io.cairn.replication.simulator.world.SimulatedStore.Versioned;
import io.cairn.replication.simulator.world.Trait;
import io.cairn.replication.simulator.world.World;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sends the requests of one client, one at a time. Its map of the shards may be old. It repeats a
 * read, and a write with an id, until the outcome is known.
 */
final class Caller {
  /** Gets the end of a write. */
  interface Outcome {
    /**
     * @param response null if the client has given up
     * @param maybeApplied true if an attempt without a clear answer may have been applied
     */
    void accept(@Nullable Response response, boolean maybeApplied);
  }

  /** A write is given up after it has met this number of locks. */
  private static final int MAX_CONFLICTS = 4;

  final long id;

  private final Cluster cluster;
  private final World world;
  private final Chance chance;
  private final boolean isLoyal;
  private final Session session = new Session();

  /** The leaders that answers have named since the map was fetched, by shard. */
  private final Map<Integer, Integer> leaders = new HashMap<>();

  /** How far the client has seen each key, as the check counts it. The session must cover that. */
  private final Map<String, Long> seenOffsets = new HashMap<>();

  private ClusterMetadata map = ClusterMetadata.empty();
  private long sequence;
  private long attempt;

  /** The node that gets the reads which any replica may answer, if the client is loyal. */
  private int home;

  /**
   * @param isLoyal true if the client stays with a node until that node sends it elsewhere
   */
  Caller(Cluster cluster, long id, boolean isLoyal) {
    this.isLoyal = isLoyal;
    this.cluster = cluster;
    this.id = id;
    world = cluster.world;
    chance = world.chance;
    home = chance.between(1, world.shape.nodes());
    fetchMap();
  }

  void fetchMap() {
    map = cluster.metadata();
    leaders.clear();
    session.onMap(
        Frontier.of(
            map.shards().values().stream()
                .map(shard ->
                    new Frontier.Span(
                        map.keysOf(shard).ranges().get(0),
                        new Bound(shard.shard(), shard.epoch(), 0)))
                .toList()));
  }

  /** Returns the end of the shard that has the key, as far as the client knows. */
  Key endOfShard(Key key) {
    return map.endOf(Keys.ownerOf(map, key));
  }

  long nextSequence() {
    return ++sequence;
  }

  // The session

  Request.Seen seen(KeySelection.Range keys) {
    return new Request.Seen(session.seen(Keys.select(keys)), world.shape.maxStalenessMicros());
  }

  /** The client has seen this committed version of the key. */
  void onSeen(String key, long version) {
    seenOffsets.merge(key, version + 1, Math::max);
  }

  /** Fails if a session read has returned something older than the client saw before. */
  void requireNotOlder(String key, @Nullable Versioned found) {
    cluster.truth.ledger.requireAsNewAs(key, found, seenOffsets.getOrDefault(key, 0L));
  }

  // Reads

  /**
   * @param anywhere true if any replica may answer
   * @param giveUp runs if a loyal client gets no answer, or none from its own node. It then tries
   *     another key.
   */
  void read(Request request, boolean anywhere, Runnable giveUp, Consumer<Response> done) {
    Runnable again = () -> read(request, anywhere, giveUp, done);
    send(
        request,
        anywhere,
        isLoyal ? giveUp : again,
        response -> {
          if (response.result() instanceof WriteResult.Refused
              && isLoyal
              && anywhere
              && chance.perMille(950)) {
            giveUp.run();
          } else if (response.result() instanceof WriteResult.Refused) {
            backOff(request, response, again);
          } else {
            advance(response);
            done.accept(response);
          }
        });
  }

  private void advance(Response response) {
    Reply.Answer answer = response.answer();
    cluster
        .parts
        .toSession(answer == null ? response.seen().spans() : answer.seen())
        .forEach(session::onAnswer);
  }

  // Writes

  /**
   * @param client {@link Operation#NO_CLIENT} for a write that cannot be repeated
   */
  void write(long client, Function<WriteId, Request> request, Outcome done) {
    new Write(client, request, done).attempt();
  }

  /** A write and its attempts. */
  private final class Write {
    private final long client;
    private final long number = sequence;
    private final Function<WriteId, Request> request;
    private final Outcome done;
    private long seenOffset;
    private int conflicts;

    /** True if an attempt got no clear answer, so that it may still be applied. */
    private boolean maybeUnderWay;

    Write(long client, Function<WriteId, Request> request, Outcome done) {
      this.client = client;
      this.request = request;
      this.done = done;
    }

    void attempt() {
      if (maybeUnderWay && client == Operation.NO_CLIENT) {
        done.accept(null, true);
        return;
      }
      if (!maybeUnderWay) {
        // After a split, an older client may send one part an offset that it saw in the other.
        Key key =
            chance.perMille(50)
                ? Keys.key(chance.pick(Keys.ALL))
                : request.apply(writeId()).firstKey();
        seenOffset = session.writeOffset(key);
      }
      Request sent = request.apply(writeId());
      send(
          sent,
          false,
          () -> {
            maybeUnderWay = true;
            attempt();
          },
          response -> onResponse(sent, response));
    }

    private WriteId writeId() {
      return new WriteId(client, number, seenOffset, !maybeUnderWay);
    }

    private void onResponse(Request sent, Response response) {
      WriteResult result = response.result();
      switch (result) {
        case WriteResult.Refused refused -> onRefused(sent, response, refused.reason());
        case WriteResult.Unknown unknown
            when unknown.reason() != WriteResult.UnknownReason.OUTSIDE_RETRY_WINDOW -> {
          maybeUnderWay = true;
          backOff(sent, response, this::attempt);
        }
        case WriteResult.Unknown _ -> done.accept(null, true);
        case null, default -> {
          Failure.require(
              !(result instanceof WriteResult.Confirmed confirmed)
                  || confirmed.offset() >= seenOffset
                  || client == Operation.NO_CLIENT
                  || world.hasHappened(Event.FORCED_LEADERS),
              "a write lies before its seen offset {}, where a retry may not find it",
              seenOffset);
          advance(response);
          done.accept(response, maybeUnderWay);
        }
      }
    }

    private void onRefused(Request sent, Response response, WriteResult.Refusal reason) {
      boolean tooOld = reason == WriteResult.Refusal.SEEN_OFFSET_TOO_OLD;
      if (tooOld) {
        session.forgetWriteOffset(sent.firstKey(), seenOffset);
        fetchMap();
        session.onDescribed(response.seen());
      }
      boolean spansShards =
          reason == WriteResult.Refusal.MOVED
              && sent instanceof Request.Write write
              && Operation.isRangeDelete(write.operation());
      boolean isHopeless = reason == WriteResult.Refusal.LOCKED && ++conflicts > MAX_CONFLICTS;
      if (response.isTooLarge() || spansShards || isHopeless || (tooOld && maybeUnderWay)) {
        fetchMap();
        done.accept(null, maybeUnderWay);
      } else {
        backOff(sent, response, this::attempt);
      }
    }
  }

  // Attempts

  private void send(
      Request request, boolean anywhere, Runnable onTimeout, Consumer<Response> onResponse) {
    long mine = ++attempt;
    ShardMetadata shard = Keys.ownerOf(map, request.firstKey());
    int leader = leaders.getOrDefault(shard.shard(), shard.leader());
    boolean lost = anywhere || leader == NodeMetadata.NONE || (!isLoyal && chance.perMille(20));
    int node = anywhere && isLoyal ? home : lost ? chance.between(1, world.shape.nodes()) : leader;
    // Now and then a request or its answer is held up for so long that its keys move to another
    // shard.
    boolean isHeldUp =
        !isLoyal
            && !world.isLiveness()
            && world.shape.has(Trait.RESHAPING)
            && request instanceof Request.Write
            && chance.perMille(world.shape.has(Trait.MERGING) ? 60 : 20);
    boolean losesAnswer = isHeldUp && chance.perMille(700);
    int longMicros = chance.between(1_000_000, 4_000_000);
    Consumer<Response> client =
        response -> {
          session.onDescribed(response.seen());
          if (attempt == mine && !losesAnswer) {
            attempt++;
            world.log(() -> "client " + id + " gets " + response);
            onResponse.accept(response);
          }
        };
    Runnable arrival = () -> cluster.machine(node).run(process -> process.receive(request, client));
    if (isHeldUp && !losesAnswer) {
      world.schedule(longMicros, arrival);
    } else {
      world.network.deliver(arrival);
    }
    world.schedule(
        losesAnswer ? longMicros : timeoutMicros(),
        () -> {
          if (attempt == mine) {
            attempt++;
            world.log(() -> "client " + id + " times out");
            if (!isLoyal || world.isLiveness() || chance.perMille(30)) {
              forget(shard.shard());
            }
            onTimeout.run();
          }
        });
  }

  private int timeoutMicros() {
    if ((isLoyal || world.shape.has(Trait.HASTY_CLIENTS)) && !world.isLiveness()) {
      return chance.between(2_000, 50_000);
    }
    return chance.coin() ? chance.between(10_000, 100_000) : chance.between(100_000, 900_000);
  }

  private void forget(int shard) {
    home = chance.between(1, world.shape.nodes());
    if (chance.perMille(400)) {
      fetchMap();
    } else {
      leaders.put(shard, NodeMetadata.NONE);
    }
  }

  private void backOff(Request request, Response response, Runnable again) {
    int shard = Keys.ownerOf(map, request.firstKey()).shard();
    boolean hinted =
        response.result() instanceof WriteResult.Refused refused
            && refused.reason() == WriteResult.Refusal.NOT_LEADER
            && response.leader() != response.node()
            && response.leader() != NodeMetadata.NONE;
    if (hinted && chance.perMille(900)) {
      leaders.put(shard, response.leader());
      home = chance.perMille(100) ? response.leader() : home;
    } else {
      forget(shard);
    }
    world.schedule(hinted ? chance.between(10, 20_000) : chance.between(1_000, 100_000), again);
  }
}
