package io.cairn.replication.simulator.workload;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.feed.FeedRefusal;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MergedShard;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.position.Cursor;
import io.cairn.replication.core.position.WatchPlan;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.simulator.check.FeedCopy;
import io.cairn.replication.simulator.node.Cluster;
import io.cairn.replication.simulator.node.FeedStream;
import io.cairn.replication.simulator.world.Chance;
import io.cairn.replication.simulator.world.Event;
import io.cairn.replication.simulator.world.Failure;
import io.cairn.replication.simulator.world.Keys;
import io.cairn.replication.simulator.world.Trait;
import io.cairn.replication.simulator.world.World;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a copy of some keys by a change feed, with the product's {@link WatchPlan}. Its map of the
 * shards may be old. It saves its cursor now and then, and sometimes crashes and continues from
 * there.
 */
public final class Subscriber {
  private static final int SILENCE_MICROS = 600_000;
  private static final int MAX_ENDINGS = 5;

  /** The subscriber's data on disk. */
  private record Saved(Cursor cursor, FeedCopy copy) {}

  /** A stream of the plan, as far as it has been heard of. */
  private static final class Link {
    @Nullable FeedStream atNode;
    long heardMicros;
    boolean isTaken = true;
  }

  private final Cluster cluster;
  private final World world;
  private final Chance chance;
  private final String name;

  /** True if it asks leaders, and saves its cursor seldom. The other kind asks any replica. */
  private final boolean isConservative;

  private final KeySelection watched;
  private final Map<WatchPlan.Stream<Integer>, Link> links = new LinkedHashMap<>();

  /** How often streams have begun and then ended at each cursor. */
  private final Map<Cursor, Integer> endings = new HashMap<>();

  private ClusterMetadata map;
  private WatchPlan<Integer> plan;
  private FeedCopy copy;
  private @Nullable Saved saved;
  private long awayUntilMicros;

  public Subscriber(Cluster cluster, int number) {
    this.cluster = cluster;
    world = cluster.world;
    chance = world.chance;
    name = "feed " + number;
    isConservative = number % 2 == 0;
    map = cluster.metadata();
    String first = chance.pick(Keys.REGISTERS);
    watched =
        switch (chance.between(1, 4)) {
          case 1 -> Keys.select(KeySelection.Range.only(Keys.key(first)));
          case 2 -> Keys.select(Keys.range(first, ""));
          default -> KeySelection.ALL;
        };
    plan = WatchPlan.begin(watched);
    copy = new FeedCopy(cluster.truth, name, watched);
    world.schedule(chance.between(0, 1_000_000), this::tick);
  }

  /** Ends silent streams, and opens those that are missing. */
  private void tick() {
    world.schedule(chance.between(20_000, 200_000), this::tick);
    for (Map.Entry<WatchPlan.Stream<Integer>, Link> each : List.copyOf(links.entrySet())) {
      if (world.nowMicros() - each.getValue().heardMicros >= SILENCE_MICROS) {
        end(each.getKey());
      }
    }
    if (plan.lacksStreams() && (world.isLiveness() || world.nowMicros() >= awayUntilMicros)) {
      plan.assign(shards(), this::chooseNode);
      dropLinks();
      plan.streams().stream().filter(stream -> !links.containsKey(stream)).forEach(this::open);
    }
  }

  private WatchPlan.Shards shards() {
    return new ShardMap(map);
  }

  private Integer chooseNode(int shard) {
    ShardMetadata known = map.shards().get(shard);
    if (known != null && known.hasLeader() && isConservative) {
      return known.leader();
    }
    return known == null ? chance.between(1, world.shape.nodes()) : chance.pick(known.replicas());
  }

  private void open(WatchPlan.Stream<Integer> stream) {
    Link link = new Link();
    link.heardMicros = world.nowMicros();
    links.put(stream, link);
    world.log(() ->
        name
            + " asks n"
            + stream.node()
            + " for "
            + stream.namedShards()
            + " from "
            + stream.fromOrNull());
    cluster
        .node(stream.node())
        .run(process -> {
          if (links.get(stream) == link) {
            link.atNode = new FeedStream(process, message -> receive(stream, link, message));
            link.atNode.open(watched, stream.namedShards(), stream.fromOrNull());
          }
        });
  }

  private void end(WatchPlan.Stream<Integer> stream) {
    plan.onEnd(stream);
    map = chance.coin() ? cluster.parts.nextMap(map, cluster.metadata()) : map;
    dropLinks();
  }

  /** Cancels the streams that the plan no longer has. */
  private void dropLinks() {
    links.forEach((stream, link) -> {
      if (link.atNode != null && !plan.streams().contains(stream)) {
        link.atNode.end();
      }
    });
    links.keySet().retainAll(plan.streams());
  }

  private void receive(WatchPlan.Stream<Integer> stream, Link link, FeedStream.Message message) {
    if (links.get(stream) != link) {
      return;
    }
    world.log(() ->
        name
            + " gets "
            + message.items()
            + " up to "
            + message.cursor()
            + (message.end() == null ? "" : " " + message.end()));
    link.heardMicros = world.nowMicros();
    link.isTaken = false;
    Cursor cursor = message.cursor();
    if (cursor != null && !take(stream, cursor, message.items())) {
      end(stream);
    } else if (message.end() != null) {
      if (cursor != null
          && endings.merge(cursor, 1, Integer::sum) > MAX_ENDINGS
          && message.end().reason() == FeedRefusal.Reason.NOT_SERVING) {
        throw new Failure("a feed gets empty batches without end: " + name + " at " + cursor);
      }
      onRefused(stream, message.end());
    } else if (plan.hasBegun()) {
      if (chance.perMille(isConservative ? 40 : 20) && !world.isLiveness()) {
        crash();
        return;
      }
      saved =
          saved == null || chance.perMille(isConservative ? 10 : 200)
              ? new Saved(plan.cursor(), copy.duplicate())
              : saved;
      links.values().forEach(this::acknowledge);
    }
  }

  private boolean take(
      WatchPlan.Stream<Integer> stream, Cursor cursor, List<FeedStream.Item> items) {
    WatchPlan.Verdict verdict = plan.onMessage(stream, cursor, shards());
    if (verdict == WatchPlan.Verdict.OTHER_SHARDS) {
      return false;
    } else if (verdict != WatchPlan.Verdict.TAKEN) {
      throw new Failure(
          "the streams of " + name + " do not fit together: " + verdict + " at " + plan.cursor());
    }
    world.count(Event.FEED_MESSAGES);
    for (FeedStream.Item item : items) {
      if (item.offset() < 0) {
        copy.onEntry(item.key(), item.value());
      } else {
        copy.onChange(item.key(), item.offset(), item.value());
      }
    }
    cursor.places().forEach(copy::onPlace);
    return true;
  }

  private void acknowledge(Link link) {
    FeedStream atNode = link.atNode;
    if (!link.isTaken && atNode != null) {
      link.isTaken = true;
      world.schedule(
          chance.perMille(50) ? chance.between(1_000, 300_000) : chance.between(10, 500),
          atNode::onTaken);
    }
  }

  private void onRefused(WatchPlan.Stream<Integer> stream, FeedRefusal refusal) {
    end(stream);
    switch (refusal.reason()) {
      case BEHIND, NOT_SERVING, NO_KEYS -> {}
      case TRIMMED -> {
        if (chance.perMille(300)) { // else it asks again, because another node may have the records
          world.count(Event.FEEDS_TRIMMED);
          resume(null);
        }
      }
      case DIVERGED -> {
        Failure.require(
            world.hasHappened(Event.FORCED_LEADERS), "a feed diverged without a reason");
        resume(null);
      }
      case INVALID_CURSOR ->
          throw new Failure("a node refuses the cursor of " + name + ": " + refusal);
    }
  }

  private void crash() {
    world.log(() -> name + " crashes");
    world.count(Event.FEED_RESTARTS);
    if (world.shape.has(Trait.RESHAPING) && chance.coin()) {
      awayUntilMicros = world.nowMicros() + chance.between(1, 4_000_000); // its cursor gets old
    }
    resume(saved);
  }

  /**
   * @param from null to begin again with a snapshot
   */
  private void resume(@Nullable Saved from) {
    saved = from;
    endings.clear();
    plan =
        from == null
            ? WatchPlan.begin(watched)
            : Invariant.checkPresent(
                WatchPlan.resumeOrNull(watched, from.cursor), "a saved cursor has all keys");
    copy = from == null ? new FeedCopy(cluster.truth, name, watched) : from.copy.duplicate();
    dropLinks();
  }

  /** Returns what the subscriber still lacks, or null if it has all that is committed. */
  public @Nullable String whatIsMissingOrNull() {
    Cursor cursor = plan.cursor();
    boolean hasAll =
        plan.hasBegun()
            && !cursor.isCopying()
            && cursor.places().stream()
                .allMatch(place ->
                    !cluster.metadata().isMerged(place.shard())
                        && place.bound().offset()
                            == cluster.truth.shard(place.shard()).committed().endOffset());
    return hasAll ? null : name + " is stuck at " + cursor;
  }

  private record ShardMap(ClusterMetadata metadata) implements WatchPlan.Shards {
    @Override
    public int keyChanges() {
      return metadata.keyChanges();
    }

    @Override
    public List<Integer> shardsOf(KeySelection.Range keys) {
      return metadata.shardsByKey().stream()
          .filter(shard -> metadata.keysOf(shard).overlaps(Keys.select(keys)))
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
}
