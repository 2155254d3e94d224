package io.cairn.replication.core.feed;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.feed.ShardWorld.Node;
import io.cairn.replication.core.feed.ShardWorld.Version;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MergedShard;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Cursor;
import io.cairn.replication.core.position.FeedPosition;
import io.cairn.replication.core.position.WatchPlan;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.OperationCursor;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * A watch in a {@link ShardWorld}: the client's plan and the nodes' feeds, without a network. It
 * fails the test at the first change that is not the next one of its key.
 */
final class ModelWatch {

  /** A client's map. */
  record ShardMap(ClusterMetadata metadata) implements WatchPlan.Shards {
    @Override
    public int keyChanges() {
      return metadata.keyChanges();
    }

    @Override
    public List<Integer> shardsOf(KeySelection.Range keys) {
      return metadata.shardsByKey().stream()
          .filter(shard -> metadata.keysOf(shard).ranges().get(0).overlaps(keys))
          .map(ShardMetadata::shard)
          .toList();
    }

    @Override
    public int heirOf(int shard) {
      MergedShard merged = metadata.former().mergedOrNull(shard);
      return merged == null ? shard : heirOf(merged.into());
    }

    @Override
    public int splitFrom(int shard) {
      ShardMetadata known = metadata.shards().get(shard);
      ShardKeys.Origin origin = known == null ? null : known.keys().origin();
      return origin == null ? -1 : origin.shard();
    }
  }

  final WatchPlan<Node> plan;

  /** For each key, how many of its versions the watch has. A snapshot begins without any key. */
  final Map<Key, Integer> taken;

  ShardMap map;

  /** The node that last answered TRIMMED; null if none has. */
  @Nullable Node trimmedAt;

  private final ShardWorld world;
  private final KeySelection watched;
  private final boolean withSnapshot;
  private final Random random;
  private final Map<WatchPlan.Stream<Node>, FeedOpenResult.Accepted> open = new LinkedHashMap<>();

  ModelWatch(
      ShardWorld world,
      Random random,
      KeySelection watched,
      boolean withSnapshot,
      WatchPlan<Node> plan,
      Map<Key, Integer> taken) {
    this.world = world;
    this.random = random;
    this.watched = watched;
    this.withSnapshot = withSnapshot;
    this.plan = plan;
    this.taken = new TreeMap<>(taken);
    map = new ShardMap(world.nodes.get(random.nextInt(3)).known);
  }

  /** Opens the missing streams, or lets one stream send a message or end. */
  void step(IntFunction<@Nullable Node> nodes) {
    if (plan.lacksStreams() && (plan.streams().isEmpty() || random.nextBoolean())) {
      plan.assign(map, nodes);
    }
    List<WatchPlan.Stream<Node>> streams = plan.streams();
    open.keySet().retainAll(streams);
    WatchPlan.Stream<Node> stream = streams.get(random.nextInt(streams.size()));
    FeedOpenResult.Accepted accepted = open.get(stream);
    if (accepted == null) {
      begin(stream);
    } else if (plan.hasBegun()) {
      advance(stream, accepted);
    }
  }

  void breakAStream() {
    plan.streams().stream().findFirst().filter(s -> plan.hasBegun()).ifPresent(plan::onEnd);
  }

  private void begin(WatchPlan.Stream<Node> stream) {
    Node node = stream.node();
    FeedResolver feedResolver =
        new FeedResolver(node.known, node.id, node::replicaOrNull, watched, stream.namedShards());
    Cursor from = stream.fromOrNull();
    FeedOpenResult opening =
        from == null ? feedResolver.begin(withSnapshot) : feedResolver.resume(from);
    if (opening instanceof FeedOpenResult.Accepted accepted) {
      open.put(stream, accepted);
      tell(stream, accepted, null);
      if (from == null && plan.hasBegun() && !withSnapshot) {
        noteBeginning();
      }
      return;
    }
    FeedRefusal refusal = (FeedRefusal) opening;
    switch (refusal.reason()) {
      case BEHIND, NOT_SERVING, NO_KEYS -> {}
      case TRIMMED -> trimmedAt = node;
      case INVALID_CURSOR -> {
        assertThat(plan.onInvalidCursor(stream, map)).as("%s for %s", refusal, from).isTrue();
        return;
      }
      case DIVERGED -> throw new AssertionError(refusal + " for " + from);
    }
    plan.onEnd(stream);
  }

  private void noteBeginning() {
    for (Key key : ShardWorld.KEYS) {
      Bound bound = Objects.requireNonNull(plan.cursor().frontierOrNull(watched)).boundOrNull(key);
      assertThat(bound != null).isEqualTo(watched.contains(key));
      if (bound != null) {
        taken.put(
            key,
            (int) world.history(key).stream().filter(v -> v.offset() < bound.offset()).count());
      }
    }
  }

  private void advance(WatchPlan.Stream<Node> stream, FeedOpenResult.Accepted accepted) {
    Node node = stream.node();
    List<ShardFeed> feeds = accepted.feeds();
    if (feeds.stream().anyMatch(feed -> node.replicaOrNull(feed.shard()) == null)) {
      plan.onEnd(stream);
    } else if (feeds.isEmpty()) {
      tell(stream, accepted, null);
    } else {
      ShardFeed feed = feeds.get(random.nextInt(feeds.size()));
      FeedSource source = Objects.requireNonNull(node.replicaOrNull(feed.shard()));
      feed.advance(source, new Checker(1 + random.nextInt(3)));
      FeedStopReason obstacle = feed.obstacleOrNull();
      assertThat(obstacle).isNotEqualTo(FeedStopReason.DIVERGED);
      tell(stream, accepted, feed);
      if (obstacle != null) {
        plan.onEnd(stream);
      }
    }
  }

  private void tell(
      WatchPlan.Stream<Node> stream,
      FeedOpenResult.Accepted accepted,
      @Nullable ShardFeed advanced) {
    ClusterMetadata known = stream.node().known;
    List<FeedPosition> places = new ArrayList<>(accepted.waiting());
    for (ShardFeed feed : accepted.feeds()) {
      places.addAll(feed == advanced ? feed.lastPlaces(known) : List.of(feed.place()));
    }
    WatchPlan.Verdict verdict = plan.onMessage(stream, new Cursor(known.keyChanges(), places), map);
    switch (verdict) {
      case TAKEN -> {}
      case OTHER_SHARDS -> plan.onEnd(stream);
      case LOST, INVALID_CURSOR -> throw new AssertionError(verdict + " at " + plan.cursor());
    }
  }

  /** True if the watch has every change of its keys, and no place in a shard that is gone. */
  boolean isComplete() {
    if (!plan.hasBegun() || plan.cursor().isCopying()) {
      return false;
    }
    if (!plan.cursor().places().stream()
        .allMatch(p -> !world.metadata.isMerged(p.shard()) && p.bound().equals(end(p)))) {
      return false;
    }
    for (Key key : ShardWorld.KEYS) {
      List<Version> history = world.history(key);
      Integer count = taken.get(key);
      if (watched.contains(key) && count == null) {
        assertThat(history.isEmpty() || !history.getLast().isPut())
            .as("the snapshot lacks %s", key)
            .isTrue();
      } else if (watched.contains(key)) {
        assertThat(count).as("changes of %s", key).isEqualTo(history.size());
      }
    }
    return true;
  }

  private Bound end(FeedPosition place) {
    return world.end(place.shard());
  }

  private final class Checker implements ShardFeed.Sink {
    private int room;

    Checker(int room) {
      this.room = room;
    }

    @Override
    public boolean isFull() {
      return room <= 0;
    }

    @Override
    public void change(OperationCursor change, long modifiedMillis) {
      Key key = change.key();
      int index = indexOf(key, change.offset());
      Integer before = taken.put(key, index + 1);
      if (before != null) {
        assertThat(index).as("the next change of %s", key).isEqualTo(before);
      } else {
        assertThat(index == 0 || !world.history(key).get(index - 1).isPut())
            .as("the snapshot lacks %s", key)
            .isTrue();
      }
    }

    @Override
    public void entry(FeedSource.Copy copy) {
      Key key = Key.of(copy.key());
      int index = indexOf(key, ((MemoryReplica.Entries) copy).version());
      assertThat(taken.put(key, index + 1)).as("an entry comes first").isNull();
    }

    private int indexOf(Key key, long offset) {
      room--;
      assertThat(watched.contains(key)).isTrue();
      return world.history(key).stream().map(Version::offset).toList().indexOf(offset);
    }
  }
}
