package io.cairn.replication.simulator.node;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.feed.FeedOpenResult;
import io.cairn.replication.core.feed.FeedRefusal;
import io.cairn.replication.core.feed.FeedResolver;
import io.cairn.replication.core.feed.FeedSource;
import io.cairn.replication.core.feed.FeedStopReason;
import io.cairn.replication.core.feed.ShardFeed;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.position.Cursor;
import io.cairn.replication.core.position.FeedPosition;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.simulator.world.Failure;
import io.cairn.replication.simulator.world.Keys;
import io.cairn.replication.simulator.world.SimulatedStore.Versioned;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * One subscription at a node. Reads the feeds of its shards in turns, and sends a message when the
 * subscriber has taken the last.
 */
public final class FeedStream implements ShardFeed.Sink {
  private static final int HEARTBEAT_MICROS = 200_000;

  /**
   * A change of a key, or an entry of the store.
   *
   * @param offset of the change; -1 for an entry
   * @param value null if the key was deleted
   */
  public record Item(String key, long offset, @Nullable Versioned value) {}

  /**
   * @param cursor the stream's position after the items; null if the stream was refused at once
   * @param end why the stream has ended; null if it has not
   */
  public record Message(
      FeedStream stream, List<Item> items, @Nullable Cursor cursor, @Nullable FeedRefusal end) {}

  private final SimulatedProcess process;
  private final Parts parts;
  private final Consumer<Message> subscriber;
  private final Map<ShardFeed, FeedHost> feeds = new LinkedHashMap<>();
  private final ArrayDeque<ShardFeed> awake = new ArrayDeque<>();
  private final List<Item> items = new ArrayList<>();
  private List<FeedPosition> waiting = List.of();
  private @Nullable ShardFeed reading;
  private boolean waitsForClient;
  private boolean turnIsDue;
  private boolean ended;
  private long sentMicros;
  private int room;

  public FeedStream(SimulatedProcess process, Consumer<Message> subscriber) {
    this.process = process;
    this.subscriber = subscriber;
    parts = process.cluster.parts;
  }

  /**
   * @param from null to begin with a snapshot
   */
  public void open(KeySelection watched, List<Integer> shards, @Nullable Cursor from) {
    ClusterMetadata table = process.shards().table();
    if (!process.isReady() || table.shards().isEmpty()) {
      return;
    }
    IntFunction<@Nullable FeedSource> sources =
        shard -> {
          FeedHost host = hostOrNull(shard);
          return host == null ? null : host.source;
        };
    FeedOpenResult opening =
        parts.openFeed(
            table,
            sources,
            from,
            cursor -> {
              FeedResolver feedResolver =
                  new FeedResolver(table, process.nodeId(), sources, watched, shards);
              return cursor == null ? feedResolver.begin(true) : feedResolver.resume(cursor);
            });
    if (opening instanceof FeedOpenResult.Accepted accepted) {
      waiting = accepted.waiting();
      for (ShardFeed feed : accepted.feeds()) {
        FeedHost host = Invariant.checkPresent(hostOrNull(feed.shard()), "a replica that serves");
        feeds.put(feed, host);
        host.add(feed, this);
        awake.add(feed);
      }
      send(null, null);
      tick();
    } else {
      deliver(new Message(this, List.of(), null, (FeedRefusal) opening));
    }
  }

  private @Nullable FeedHost hostOrNull(int shard) {
    RunningReplica replica = process.shards().replicaOrNull(shard);
    return replica != null && replica.feeds().serves() ? replica.feeds() : null;
  }

  /** The subscriber has taken a message, and can take another. */
  public void onTaken() {
    waitsForClient = false;
    askForTurn();
  }

  public void end() {
    if (!ended) {
      ended = true;
      feeds.forEach((feed, host) -> host.remove(feed));
    }
  }

  void wake(ShardFeed feed) {
    awake.add(feed);
    askForTurn();
  }

  private void tick() {
    if (!ended) {
      process.schedule(HEARTBEAT_MICROS, this::tick);
      askForTurn();
    }
  }

  private void askForTurn() {
    if (!turnIsDue) {
      turnIsDue = true;
      process.schedule(process.chance.between(1, 500), this::turn);
    }
  }

  private void turn() {
    turnIsDue = false;
    if (!feeds.values().stream().allMatch(FeedHost::serves)) {
      end(); // the subscriber notices the silence
    }
    for (int left = awake.size(); left > 0 && !ended && !waitsForClient; left--) {
      advance(awake.remove());
    }
    if (!ended && !waitsForClient && process.world.nowMicros() - sentMicros >= HEARTBEAT_MICROS) {
      send(null, null);
    }
  }

  private void advance(ShardFeed feed) {
    FeedHost host = Invariant.checkPresent(feeds.get(feed), "a feed has a replica");
    room = process.chance.between(1, 5);
    reading = feed;
    ShardFeed.Progress progress = feed.advance(host.source, this);
    FeedStopReason obstacle = feed.obstacleOrNull();
    if (obstacle != null && obstacle != FeedStopReason.AHEAD) {
      send(feed, FeedRefusal.of(obstacle, feed.place().bound()));
      end();
      return;
    }
    if (!items.isEmpty()) {
      send(null, null);
    }
    if (progress != ShardFeed.Progress.CAUGHT_UP || !host.park(feed)) {
      awake.add(feed);
      if (obstacle == null) {
        askForTurn();
      }
    }
  }

  private void send(@Nullable ShardFeed stopped, @Nullable FeedRefusal end) {
    ClusterMetadata table = process.shards().table();
    List<FeedPosition> places = new ArrayList<>(waiting);
    feeds.forEach((feed, host) ->
        places.addAll(
            feed == stopped
                ? parts.lastPlaces(feed, table)
                : List.of(parts.feedPlace(host.parked.place(feed), host.source))));
    deliver(new Message(this, List.copyOf(items), new Cursor(table.keyChanges(), places), end));
    items.clear();
  }

  private void deliver(Message message) {
    sentMicros = process.world.nowMicros();
    waitsForClient = true;
    process.world.schedule(process.chance.between(20, 2_000), () -> subscriber.accept(message));
  }

  @Override
  public boolean isFull() {
    return items.size() >= room;
  }

  @Override
  public void change(OperationCursor change, long modifiedMillis) {
    List<String> keys =
        Keys.within(Invariant.checkPresent(reading, "a feed").keys()).stream()
            .filter(key -> Keys.isChangedBy(change, key))
            .toList();
    Failure.require(
        !keys.isEmpty() || change.kind() == Operation.Kind.DELETE_RANGE,
        "a feed sends what changes none of its keys");
    Versioned value =
        change.kind() == Operation.Kind.PUT
            ? new Versioned(Keys.valueOf(change), change.offset(), change.expiryMillis())
            : null;
    keys.forEach(key -> items.add(new Item(key, change.offset(), value)));
  }

  @Override
  public void entry(FeedSource.Copy copy) {
    Map.Entry<String, Versioned> entry = ((SimulatedFeedSource.Entries) copy).entry();
    items.add(new Item(entry.getKey(), -1, entry.getValue()));
  }
}
