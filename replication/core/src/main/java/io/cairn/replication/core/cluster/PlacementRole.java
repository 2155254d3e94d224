package io.cairn.replication.core.cluster;

import io.cairn.replication.core.Timeouts;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.metadata.FeatureLevel;
import io.cairn.replication.core.metadata.IsrChange;
import io.cairn.replication.core.metadata.LogEnd;
import io.cairn.replication.core.metadata.MergeChange;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ReplicaChange;
import io.cairn.replication.core.metadata.ShardBatch;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.metadata.SplitChange;
import io.cairn.replication.core.placement.LeaderColocation;
import io.cairn.replication.core.placement.Placement;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Keeps the state for the stateless {@link Placement}, on behalf of the {@link ControllerRole}. It
 * collects what the nodes report in their heartbeats, and tracks how long nodes have been down,
 * shards have been unused, and leaders have led. Once a second it turns that into {@link
 * Placement.Facts}, and returns the planned changes for the controller to propose.
 *
 * <p>Placement normally <i>spreads</i> the leaders over the nodes, which is called moving them
 * <i>for balance</i>. Under load it may <i>gather</i> them on one node instead. A <i>transfer</i>
 * moves one shard's leadership to another replica. A node <i>stands aside</i> while its network
 * links or its disk are bad, and then usually counts as failed although it runs.
 *
 * <p>Times are in ticks. Not thread-safe, except for {@link #plan}.
 */
final class PlacementRole {
  /**
   * A shard's current leader and epoch, and the tick at which this role first saw that epoch.
   *
   * @param isChosen true if an operator has presumably chosen the leader: it took over from a
   *     healthy leader, and not by a plan
   */
  private record Led(int leader, long epoch, long sinceTick, boolean isChosen) {}

  /**
   * A leader transfer that placement has planned.
   *
   * @param choices the nodes that could lead the shard when the transfer was planned
   */
  private record Transferred(int target, long atTick, List<Integer> choices) {}

  /**
   * A leader that was transferred normally stays for {@link Timeouts#balancedTicks}, two minutes.
   * While the cluster is calm, it stays this many times as long, a day; see {@link #pinsLeader}.
   */
  private static final long CALM_FACTOR = 720;

  private final Timeouts timeouts;
  private final boolean gathersLeaders;
  private final Consumer<String> log;

  // The newest reports: the disks by node id, and the shards' size and load by shard number.
  private final Map<Integer, Placement.Disk> disks = new TreeMap<>();
  private final Map<Integer, Placement.ShardUsage> shards = new TreeMap<>();

  /** The nodes that have too little CPU time or disk time left to relieve another node. */
  private final Set<Integer> busy = new TreeSet<>();

  /** The nodes that use nearly all the CPU time or disk time that they can get. */
  private final Set<Integer> saturated = new TreeSet<>();

  /** The nodes at another site. */
  private final Set<Integer> distant = new TreeSet<>();

  /** Decides from the history of the load whether to spread or to gather the leaders. */
  private LeaderColocation colocation;

  /**
   * The nodes that get no leaders: their disk is full, or {@link #avoidAsLeader} has named them.
   */
  private final Set<Integer> full = new TreeSet<>();

  /** By node, the tick since which it has counted as failed. */
  private final Map<Integer, Long> awaySince = new TreeMap<>();

  /**
   * For each node that stands aside, the committed offsets that it has to reach next, by shard; see
   * {@link #onFollowing}.
   */
  private final Map<Integer, Map<Integer, Placement.ShardUsage>> catchUpTargets = new TreeMap<>();

  private final Map<Integer, Led> leaders = new TreeMap<>();

  /** By shard, the tick since which it has had no writes and almost no reads. */
  private final Map<Integer, Long> unusedSince = new TreeMap<>();

  /** By shard, the tick at which a change feed was last reported to copy its entries. */
  private final Map<Integer, Long> copiedAt = new TreeMap<>();

  /** Shards in which a lost node is being replaced. */
  private final Set<Integer> repaired = new TreeSet<>();

  /**
   * By shard, the healthy nodes from which placement has moved its replica away. No move for
   * balance brings the shard back to them, or moves for data and for load could undo each other for
   * ever.
   */
  private final Map<Integer, Set<Integer>> left = new TreeMap<>();

  /**
   * By node, the shards whose replica ran at its last report. A damaged replica may have stopped
   * and still count as in sync.
   */
  private final Map<Integer, Set<Integer>> running = new TreeMap<>();

  /** By shard, the transfer that keeps its leader from being moved for balance again. */
  private final Map<Integer, Transferred> transferred = new TreeMap<>();

  /** By shard, the leader that this role has proposed for the next epoch. */
  private final Map<Integer, Integer> planned = new TreeMap<>();

  private long now;
  private long lastPlan;

  /** The last tick at which a node failed, or this role was {@linkplain #reset reset}. */
  private long failedAt;

  /** The last tick at which a new shard appeared. */
  private long grownAt;

  /** The number of unanswered proposals. No new plan is made until their outcome is known. */
  private int unanswered;

  private volatile Placement.Plan newest = Placement.Plan.NONE; // read by any thread

  PlacementRole(Timeouts timeouts, boolean gathersLeaders, Consumer<String> log) {
    this.timeouts = timeouts;
    this.gathersLeaders = gathersLeaders;
    this.log = log;
    colocation = new LeaderColocation(timeouts);
  }

  /**
   * Returns the last plan, whose obstacles tell operators what placement cannot do and why. The
   * plan is empty unless this node is the controller.
   */
  Placement.Plan plan() {
    return newest;
  }

  /** Forgets the collected reports. Called when this node becomes or ceases to be controller. */
  void reset() {
    disks.clear();
    shards.clear();
    busy.clear();
    saturated.clear();
    colocation = new LeaderColocation(timeouts);
    planned.clear();
    lastPlan = now;
    failedAt = now;
    full.clear();
    awaySince.clear();
    catchUpTargets.clear();
    leaders.clear();
    unusedSince.clear();
    repaired.clear();
    left.clear();
    running.clear();
    unanswered = 0;
    newest = Placement.Plan.NONE;
  }

  void onReport(int nodeId, Heartbeat heartbeat, ClusterMetadata metadata) {
    disks.put(nodeId, heartbeat.usage().disk());
    running.put(
        nodeId, heartbeat.logEnds().stream().map(LogEnd::shard).collect(Collectors.toSet()));
    setMembership(full, nodeId, heartbeat.diskFull());
    setMembership(busy, nodeId, heartbeat.usage().busy());
    setMembership(saturated, nodeId, heartbeat.usage().saturated());
    heartbeat.usage().copied().forEach(shard -> copiedAt.put(shard, now));
    heartbeat
        .usage()
        .shards()
        .forEach((number, usage) -> {
          ShardMetadata shard = metadata.shards().get(number);
          if (shard != null && shard.leader() == nodeId) {
            Placement.ShardUsage before = shards.put(number, usage);
            if (usage.load() == 0 && before != null && before.committed() == usage.committed()) {
              unusedSince.putIfAbsent(number, now);
            } else {
              unusedSince.remove(number);
            }
          }
        });
  }

  /**
   * Records whether a node is at another site. Leaders are not moved to one node in a cluster that
   * spans several sites, because they might leave the clients' site.
   */
  void onSite(int nodeId, boolean isDistant) {
    setMembership(distant, nodeId, isDistant);
  }

  /** Gives the node no leaders and no replicas, until its next report. */
  void avoid(int nodeId) {
    avoidAsLeader(nodeId);
    disks.put(nodeId, NodeUsage.UNKNOWN.disk());
  }

  /** Gives the node no leaders, until its next report. */
  void avoidAsLeader(int nodeId) {
    full.add(nodeId);
  }

  /**
   * Handles the log ends of a node that stands aside because of its links. Such a node may count as
   * failed, and after {@code repair-after} its replicas would move to other nodes. That is needless
   * while it keeps up with the leaders. So the offsets that are committed at one moment become its
   * target, and once all its logs have reached the target, its time in {@link #awaySince} restarts.
   * The next report sets a new target.
   *
   * <p>The time does not restart while the node is a learner, a replica that is still being added
   * to a shard. A learner that stands aside cannot enter the ISR, and its move would block other
   * moves for as long as it is not cancelled.
   */
  void onFollowing(int nodeId, List<LogEnd> ends, ClusterMetadata metadata) {
    Map<Integer, Long> reached = new TreeMap<>();
    ends.forEach(end -> reached.put(end.shard(), end.durableEndOffset()));
    Map<Integer, Placement.ShardUsage> target =
        catchUpTargets.computeIfAbsent(nodeId, id -> Map.copyOf(shards));
    for (ShardMetadata shard : metadata.shards().values()) {
      Placement.ShardUsage led = target.get(shard.shard());
      boolean isBehind = led != null && reached.getOrDefault(shard.shard(), 0L) < led.committed();
      if (shard.involves(nodeId) && (isBehind || !shard.replicas().contains(nodeId))) {
        return;
      }
    }
    catchUpTargets.remove(nodeId);
    awaySince.replace(nodeId, now);
  }

  private static void setMembership(Set<Integer> nodes, int nodeId, boolean isMember) {
    if (isMember) {
      nodes.add(nodeId);
    } else {
      nodes.remove(nodeId);
    }
  }

  /** Advances the time and returns the changes to propose. Called only on the controller. */
  List<MetadataChange> tick(int elapsedTicks, ClusterMetadata metadata) {
    now += elapsedTicks;
    trackNodesAndLeaders(metadata);
    List<Integer> living = metadata.nodes().keySet().stream().filter(metadata::isAlive).toList();
    if (now - lastPlan < timeouts.planTicks()
        || unanswered > 0
        || !disks.keySet().containsAll(living)) {
      return List.of();
    }
    LeaderColocation.Aim aim =
        !gathersLeaders || living.stream().anyMatch(distant::contains)
            ? LeaderColocation.Aim.SPREAD
            : colocation.next(now - lastPlan, metadata, shards, saturated, busy);
    lastPlan = now;
    Placement.Plan plan =
        Placement.next(
            metadata,
            new Placement.Facts(
                disks,
                shards,
                busy,
                full,
                longerThan(
                    ClusterSetting.REPAIR_AFTER, Timeouts.REPAIR_AFTER_TICKS, awaySince, metadata),
                repaired,
                restless(metadata),
                mergeable(metadata),
                aim,
                chosen(),
                ledSince(),
                left,
                running));
    plan.changes().forEach(change -> recordAndLog(change, metadata));
    if (aim == LeaderColocation.Aim.GATHER) {
      transferred.clear(); // they must be free to leave if the node turns out to be too small
    }
    List<MetadataChange> proposals = batched(plan.changes(), metadata);
    unanswered = proposals.size();
    newest = plan;
    return proposals;
  }

  /** Joins transfers, because every node must handle each version of the metadata. */
  private static List<MetadataChange> batched(
      List<MetadataChange> changes, ClusterMetadata metadata) {
    return changes.size() > 1
            && metadata.level() >= FeatureLevel.SHARD_BATCH
            && changes.stream().allMatch(IsrChange.Transfer.class::isInstance)
        ? List.of(new ShardBatch(changes.stream().map(ShardBatch.Part.class::cast).toList()))
        : changes;
  }

  /** Called when a proposal was answered, or has failed without an answer. */
  void onAnswer() {
    unanswered = Math.max(0, unanswered - 1); // it may be from before a reset
  }

  private void trackNodesAndLeaders(ClusterMetadata metadata) {
    awaySince.keySet().retainAll(metadata.nodes().keySet());
    catchUpTargets.keySet().retainAll(awaySince.keySet());
    unusedSince.keySet().retainAll(metadata.shards().keySet());
    shards.keySet().retainAll(metadata.shards().keySet());
    leaders.keySet().retainAll(metadata.shards().keySet());
    left.keySet().retainAll(metadata.shards().keySet());
    for (NodeMetadata node : metadata.nodes().values()) {
      if (node.alive()) {
        awaySince.remove(node.nodeId());
      } else if (awaySince.putIfAbsent(node.nodeId(), now) == null) {
        failedAt = now;
      }
    }
    for (ShardMetadata shard : metadata.shards().values()) {
      Led known = leaders.get(shard.shard());
      if (known == null) {
        grownAt = now;
      }
      if (known == null || known.epoch != shard.epoch()) {
        leaders.put(
            shard.shard(),
            new Led(shard.leader(), shard.epoch(), now, known != null && isChosen(shard, known)));
      }
      if (shard.pending() == null) {
        repaired.remove(shard.shard());
      }
    }
  }

  /**
   * Returns the nodes or shards whose tick in {@code since} is at least as old as the duration in
   * {@code setting}.
   *
   * @param defaultTicks used if the setting is 0
   */
  private Set<Integer> longerThan(
      ClusterSetting setting,
      long defaultTicks,
      Map<Integer, Long> since,
      ClusterMetadata metadata) {
    int set = metadata.settings().get(setting);
    long ticks = set == 0 ? defaultTicks : set / Timeouts.TICK_MILLIS;
    return since.entrySet().stream()
        .filter(start -> now - start.getValue() >= ticks)
        .map(Map.Entry::getKey)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /**
   * Returns the shards that have been unused for long enough to be merged. It leaves out a shard
   * whose entries a change feed is copying, and that shard's neighbours. A feed copies in key
   * order, and its position has only one key from which the copy continues, so it could not follow
   * a merge of two ranges that are copied to different extents.
   */
  private Set<Integer> mergeable(ClusterMetadata metadata) {
    Set<Integer> unused =
        longerThan(ClusterSetting.MERGE_AFTER, Timeouts.MERGE_AFTER_TICKS, unusedSince, metadata);
    copiedAt.values().removeIf(at -> now - at >= Timeouts.FEED_COPY_TICKS);
    List<ShardMetadata> inOrder = metadata.shardsByKey();
    for (int i = 0; i < inOrder.size(); i++) {
      if (copiedAt.containsKey(inOrder.get(i).shard())) {
        inOrder
            .subList(Math.max(0, i - 1), Math.min(inOrder.size(), i + 2))
            .forEach(near -> unused.remove(near.shard()));
      }
    }
    return unused;
  }

  /**
   * True if an operator has presumably chosen the leader of the shard's new epoch. That is the
   * remaining explanation if this role has not planned the change, and the old leader had no reason
   * to go: it is still in sync, alive, and allowed to lead. A leader that has stayed keeps its
   * mark. Also removes the shard from {@link #planned}.
   */
  private boolean isChosen(ShardMetadata shard, Led before) {
    boolean isPlanned = Objects.equals(planned.remove(shard.shard()), shard.leader());
    return shard.leader() == before.leader
        ? before.isChosen
        : !isPlanned
            && shard.memberOrNull(before.leader) != null
            && !awaySince.containsKey(before.leader)
            && !full.contains(before.leader);
  }

  private Set<Integer> chosen() {
    Map<Integer, Led> chosen = new TreeMap<>(leaders);
    chosen.values().removeIf(led -> !led.isChosen);
    return chosen.keySet();
  }

  private Map<Integer, Long> ledSince() {
    Map<Integer, Long> since = new TreeMap<>();
    leaders.forEach((shard, led) -> since.put(shard, led.sinceTick));
    return since;
  }

  /**
   * Returns the shards whose leader must not be moved for balance yet: the leader is new, a node
   * has just failed or a shard has just appeared, or an earlier transfer pins the leader.
   */
  private Set<Integer> restless(ClusterMetadata metadata) {
    Set<Integer> restless = new TreeSet<>();
    long disturbedAt = Math.max(failedAt, grownAt);
    leaders.forEach((shard, led) -> {
      if (now - Math.max(led.sinceTick, disturbedAt) < timeouts.settleTicks()) {
        restless.add(shard);
      }
    });
    transferred
        .entrySet()
        .removeIf(entry -> !isStillRelevant(entry.getKey(), entry.getValue(), metadata));
    transferred.forEach((shard, transfer) -> {
      if (pinsLeader(transfer)) {
        restless.add(shard);
      }
    });
    return restless;
  }

  /**
   * False if a transfer should no longer pin its leader. Either its target does not lead the shard,
   * or a node can lead now that could not when the transfer was planned. A node that starts late
   * would otherwise have to wait for its share of the leaders.
   */
  private boolean isStillRelevant(int shard, Transferred transfer, ClusterMetadata metadata) {
    return leaderOf(metadata, shard) == transfer.target
        && transfer.choices.containsAll(choices(shard, metadata));
  }

  /**
   * True while a transfer keeps its leader from being moved again. That lasts for a day if its node
   * is not short of CPU or disk time, and no node has failed since, because following the daily
   * load cycle would gain nothing. It outlasts splits, whose new shards can restore the balance.
   */
  private boolean pinsLeader(Transferred transfer) {
    boolean isCalm =
        transfer.atTick > failedAt
            && !busy.contains(transfer.target)
            && !saturated.contains(transfer.target);
    return now - transfer.atTick < timeouts.balancedTicks() * (isCalm ? CALM_FACTOR : 1);
  }

  private List<Integer> choices(int number, ClusterMetadata metadata) {
    ShardMetadata shard = Objects.requireNonNull(metadata.shards().get(number));
    return Placement.possibleLeaders(metadata, shard).filter(id -> !full.contains(id)).toList();
  }

  /** Logs a planned change, and records what later plans must know about it. */
  private void recordAndLog(MetadataChange change, ClusterMetadata metadata) {
    switch (change) {
      case ReplicaChange.AddReplica add -> {
        if (awaySince.containsKey(add.removing())) {
          repaired.add(add.shard());
        } else if (couldStay(add.removing(), metadata)) {
          left.computeIfAbsent(add.shard(), shard -> new TreeSet<>()).add(add.removing());
        }
        log(
            "Shard %s: node %s gets a replica%s",
            add.shard(),
            add.adding(),
            add.removing() == NodeMetadata.NONE ? "" : " in place of node " + add.removing());
      }
      case ReplicaChange.RemoveReplica remove ->
          log("Shard %s: node %s is to lose its replica", remove.shard(), remove.removing());
      case IsrChange.Transfer transfer -> {
        transferred.put(
            transfer.shard(),
            new Transferred(transfer.target(), now, choices(transfer.shard(), metadata)));
        planned.put(transfer.shard(), transfer.target());
        log(
            "Shard %s: node %s is to lead instead of node %s",
            transfer.shard(), transfer.target(), leaderOf(metadata, transfer.shard()));
      }
      case SplitChange.PlanSplit split ->
          log(
              "Shard %s keeps node %s busy, and is to be divided",
              split.shard(), leaderOf(metadata, split.shard()));
      case MergeChange.PlanMerge merge when merge.plan() != null -> {
        unusedSince.remove(merge.shard()); // a failed merge waits the full time again
        log(
            "Shard %s is small and not used, and is to be merged into shard %s",
            merge.shard(), merge.plan().into());
      }
      default -> log("The controller proposes %s", change);
    }
  }

  /** True if the node could have kept its replica: it is neither being drained nor too full. */
  private boolean couldStay(int nodeId, ClusterMetadata metadata) {
    NodeMetadata node = metadata.nodes().get(nodeId);
    return node != null
        && !node.place().leaving()
        && !disks.getOrDefault(nodeId, NodeUsage.UNKNOWN.disk()).isTooFullForMoves();
  }

  @SuppressWarnings("AnnotateFormatMethod") // this module has no annotations of Error Prone
  private void log(String format, Object... values) {
    log.accept(String.format(Locale.ROOT, format, values));
  }

  private static int leaderOf(ClusterMetadata metadata, int shard) {
    ShardMetadata agreed = metadata.shards().get(shard);
    return agreed == null ? NodeMetadata.NONE : agreed.leader();
  }
}
