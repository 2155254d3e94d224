package io.cairn.replication.core.metadata;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.metadata.ChangeResult.Applied;
import io.cairn.replication.core.metadata.ChangeResult.Refusal;
import io.cairn.replication.core.metadata.ChangeResult.Refused;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The cluster metadata: everything that the nodes have agreed on through Raft. Immutable; only
 * {@link #apply} makes the next version. It checks that an epoch has one leader (I3), that epochs
 * and versions grow, and that leaders are alive.
 *
 * @param version counts the changes of the metadata
 * @param level the {@linkplain FeatureLevel feature level}; {@link FeatureLevel#NONE} without nodes
 * @param settings the settings of the whole cluster
 * @param nodes by their ids
 * @param shards by their numbers
 * @param forgotten ids of the nodes that an operator has removed with the forget command, and that
 *     have not come back. The controller also takes them out of the metadata quorum.
 * @param former information about shards that were merged into others
 */
public record ClusterMetadata(
    long version,
    int level,
    ClusterSettings settings,
    SortedMap<Integer, NodeMetadata> nodes,
    SortedMap<Integer, ShardMetadata> shards,
    SortedSet<Integer> forgotten,
    FormerShards former) {

  private static final int REPLICAS_PER_PATIENCE = 50;
  private static final int MAX_PATIENCE = 8;

  public ClusterMetadata {
    nodes = Collections.unmodifiableSortedMap(new TreeMap<>(nodes));
    shards = Collections.unmodifiableSortedMap(new TreeMap<>(shards));
    forgotten = Collections.unmodifiableSortedSet(new TreeSet<>(forgotten));
    Invariant.check(
        Collections.disjoint(nodes.keySet(), forgotten), "a forgotten node is not known");
    for (NodeMetadata node : nodes.values()) {
      Invariant.check(
          !node.alive() || node.release().knows(level), "a node knows the level", node, level);
    }
    for (ShardMetadata shard : shards.values()) {
      checkNodes(nodes, shard);
    }
    long starts = shards.values().stream().map(ShardMetadata::start).distinct().count();
    Invariant.check(
        starts == shards.size()
            && (shards.isEmpty()
                || shards.values().stream().anyMatch(shard -> shard.start().equals(Key.EMPTY))),
        "I10: every key belongs to exactly one shard");
  }

  private static void checkNodes(SortedMap<Integer, NodeMetadata> nodes, ShardMetadata shard) {
    for (int nodeId : shard.replicas()) {
      Invariant.check(nodes.containsKey(nodeId), "a replica's node is known", nodeId);
    }
    PendingMembership pending = shard.pending();
    Invariant.check(
        pending == null || nodes.containsKey(pending.adding()), "a learner's node is known");
    if (shard.hasLeader()) {
      NodeMetadata leader =
          Invariant.checkPresent(nodes.get(shard.leader()), "a leader's node is known");
      IsrMember member =
          Invariant.checkPresent(shard.memberOrNull(shard.leader()), "a leader is in its ISR");
      Invariant.check(
          leader.alive() && leader.holds(member), "a leader lives on the disk that is in sync");
    }
  }

  /** Returns the metadata of a cluster without nodes. */
  public static ClusterMetadata empty() {
    return new ClusterMetadata(
        0,
        FeatureLevel.NONE,
        ClusterSettings.DEFAULTS,
        new TreeMap<>(),
        new TreeMap<>(),
        new TreeSet<>(),
        FormerShards.NONE);
  }

  /** Returns the shards in the order of their keys. */
  public List<ShardMetadata> shardsByKey() {
    return shards.values().stream().sorted(Comparator.comparing(ShardMetadata::start)).toList();
  }

  /** Returns the exclusive end of a shard's key range; empty for the last shard. */
  public Key endOf(ShardMetadata shard) {
    return shards.values().stream()
        .map(ShardMetadata::start)
        .filter(start -> start.compareTo(shard.start()) > 0)
        .min(Comparator.naturalOrder())
        .orElse(Key.EMPTY);
  }

  /** Returns the keys of a shard. */
  public KeySelection keysOf(ShardMetadata shard) {
    return KeySelection.of(List.of(new KeySelection.Range(shard.start(), endOf(shard))));
  }

  /** Returns the number that the next new shard gets. Numbers are never reused. */
  public int nextNumber() {
    return Math.max(former.numbers(), shards.isEmpty() ? 0 : shards.lastKey() + 1);
  }

  /** True if this shard once existed and was merged into a neighbour. */
  public boolean isMerged(int shard) {
    return shard >= 0 && shard < former.numbers() && !shards.containsKey(shard);
  }

  /**
   * Returns a counter that starts at the initial number of shards, and grows by one with each split
   * or merge.
   */
  public int keyChanges() {
    return 2 * nextNumber() - shards.size();
  }

  /**
   * Returns the neighbour that a merge plan targets, or null if it has no leader in the epoch of
   * the plan.
   */
  public @Nullable ShardMetadata heirOrNull(ShardKeys.MergePlan plan) {
    ShardMetadata heir = shards.get(plan.into());
    return heir != null && heir.hasLeader() && heir.epoch() == plan.intoEpoch() ? heir : null;
  }

  /**
   * True if this merge plan is still valid: both shards have leaders in the plan's epochs, this
   * shard has no pending replica change, and the keys would have as many copies as a STRONG write
   * needs (I15).
   */
  public boolean canMerge(ShardMetadata shard, ShardKeys.MergePlan plan) {
    ShardMetadata heir = heirOrNull(plan);
    return heir != null
        && shard.hasLeader()
        && shard.epoch() == plan.epoch()
        && shard.pending() == null
        && heir.isr().size() >= minInsyncReplicas(heir.replicas().size());
  }

  /** True if the key ranges of the two shards are adjacent. */
  boolean areNeighbours(int one, int other) {
    List<Integer> inOrder = shardsByKey().stream().map(ShardMetadata::shard).toList();
    int first = inOrder.indexOf(one);
    int second = inOrder.indexOf(other);
    return first >= 0 && second >= 0 && Math.abs(first - second) == 1;
  }

  /**
   * Returns the factor for the timeouts of a failover: 1, and 1 more for each 50 replicas on a
   * node, up to 8. Moving hundreds of leaders keeps all nodes so busy that one falsely detected
   * failure would cause the next.
   */
  public int patience() {
    int replicas = shards.values().stream().mapToInt(shard -> shard.replicas().size()).sum();
    return Math.min(MAX_PATIENCE, 1 + replicas / Math.max(1, nodes.size()) / REPLICAS_PER_PATIENCE);
  }

  /** Returns how long leaders may answer STRONG reads without asking the followers. */
  public ReadLease readLease() {
    return settings.readLease();
  }

  /** Returns how many of these replicas must be in sync for a STRONG write. */
  public int minInsyncReplicas(int replicas) {
    int configured = settings.get(ClusterSetting.MIN_INSYNC_REPLICAS);
    return configured == 0 ? ShardMetadata.majority(replicas) : Math.min(configured, replicas);
  }

  /**
   * Returns the size below which a leader keeps absent members in the ISR. Any majority of the
   * replicas then includes one that may lead.
   */
  public int smallestIsr(ShardMetadata shard) {
    int replicas = shard.replicas().size();
    return Math.min(minInsyncReplicas(replicas), ShardMetadata.majority(replicas));
  }

  /** Returns the nodes of the ISR, without the failed ones that its leader keeps in it. */
  public List<Integer> nodesInSync(ShardMetadata shard) {
    List<IsrMember> running = shard.isr().stream().filter(this::isElectable).toList();
    boolean keeps = shard.hasLeader() && running.size() < smallestIsr(shard);
    return (keeps ? running : shard.isr()).stream().map(IsrMember::nodeId).toList();
  }

  /** Returns the metadata after the change, or why it is refused. */
  public ChangeResult apply(MetadataChange change) {
    ChangeResult result = change.applyTo(this);
    if (!(result instanceof Applied applied)) {
      return result;
    }
    ClusterMetadata after = applied.metadata();
    if (after.equals(this)) {
      return new Applied(this);
    }
    shards.values().stream()
        .filter(shard -> !after.isMerged(shard.shard()))
        .forEach(shard -> checkSuccessor(shard, after.shards.get(shard.shard())));
    return new Applied(
        new ClusterMetadata(
            version + 1,
            after.level,
            after.settings,
            after.nodes,
            after.shards,
            after.forgotten,
            after.former));
  }

  /** True if the two versions of the metadata differ in nothing that concerns this shard. */
  public boolean isSameFor(int shard, ClusterMetadata other) {
    return level == other.level
        && settings.equals(other.settings)
        && nodes.equals(other.nodes)
        && Objects.equals(shards.get(shard), other.shards.get(shard));
  }

  private static void checkSuccessor(ShardMetadata before, @Nullable ShardMetadata shard) {
    ShardMetadata after = Invariant.checkPresent(shard, "only a merge removes a shard");
    Invariant.check(
        after.epoch() >= before.epoch(),
        "I3: an epoch never falls; old, new",
        before.epoch(),
        after.epoch());
    Invariant.check(
        !after.hasLeader() || after.leader() == before.leader() || after.epoch() > before.epoch(),
        "I3: an epoch has one leader",
        before,
        after);
    Invariant.check(
        after.equals(before) || after.version() == before.version() + 1,
        "a shard's version counts its changes",
        before.version(),
        after.version());
  }

  // Helpers for the changes

  ClusterMetadata withNode(NodeMetadata node) {
    SortedMap<Integer, NodeMetadata> changed = new TreeMap<>(nodes);
    changed.put(node.nodeId(), node);
    SortedSet<Integer> remaining = new TreeSet<>(forgotten);
    remaining.remove(node.nodeId());
    return new ClusterMetadata(version, level, settings, changed, shards, remaining, former);
  }

  ClusterMetadata withForgotten(int nodeId) {
    SortedMap<Integer, NodeMetadata> changed = new TreeMap<>(nodes);
    changed.remove(nodeId);
    SortedSet<Integer> more = new TreeSet<>(forgotten);
    more.add(nodeId);
    return new ClusterMetadata(version, level, settings, changed, shards, more, former);
  }

  ClusterMetadata withShard(ShardMetadata shard) {
    SortedMap<Integer, ShardMetadata> changed = new TreeMap<>(shards);
    changed.put(shard.shard(), shard);
    return new ClusterMetadata(version, level, settings, nodes, changed, forgotten, former);
  }

  /**
   * Changes a shard's planned split or merge. If that cancels a merge, the neighbour starts a new
   * epoch, whose first record drops the copied keys. So the neighbour receives at most one copy of
   * a shard in each epoch.
   */
  ClusterMetadata withPlans(ShardMetadata shard, ShardKeys keys) {
    ClusterMetadata changed = withShard(shard.withKeys(keys));
    ShardKeys.MergePlan old = shard.keys().mergePlan();
    ShardMetadata heir = old == null ? null : heirOrNull(old);
    return heir == null ? changed : changed.withShard(heir.withLeader(heir.leader()));
  }

  /** Removes a merged shard. Its neighbour owns the keys from the neighbour's next epoch on. */
  ClusterMetadata withMerged(ShardMetadata shard, int into, long lastEpoch, long endOffset) {
    ShardMetadata heir = Invariant.checkPresent(shards.get(into), "a neighbour is a shard");
    MergedShard gone =
        new MergedShard(
            shard.shard(),
            keysOf(shard).ranges().get(0),
            shard.keys().origin(),
            lastEpoch,
            endOffset,
            into,
            heir.epoch() + 1);
    Key start = shard.start().compareTo(heir.start()) < 0 ? shard.start() : heir.start();
    SortedMap<Integer, ShardMetadata> changed = new TreeMap<>(shards);
    changed.remove(shard.shard());
    changed.put(
        into,
        heir.withKeys(heir.keys().withMerged(start, gone.sinceEpoch()))
            .withLeader(heir.leader())
            .atVersion(heir.version() + 1));
    return new ClusterMetadata(
        version, level, settings, nodes, changed, forgotten, former.with(gone, nextNumber()));
  }

  ClusterMetadata withEachShard(UnaryOperator<ShardMetadata> rule) {
    SortedMap<Integer, ShardMetadata> changed = new TreeMap<>(shards);
    changed.replaceAll((number, shard) -> rule.apply(shard));
    return new ClusterMetadata(version, level, settings, nodes, changed, forgotten, former);
  }

  ClusterMetadata withSettings(ClusterSettings changed) {
    return new ClusterMetadata(version, level, changed, nodes, shards, forgotten, former);
  }

  ClusterMetadata withLevel(int changed) {
    return new ClusterMetadata(version, changed, settings, nodes, shards, forgotten, former);
  }

  /** True if this process is the last one that has registered as its node. */
  public boolean isRegistered(ProcessId process) {
    NodeMetadata node = nodes.get(process.nodeId());
    return node != null && node.process().equals(process);
  }

  public boolean isAlive(int nodeId) {
    NodeMetadata node = nodes.get(nodeId);
    return node != null && node.alive();
  }

  /** True if the node is alive, and still has the data directory with which it entered the ISR. */
  public boolean isElectable(IsrMember member) {
    NodeMetadata node = nodes.get(member.nodeId());
    return node != null && node.alive() && node.holds(member);
  }

  /**
   * True if a leader has verified, since each in-sync replica last restarted, that it has all
   * committed records.
   */
  public boolean isChecked(ShardMetadata shard) {
    return shard.isr().stream().allMatch(member -> isChecked(shard, member));
  }

  /** True if the in-sync replica has not restarted since a leader saw its log. */
  public boolean isChecked(ShardMetadata shard, IsrMember member) {
    NodeMetadata node = nodes.get(member.nodeId());
    return node != null
        && node.holds(member)
        && node.registeredAtVersion() <= shard.checkedAtVersion();
  }

  /** Returns the rules that give a shard without a leader a new one. */
  ShardElection election() {
    return new ShardElection(this);
  }

  static Refused refused(Refusal refusal, String sentence) {
    return new Refused(refusal, sentence);
  }

  static Refused unknownNode(int nodeId) {
    return refused(
        Refusal.UNKNOWN_NODE, "node " + nodeId + " has never joined this cluster: start it first");
  }

  static Refused notAlive(int nodeId) {
    return refused(Refusal.NOT_ALIVE, "node " + nodeId + " is not running: start it first");
  }

  static Refused notAReplica(int nodeId, int shard) {
    return refused(Refusal.NOT_A_REPLICA, "node " + nodeId + " holds no replica of shard " + shard);
  }

  static Refused unknownShard(int shard) {
    return refused(Refusal.UNKNOWN_SHARD, "there is no shard " + shard + " in this cluster");
  }
}
