package io.cairn.replication.core.placement;

import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.FeatureLevel;
import io.cairn.replication.core.metadata.IsrChange.Transfer;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ReplicaChange.AddReplica;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.metadata.SplitChange;
import io.cairn.replication.core.metadata.SplitChange.PlanSplit;
import io.cairn.replication.core.record.Key;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntToDoubleFunction;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The part of {@link Placement} that moves leaders, and splits or moves hot shards so that more
 * nodes can lead them. The methods append their results to {@code changes} and {@code obstacles}.
 * An obstacle is a sentence that tells operators why something cannot be done.
 *
 * <p>A shard's <i>load</i> is its operations per second, plus a surcharge for the time that its
 * gets wait for the disk. A shard is <i>quiet</i> if that is at most {@link #MIN_LOAD}, and
 * <i>restless</i> if its leader must not be moved for balance yet, for example because it has just
 * changed. A node is <i>busy</i> if it has too little CPU or disk time left to relieve another. It
 * is <i>full</i> if it should lead nothing: its disk is full, it stands aside because of bad links
 * or a slow disk, or its client port is unreachable.
 */
record LeaderPlacement(
    ClusterMetadata metadata,
    Placement.Facts facts,
    List<MetadataChange> changes,
    List<String> obstacles) {
  /**
   * The maximum number of leader transfers at a time. Each transfer makes every replica of the
   * shard begin a new log file.
   */
  private static final int MAX_TRANSFERS = 8;

  /**
   * The same for transfers that share one change of the metadata. After a restart of all nodes, one
   * may lead hundreds of shards too many.
   */
  private static final int MAX_BATCHED_TRANSFERS = 256;

  /**
   * The minimum load assumed for a shard, in operations per second, so that quiet shards are spread
   * evenly.
   */
  private static final long MIN_LOAD = 1_000;

  /**
   * A measured load may be off by itself divided by this number. The noise of the shards on the two
   * nodes of a move gives a <i>margin</i>, which the difference between their loads must exceed in
   * addition. Otherwise the fluctuations of busy shards would send a quieter shard back and forth.
   * {@code Tally.margins} has the exceptions.
   */
  private static final int NOISE_DIVISOR = 8;

  /**
   * A shard is split or copied only for the sake of a <i>reliever</i>, a node that could take over
   * some of its load. That node must lead less than this share of the load of the shard's leader.
   */
  private static final double RELIEVER_SHARE = 0.75;

  /**
   * Transfers the leadership to the in-sync replica whose node has the least load from the shards
   * it leads. A node that is full or stands aside comes last, and takes over only from a leader
   * that is also in that state. Otherwise the failure detector would move the leadership straight
   * back.
   */
  void handOver(ShardMetadata shard) {
    if (changes.size() >= MAX_TRANSFERS) {
      return;
    }
    Map<Integer, Long> led = ledLoad();
    successors(shard)
        .filter(nodeId -> !facts.full().contains(nodeId) || facts.full().contains(shard.leader()))
        .min(
            Comparator.<Integer, Boolean>comparing(facts.full()::contains)
                .thenComparing(nodeId -> led.getOrDefault(nodeId, 0L)))
        .ifPresentOrElse(
            target -> changes.add(new Transfer(shard.shard(), shard.epoch(), target)),
            () ->
                obstacles.add(
                    "Node "
                        + shard.leader()
                        + " leads shard "
                        + shard.shard()
                        + ", and no other replica that may lead is in sync."));
  }

  /** True if no operator has chosen the shard's leader, and a node with room could take over. */
  boolean isFreeToHandOver(ShardMetadata shard) {
    return !facts.chosen().contains(shard.shard())
        && successors(shard).anyMatch(nodeId -> !facts.full().contains(nodeId));
  }

  private Stream<Integer> successors(ShardMetadata shard) {
    return Placement.possibleLeaders(metadata, shard)
        .filter(nodeId -> nodeId != shard.leader() && facts.runs(nodeId, shard));
  }

  /**
   * Spreads the leaders over the nodes, gathers them on one node, or leaves them, as {@link
   * LeaderColocation} has decided.
   */
  void place() {
    switch (facts.aim()) {
      case SPREAD -> spread();
      case GATHER -> gather();
      case KEEP -> {}
    }
  }

  /**
   * Moves one more shard to the node that already leads the most. Each move only increases that
   * node's share, so the moves come to an end. They are slow, so that the node can report when it
   * is saturated.
   */
  private void gather() {
    Map<Integer, Integer> counts = new TreeMap<>();
    metadata.shards().values().stream()
        .filter(shard -> shard.hasLeader() && !facts.full().contains(shard.leader()))
        .forEach(shard -> counts.merge(shard.leader(), 1, Integer::sum));
    int target =
        counts.entrySet().stream()
            .max(Map.Entry.comparingByValue())
            .map(Map.Entry::getKey)
            .orElse(NodeMetadata.NONE);
    busiestFirst().stream()
        .filter(shard ->
            shard.hasLeader() && !isRestless(shard) && !facts.chosen().contains(shard.shard()))
        .filter(shard -> successors(shard).anyMatch(nodeId -> nodeId == target))
        .findFirst()
        .ifPresent(shard -> changes.add(new Transfer(shard.shard(), shard.epoch(), target)));
  }

  /**
   * Balances the leader load across the nodes. If all shards are quiet, each node leads about the
   * same number. The busiest shards move first.
   *
   * <p>A busy machine takes over one shard at a time, because the calls of a whole batch would wait
   * while it opens their log files. Its other shards count as moved, so that they do not go to
   * another node meanwhile.
   */
  private void spread() {
    int most = metadata.level() >= FeatureLevel.SHARD_BATCH ? MAX_BATCHED_TRANSFERS : MAX_TRANSFERS;
    Tally tally = new Tally();
    Set<Integer> targets = new TreeSet<>();
    for (ShardMetadata shard : busiestFirst()) {
      Integer target = isRestless(shard) ? null : tally.betterLeaderOrNull(shard);
      if (target != null && changes.size() < most) {
        if (targets.add(target) || !facts.busy().contains(target)) {
          changes.add(new Transfer(shard.shard(), shard.epoch(), target));
        }
        tally.move(shard, target);
      }
    }
  }

  /**
   * By node, the load and the number of the shards that it leads, as the planned moves change them.
   */
  private final class Tally {
    final Map<Integer, Long> led = ledLoad();

    /** The sum of the noise in the loads of the node's shards; see {@link #NOISE_DIVISOR}. */
    private final Map<Integer, Long> noise = new TreeMap<>();

    private final Map<Integer, Integer> counts = new TreeMap<>();

    /** The load of the node's busiest shard. */
    private final Map<Integer, Long> busiest = new TreeMap<>();

    Tally() {
      for (ShardMetadata shard : metadata.shards().values()) {
        noise.merge(shard.leader(), noiseOf(load(shard)), Long::sum);
        counts.merge(shard.leader(), 1, Integer::sum);
        busiest.merge(shard.leader(), load(shard), Math::max);
      }
    }

    /** Returns a node whose leading the shard would even out the load by a margin, or null. */
    @Nullable Integer betterLeaderOrNull(ShardMetadata shard) {
      return relieverOrNull(
          shard,
          nodeId ->
              Placement.WORTH * load(shard)
                  + margins(shard, nodeId) * margin(shard.leader(), nodeId),
          led);
    }

    /**
     * Returns the margin for measurement noise in a move between two nodes: the noise of all the
     * leader's shards, or that of the busiest shard of each node together, whichever is more. The
     * errors of many shards cancel out, but those of the two busiest shards may add up.
     */
    private long margin(int leader, int target) {
      long two =
          noiseOf(busiest.getOrDefault(leader, MIN_LOAD))
              + noiseOf(busiest.getOrDefault(target, MIN_LOAD));
      return Math.max(noise.getOrDefault(leader, 0L), two);
    }

    /** The load that a quiet shard is assumed to have does not fluctuate. */
    private static long noiseOf(long load) {
      return load == MIN_LOAD ? 0 : load / NOISE_DIVISOR;
    }

    /**
     * Returns how many noise margins the move must exceed, from 0 to 2.
     *
     * <p>A move normally needs one. It needs none if it also evens out the number of leaders,
     * because its source leads at least two shards more than its target. Noise cannot undo such a
     * move, since the reverse move does need a margin. But that one margin protects only a shard
     * with at least half the load of the busiest shard on either node, so a smaller shard gets no
     * exemption.
     *
     * <p>A quiet shard does get it, because moving a quiet shard to a node that leads at least as
     * many shards needs two margins.
     */
    private int margins(ShardMetadata shard, int target) {
      int surplus = counts.getOrDefault(shard.leader(), 0) - counts.getOrDefault(target, 0);
      if (load(shard) == MIN_LOAD) {
        return Math.clamp(2 - surplus, 0, 2);
      }
      long most =
          Math.max(busiest.getOrDefault(shard.leader(), 0L), busiest.getOrDefault(target, 0L));
      return surplus > 1 && 2 * load(shard) >= most ? 0 : 1;
    }

    void move(ShardMetadata shard, int target) {
      led.merge(shard.leader(), -load(shard), Long::sum);
      led.merge(target, load(shard), Long::sum);
      counts.merge(shard.leader(), -1, Integer::sum);
      counts.merge(target, 1, Integer::sum);
    }
  }

  private boolean isRestless(ShardMetadata shard) {
    return facts.restless().contains(shard.shard());
  }

  /**
   * Returns the shards by descending load. Among shards of about the same load, the one that has
   * had its leader longest comes first. Otherwise the same few would make all the moves that follow
   * the daily rise and fall of the load.
   */
  private List<ShardMetadata> busiestFirst() {
    return metadata.shards().values().stream()
        .sorted(
            Comparator.comparingLong(
                    (ShardMetadata shard) -> -Long.highestOneBit(load(shard) / MIN_LOAD))
                .thenComparing(shard -> facts.ledSince().getOrDefault(shard.shard(), 0L))
                .thenComparingLong(ShardMetadata::epoch))
        .toList();
  }

  /**
   * Returns the node, among the shard's in-sync replicas, with the least load from the shards it
   * leads. A shard that is not quiet prefers machines with CPU time to spare. Null if no node's
   * load is far enough below the leader's.
   *
   * @param leastDifference by node id, the amount by which the leader's load must exceed that
   *     node's
   * @param led by node id, the total load of the shards that it leads
   */
  private @Nullable Integer relieverOrNull(
      ShardMetadata shard, IntToDoubleFunction leastDifference, Map<Integer, Long> led) {
    Long own = led.get(shard.leader());
    if (own == null) {
      return null;
    }
    return successors(shard)
        .filter(nodeId -> !facts.full().contains(nodeId))
        .filter(
            nodeId -> own - led.getOrDefault(nodeId, 0L) > leastDifference.applyAsDouble(nodeId))
        .min(
            Comparator.comparing(
                    (Integer nodeId) -> load(shard) > MIN_LOAD && facts.busy().contains(nodeId))
                .thenComparing(nodeId -> led.getOrDefault(nodeId, 0L)))
        .orElse(null);
  }

  /**
   * Plans a split on a busy node that another node could relieve, but whose shards all have too
   * much load to move there. It halves the node's shard with the least load, which is the quickest
   * way to a part that fits. Divides one shard at a time, because one division may be enough.
   */
  void divide() {
    if (metadata.shards().size() >= SplitChange.MAX_SHARDS) {
      return;
    }
    Tally tally = new Tally();
    List<ShardMetadata> quietestFirst = new ArrayList<>(metadata.shards().values());
    quietestFirst.sort(Comparator.comparingLong(this::load));
    for (ShardMetadata shard : quietestFirst) {
      // The key that divides the shard's requests in half. It is empty if there is no such key, and
      // null unless the shard keeps its leader busy and the leader has looked for it.
      Key middle = facts.usage(shard).middle();
      if (middle == null || shard.pending() != null || !needsDivision(shard, tally)) {
        continue;
      }
      if (middle.length() == 0) {
        obstacles.add(
            "Node "
                + shard.leader()
                + " is busy with shard "
                + shard.shard()
                + ", which cannot be divided: most requests are for the same key, or keys are"
                + " written in ascending order. Spread them over more keys.");
      } else if (!middle.equals(shard.start()) && metadata.keysOf(shard).contains(middle)) {
        changes.add(new PlanSplit(shard.shard(), middle));
        return;
      }
    }
  }

  /** True if a node that is not busy could relieve the leader, but not by a whole shard. */
  private boolean needsDivision(ShardMetadata shard, Tally tally) {
    double difference = (1 - RELIEVER_SHARE) * tally.led.getOrDefault(shard.leader(), 0L);
    Integer target = relieverOrNull(shard, nodeId -> difference, tally.led);
    return target != null
        && !facts.busy().contains(target)
        && metadata.shards().values().stream()
            .filter(other -> other.leader() == shard.leader())
            .allMatch(other -> tally.betterLeaderOrNull(other) == null);
  }

  /**
   * Returns a move that gives a much-read shard a replica on a node with time to spare, or null. It
   * is the last resort, for when the most loaded leaders cannot hand over any much-read shard,
   * because all replicas of those shards are on busy nodes. It takes the busiest shard: after a
   * split, its parts can be led by the old nodes or by the new one, so one copy is enough.
   */
  @Nullable AddReplica recruitOrNull(ReplicaLayout layout, double maxFill) {
    Map<Integer, Long> led = ledLoad();
    List<ShardMetadata> hot = new ArrayList<>(busiestFirst());
    hot.removeIf(shard -> !keepsDiskBusy(shard));
    if (hot.stream().anyMatch(this::isRestless)) {
      return null;
    }
    ToLongFunction<ShardMetadata> ofLeader = shard -> led.getOrDefault(shard.leader(), 0L);
    long most = hot.stream().mapToLong(ofLeader).max().orElse(0);
    hot.removeIf(shard -> ofLeader.applyAsLong(shard) < RELIEVER_SHARE * most);
    if (!hot.stream().allMatch(shard -> facts.busy().containsAll(shard.replicas()))) {
      return null;
    }
    List<Integer> idlestFirst = new ArrayList<>(led.keySet());
    idlestFirst.removeIf(id -> facts.busy().contains(id) || facts.full().contains(id));
    idlestFirst.sort(Comparator.comparing(led::get));
    for (ShardMetadata shard : hot) {
      for (int to : idlestFirst) {
        Optional<Integer> from =
            successors(shard).filter(id -> layout.keepsZones(shard, id, to)).findFirst();
        if (from.isPresent()
            && led.getOrDefault(to, 0L) < RELIEVER_SHARE * ofLeader.applyAsLong(shard)
            && !layout.hasLeft(shard, to)
            && layout.obstacleOrNull(shard, layout.node(to), maxFill) == null) {
          return new AddReplica(shard.shard(), to, from.get());
        }
      }
    }
    return null;
  }

  /**
   * True if reads from disk, spread over many keys, keep the shard's leader busy: the waits for the
   * disk make up more than half of the shard's load. Writes do not count, and neither does one hot
   * key: they would keep any other node as busy.
   */
  private boolean keepsDiskBusy(ShardMetadata shard) {
    Placement.ShardUsage usage = facts.usage(shard);
    return facts.busy().contains(shard.leader())
        && shard.isr().size() == shard.replicas().size()
        && usage.middle() != null
        && usage.middle().length() > 0
        && usage.weight() > 2 * usage.load();
  }

  private long load(ShardMetadata shard) {
    return Math.max(MIN_LOAD, facts.usage(shard).weight());
  }

  /** Returns, for each live node, the total load of the shards that it leads. */
  private Map<Integer, Long> ledLoad() {
    Map<Integer, Long> led = new TreeMap<>();
    metadata.nodes().values().stream()
        .filter(NodeMetadata::alive)
        .forEach(node -> led.put(node.nodeId(), 0L));
    metadata
        .shards()
        .values()
        .forEach(shard -> led.computeIfPresent(shard.leader(), (id, sum) -> sum + load(shard)));
    return led;
  }
}
