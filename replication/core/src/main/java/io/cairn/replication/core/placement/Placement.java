package io.cairn.replication.core.placement;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.metadata.IsrMember;
import io.cairn.replication.core.metadata.MergeChange.PlanMerge;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.PendingMembership;
import io.cairn.replication.core.metadata.ReplicaChange.AddReplica;
import io.cairn.replication.core.metadata.ReplicaChange.CancelAdd;
import io.cairn.replication.core.metadata.ReplicaChange.RemoveReplica;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.placement.DataBalance.Move;
import io.cairn.replication.core.record.Key;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which nodes hold which shards, and which of them lead. A pure function: the controller
 * proposes what it returns, and asks again when that has had its effect.
 *
 * <p>The first rule that has something to do wins: replace what is lost, empty the nodes that
 * leave, separate replicas in one zone, relieve full disks, spread the data, spread or gather the
 * leaders, split or move a shard that keeps a node busy, merge a small one that nobody uses. Each
 * move that spreads data or leaders lowers a measure of imbalance, so the moves come to an end.
 *
 * <p>Each node sends one copy at a time and receives one at a time, so a larger cluster moves more
 * at once.
 */
public final class Placement {
  /** The number of replicas of each shard, unless a cluster setting overrides it. */
  public static final int DEFAULT_FACTOR = 3;

  /** A node gives replicas away if its disk is fuller than this fraction. */
  private static final double FULL = 0.85;

  /** No node gets a replica that would fill its disk beyond this fraction. */
  private static final double TARGET_FULL = 0.80;

  /** Like {@link #TARGET_FULL}, for a replica that replaces a lost one. */
  private static final double REPAIR_FULL = 0.90;

  /**
   * Data or leader load moves only if the imbalance between the two nodes exceeds the moved amount
   * times this factor.
   */
  static final double WORTH = 1.5;

  /**
   * The disk of a node.
   *
   * @param totalBytes 0 if unknown. Such a node gets no replicas.
   */
  public record Disk(long totalBytes, long freeBytes) {
    private static final long MAX_SHARD_BYTES = 8L << 30;

    /**
     * By default, a shard is split before it exceeds the disk's size divided by this number. A full
     * disk then has several shards, and some of them can move elsewhere.
     */
    private static final int MIN_SHARDS = 16;

    /** True if the disk is so full that no replica moves here for balance. */
    public boolean isTooFullForMoves() {
      return freeBytes < (1 - TARGET_FULL) * totalBytes;
    }

    /**
     * Returns the size at which a shard on this disk is divided, in bytes. {@link SplitPlanner}
     * lets it grow further while all nodes hold it.
     *
     * @param setBytes {@link ClusterSetting#SPLIT_SIZE} in bytes; 0 to choose it by the size of the
     *     disk
     */
    public long splitBytes(long setBytes) {
      if (setBytes > 0) {
        return setBytes;
      }
      return totalBytes == 0 ? MAX_SHARD_BYTES : Math.min(MAX_SHARD_BYTES, totalBytes / MIN_SHARDS);
    }
  }

  /**
   * The size and the load of a shard, as its leader measures them.
   *
   * @param bytes about the size of its keys and values
   * @param load operations that the leader serves a second
   * @param middle a key that splits the requests about in half; {@link Key#EMPTY} if there is no
   *     such key, and null while that is unknown. A leader looks for this key only if the shard
   *     keeps it busy.
   * @param committed the offset below which its log is committed
   * @param isEmpty true if it has no key. Its bytes may still count what was deleted.
   * @param readMillis how long the leader's gets wait for its store in a second, all added up
   */
  public record ShardUsage(
      long bytes,
      long load,
      @Nullable Key middle,
      long committed,
      boolean isEmpty,
      long readMillis) {
    /** Before anything was measured. */
    public static final ShardUsage UNKNOWN = new ShardUsage(0, 0, null, 0, false, 0);

    /** A millisecond of reading the disk weighs as much as this many operations from memory. */
    private static final int OPERATIONS_PER_READ_MILLI = 10;

    /** Returns what leading the shard asks of a node, in operations a second. */
    public long weight() {
      return weight(load, readMillis);
    }

    public static long weight(long load, long readMillis) {
      return load + OPERATIONS_PER_READ_MILLI * readMillis;
    }
  }

  /**
   * The reports of the nodes, and the events that the controller has noticed.
   *
   * @param disks each node's disk, by node id
   * @param shards each shard's size and load, by shard number
   * @param busy nodes that have too little CPU time or disk time left to relieve another
   * @param full nodes that refuse puts. Their leaderships move away, and none moves there.
   * @param lost nodes that have been away for so long that they are replaced
   * @param repaired shards whose pending change replaces a lost node
   * @param restless shards whose leader changed a moment ago
   * @param unused shards that nobody has used for a long time
   * @param chosen shards whose leader an operator has chosen. They are not gathered.
   * @param ledSince by shard, the tick at which it got its leader
   * @param left by shard, the healthy nodes that it has left. Moves for data and moves for load
   *     would undo each other for ever, so neither returns a shard to one of them.
   * @param running by node, the shards whose replica ran at its last report. A damaged replica may
   *     have stopped and still count as in sync.
   */
  public record Facts(
      Map<Integer, Disk> disks,
      Map<Integer, ShardUsage> shards,
      Set<Integer> busy,
      Set<Integer> full,
      Set<Integer> lost,
      Set<Integer> repaired,
      Set<Integer> restless,
      Set<Integer> unused,
      LeaderColocation.Aim aim,
      Set<Integer> chosen,
      Map<Integer, Long> ledSince,
      Map<Integer, Set<Integer>> left,
      Map<Integer, Set<Integer>> running) {
    boolean runs(int nodeId, ShardMetadata shard) {
      Set<Integer> reported = running.get(nodeId);
      return reported == null || reported.contains(shard.shard());
    }

    ShardUsage usage(ShardMetadata shard) {
      return shards.getOrDefault(shard.shard(), ShardUsage.UNKNOWN);
    }
  }

  /**
   * The result of one round of placement.
   *
   * @param changes the metadata changes to propose now
   * @param obstacles why something cannot be done, a sentence each
   * @param stuck those obstacles that keep a replica on a node, each with that node's id
   */
  public record Plan(
      List<MetadataChange> changes, List<String> obstacles, Map<String, Integer> stuck) {
    public static final Plan NONE = new Plan(List.of(), List.of(), Map.of());
  }

  private final ClusterMetadata metadata;
  private final Facts facts;
  private final ReplicaLayout layout;
  private final LeaderPlacement leaders;
  private final List<MetadataChange> changes = new ArrayList<>();
  private final List<String> obstacles = new ArrayList<>();
  private final Map<String, Integer> stuck = new TreeMap<>();

  /**
   * True if a repair or a drain waits for a busy node. Moves for balance would delay it further.
   */
  private boolean isWaiting;

  private Placement(ClusterMetadata metadata, Facts facts) {
    this.metadata = metadata;
    this.facts = facts;
    leaders = new LeaderPlacement(metadata, facts, changes, obstacles);
    layout = new ReplicaLayout(metadata, facts);
  }

  /** Returns what to do next. */
  public static Plan next(ClusterMetadata metadata, Facts facts) {
    Placement placement = new Placement(metadata, facts);
    placement.decide();
    return new Plan(
        List.copyOf(placement.changes),
        List.copyOf(placement.obstacles),
        Collections.unmodifiableMap(placement.stuck));
  }

  /** Returns the nodes that may lead the shard: running, in sync, and not being drained. */
  public static Stream<Integer> possibleLeaders(ClusterMetadata metadata, ShardMetadata shard) {
    return shard.isr().stream()
        .filter(member -> metadata.isElectable(member) && metadata.isChecked(shard, member))
        .map(IsrMember::nodeId)
        .filter(id ->
            !Invariant.checkPresent(metadata.nodes().get(id), "a known node").place().leaving());
  }

  private void decide() {
    boolean isHeld = metadata.settings().get(ClusterSetting.PLACEMENT_HOLD) != 0;
    List<Runnable> rules =
        isHeld
            ? List.of(this::cancelMerges, this::drainLeavingNodes) // draining is a command
            : List.of(
                this::cancel,
                this::cancelMerges,
                this::repair,
                this::drainLeavingNodes,
                this::removeSurplus,
                this::separateZones,
                this::relieve,
                this::balanceData,
                leaders::place,
                this::divide,
                this::recruit,
                this::merge);
    for (Runnable rule : rules) {
      rule.run();
      if (!changes.isEmpty()) {
        return;
      }
    }
  }

  // Repair

  /** Cancels the moves that are no longer needed or cannot finish. */
  private void cancel() {
    for (ShardMetadata shard : metadata.shards().values()) {
      PendingMembership pending = shard.pending();
      if (pending != null) {
        boolean isBack =
            facts.repaired.contains(shard.shard())
                && metadata.isAlive(pending.removing())
                && !layout.node(pending.removing()).place().leaving();
        if (isBack || facts.lost.contains(pending.adding())) {
          changes.add(new CancelAdd(shard.shard()));
        }
      }
    }
  }

  /** Gives each shard as many replicas as it should have, on nodes that are not lost. */
  private void repair() {
    Set<Integer> holders = new TreeSet<>();
    metadata.shards().values().forEach(shard -> holders.addAll(shard.replicas()));
    long away = holders.stream().filter(nodeId -> !metadata.isAlive(nodeId)).count();
    if (anyOf(holders, facts.lost) != null && away * 3 > holders.size()) {
      obstacles.add(
          "More than a third of the nodes are away, so nothing is replaced: a failure of the"
              + " network or the power is more likely.");
      return;
    }
    metadata.shards().values().stream()
        .filter(shard -> shard.pending() == null)
        .sorted(Comparator.comparingInt(shard -> shard.isr().size()))
        .forEach(shard -> {
          Integer lost = anyOf(shard.replicas(), facts.lost);
          if (lost != null) {
            replace(shard, lost, REPAIR_FULL);
          } else if (shard.replicas().size() < factor()) {
            addMissing(shard);
          }
        });
  }

  private void addMissing(ShardMetadata shard) {
    boolean isPossible =
        metadata.nodes().values().stream()
            .anyMatch(node -> isWanted(node) && !shard.replicas().contains(node.nodeId()));
    if (isPossible) { // else every usable node already has a replica
      move(shard, NodeMetadata.NONE, REPAIR_FULL);
    }
  }

  /** Replaces a replica. If the shard has enough replicas without it, it is only removed. */
  private void replace(ShardMetadata shard, int leaving, double maxFill) {
    if (shard.replicas().size() > factor()) {
      changes.add(new RemoveReplica(shard.shard(), leaving));
      return;
    }
    move(shard, leaving, maxFill);
  }

  private static @Nullable Integer anyOf(Collection<Integer> replicas, Set<Integer> nodes) {
    return replicas.stream().filter(nodes::contains).findFirst().orElse(null);
  }

  // Leaving nodes

  private void drainLeavingNodes() {
    for (NodeMetadata node : metadata.nodes().values()) {
      if (!node.place().leaving()) {
        continue;
      }
      for (ShardMetadata shard : metadata.shards().values()) {
        if (shard.leader() == node.nodeId() && shard.replicas().size() > 1) {
          leaders.handOver(shard);
        } else if (shard.pending() == null && shard.replicas().contains(node.nodeId())) {
          replace(shard, node.nodeId(), REPAIR_FULL);
        }
      }
    }
  }

  // Too many replicas, zones, full disks

  /** Removes surplus replicas, but only if an operator has set the replication factor. */
  private void removeSurplus() {
    if (metadata.settings().get(ClusterSetting.REPLICATION_FACTOR) == 0) {
      return;
    }
    for (ShardMetadata shard : metadata.shards().values()) {
      if (shard.pending() == null && shard.replicas().size() > factor() && isFullyInSync(shard)) {
        shard.replicas().stream()
            .filter(nodeId -> nodeId != shard.leader())
            .max(
                Comparator.<Integer, Boolean>comparing(nodeId -> layout.sharesZone(shard, nodeId))
                    .thenComparingDouble(layout::fill))
            .ifPresent(nodeId -> changes.add(new RemoveReplica(shard.shard(), nodeId)));
      }
    }
  }

  /** Moves a follower out of a zone that has another replica of its shard. */
  private void separateZones() {
    for (ShardMetadata shard : movable(true)) {
      for (int nodeId : shard.replicas()) {
        if (nodeId != shard.leader() && layout.sharesZone(shard, nodeId)) {
          Integer target = layout.bestOrNull(shard, nodeId, TARGET_FULL, new ArrayList<>());
          if (target != null
              && layout.zones(shard, nodeId, target)
                  > layout.zones(shard, NodeMetadata.NONE, NodeMetadata.NONE)
              && add(shard, target, nodeId)) {
            return;
          }
        }
      }
    }
  }

  /** Moves the largest follower replica that fits elsewhere off each disk above {@link #FULL}. */
  private void relieve() {
    for (int nodeId : metadata.nodes().keySet()) {
      if (metadata.isAlive(nodeId) && layout.fill(nodeId) > FULL && !layout.isGiving(nodeId)) {
        List<ShardMetadata> largestFirst = new ArrayList<>(movable(false));
        largestFirst.removeIf(
            shard -> !shard.replicas().contains(nodeId) || shard.leader() == nodeId);
        largestFirst.sort(Comparator.comparingLong(layout::weight).reversed());
        boolean moved = false;
        for (ShardMetadata shard : largestFirst) {
          Integer target = layout.bestOrNull(shard, nodeId, TARGET_FULL, new ArrayList<>());
          if (target != null) {
            moved = add(shard, target, nodeId);
            break;
          }
        }
        if (!moved && !layout.hasMoves()) {
          obstacles.add(
              "The disk of node "
                  + nodeId
                  + " is more than 85 % full, and no other node can take a shard from it: add a"
                  + " node, or free space.");
        }
      }
    }
  }

  // Balance

  /**
   * Makes the move that best balances the data, or reports that the target's disk is too full. A
   * leader makes way only if no other move is left.
   */
  private void balanceData() {
    if (!facts.shards.keySet().containsAll(facts.restless)) {
      return; // the sums of the nodes are wrong until the new half of a split has reported its size
    }
    DataBalance balance = new DataBalance(metadata, layout);
    List<ShardMetadata> weighed = movable(true);
    Move best = balance.bestMoveOrNull(weighed, TARGET_FULL);
    if (best != null) {
      add(best.shard(), best.to(), best.from());
      return;
    }
    Move led =
        layout.hasMoves()
            ? null
            : balance.bestLeadersMoveOrNull(
                weighed.stream().filter(leaders::isFreeToHandOver).toList(), TARGET_FULL);
    if (led != null) {
      leaders.handOver(led.shard());
      return;
    }
    Move blocked = balance.bestMoveOrNull(weighed, Double.POSITIVE_INFINITY);
    if (blocked != null
        && layout.fill(blocked.to()) <= FULL) { // relieve() has reported a fuller one
      obstacles.add(
          "Shard "
              + blocked.shard().shard()
              + " does not move to node "
              + blocked.to()
              + " because its disk would be more than 80 % full: free space there.");
    }
  }

  private void divide() {
    if (!hasPlan()) {
      leaders.divide();
    }
  }

  /** Gives a much-read shard a replica on an idle node, which can then lead it. */
  private void recruit() {
    AddReplica move =
        layout.hasMoves() || hasPlan() ? null : leaders.recruitOrNull(layout, TARGET_FULL);
    if (move != null) {
      changes.add(move);
    }
  }

  /** True if a shard is about to be split or merged. */
  private boolean hasPlan() {
    return metadata.shards().values().stream()
        .map(ShardMetadata::keys)
        .anyMatch(keys -> keys.splitAt() != null || keys.mergePlan() != null);
  }

  private void cancelMerges() {
    changes.addAll(MergePlanner.cancellations(metadata));
  }

  /** Plans the merge of an unused shard into a neighbour, one at a time. */
  private void merge() {
    PlanMerge next =
        facts.unused.isEmpty() || hasPlan()
            ? null
            : new MergePlanner(metadata, facts).nextOrNull(obstacles);
    if (next != null) {
      changes.add(next);
    }
  }

  // Targets

  /** Adds a replica on the best node, or reports why no node can take it. */
  private void move(ShardMetadata shard, int removing, double maxFill) {
    if (!shard.hasLeader()) {
      return; // only a leader can admit the new replica to the ISR
    }
    List<String> reasons = new ArrayList<>();
    Integer target = layout.bestOrNull(shard, removing, maxFill, reasons);
    isWaiting |= reasons.isEmpty() && layout.hasMoves();
    if (target != null) {
      add(shard, target, removing);
    } else if (!reasons.isEmpty() || !layout.hasMoves()) {
      String obstacle =
          "Shard "
              + shard.shard()
              + (removing == NodeMetadata.NONE
                  ? " has " + shard.replicas().size() + " of " + factor() + " replicas"
                  : " cannot leave node " + removing)
              + ", because no other node can hold it"
              + (reasons.isEmpty() ? "" : " (" + String.join(", ", reasons) + ")")
              + ": add a node.";
      obstacles.add(obstacle);
      if (removing != NodeMetadata.NONE) {
        stuck.put(obstacle, removing);
      }
    }
  }

  /**
   * Proposes a move, unless the target is already receiving a replica or the shard's leader is
   * already sending one.
   */
  private boolean add(ShardMetadata shard, int adding, int removing) {
    if (layout.isReceiving(adding) || layout.isSending(shard.leader())) {
      return false;
    }
    changes.add(new AddReplica(shard.shard(), adding, removing));
    layout.begin(shard, adding, removing);
    return true;
  }

  /**
   * Returns the shards whose replicas may move now.
   *
   * @param inSyncOnly true if all their replicas must be in sync
   */
  private List<ShardMetadata> movable(boolean inSyncOnly) {
    return inSyncOnly && isWaiting
        ? List.of()
        : metadata.shards().values().stream()
            .filter(shard -> shard.pending() == null && shard.hasLeader())
            .filter(shard -> !layout.isSending(shard.leader()))
            .filter(shard -> !inSyncOnly || isFullyInSync(shard))
            .toList();
  }

  // Facts

  private int factor() {
    int set = metadata.settings().get(ClusterSetting.REPLICATION_FACTOR);
    return set == 0 ? DEFAULT_FACTOR : set;
  }

  private static boolean isFullyInSync(ShardMetadata shard) {
    return shard.isr().size() == shard.replicas().size();
  }

  private boolean isWanted(NodeMetadata node) {
    return !node.place().leaving() && !facts.lost.contains(node.nodeId());
  }
}
