package io.cairn.replication.core.host;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MergedShard;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ShardKeys.Origin;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Reconciles a node's replicas with the newest metadata: it opens newly assigned replicas, carries
 * out splits, passes the metadata on, and deletes replicas that have moved away. It never blocks,
 * so a shard whose store is full or busy delays no other shard. Each process has one instance,
 * which is not thread-safe.
 *
 * <p>New metadata takes effect in two steps. It is <i>routed</i> when the node routes requests by
 * it, and a replica is <i>told</i> when it receives it. Slow work runs as a <i>job</i> of the
 * {@link ReconcilerHost}. A split takes a new shard from its <i>parent</i>, and a merge gives a
 * shard's keys to its <i>heir</i>. The {@link Origin} of a new shard names the parent, and the
 * epoch and offset of the split. Its <i>source</i> is the parent or earlier ancestor from whose
 * files on this node it can be made. A replica that the node no longer needs first
 * <i>withdraws</i>, which means that it stops for good, and is then deleted. Variables named {@code
 * agreed} hold a shard's entry in the metadata.
 *
 * <p>A replica keeps its keys until the shard that takes them over has them on this node (I17). So
 * a new shard is made from whatever its parent has here, also on a node that has missed the split.
 * If the parent's files cannot be read, they stay while the new shard waits for them or for a copy.
 *
 * <p>A split is safe because of this order:
 *
 * <ol>
 *   <li>The parent hears of no newer metadata until its store is copied for the new shard. So its
 *       log still ends where the new shard begins (I13).
 *   <li>Requests are routed to the new shard before the parent hears of the split. So no read finds
 *       that the parent has dropped its key.
 *   <li>The new shard takes part only after the parent has left its epoch. So when the new shard
 *       confirms a write, the former leader can confirm no read of that key.
 * </ol>
 */
public final class ReplicaReconciler {

  /**
   * The longest time that new metadata is held back for splits. Meanwhile the parents still answer
   * reads of the keys that move. Afterwards those are refused until their new shard is open.
   */
  public static final long SPLIT_PATIENCE_NANOS = 500_000_000;

  private final ProcessId self;
  private final ReconcilerHost host;
  private ClusterMetadata newest = ClusterMetadata.empty();

  /** The metadata by which requests are routed. It lags behind while a split is prepared. */
  private ClusterMetadata routed = newest;

  /** When {@link #newest} became newer than {@link #routed}. */
  private long unroutedSinceNanos;

  /** The metadata that each shard was told last. A replica that was just opened has none. */
  private final Map<Integer, ClusterMetadata> told = new TreeMap<>();

  /** The shards that a job opens or deletes now. */
  private final Set<Integer> jobs = new TreeSet<>();

  /** The parent of each new shard that waits for the copy of its store. */
  private final Map<Integer, Integer> splits = new TreeMap<>();

  /** The replicas that will be deleted, with the metadata that took each from this node. */
  private final Map<Integer, ClusterMetadata> leaving = new TreeMap<>();

  /**
   * The <i>suspended</i> shards, which are left to {@link ReplicaRepairs} because their replica is
   * damaged or has no data. Only that class opens or deletes them.
   */
  private final Set<Integer> suspended = new TreeSet<>();

  /**
   * The suspended shards that come from a split, but could not be made from a source yet. They have
   * no data on this node, and must not run without any.
   */
  private final Set<Integer> unmade = new TreeSet<>();

  private boolean isReady = true;

  public ReplicaReconciler(ProcessId self, ReconcilerHost host) {
    this.self = self;
    this.host = host;
  }

  /** Notes newer metadata. Versions may be skipped. Call {@link #advance} afterwards. */
  public void onMetadata(ClusterMetadata metadata, long nowNanos) {
    if (metadata.version() > newest.version() && !metadata.shards().isEmpty()) {
      unroutedSinceNanos = isRouted() ? nowNanos : unroutedSinceNanos;
      newest = metadata;
    }
  }

  /** Notes that a job of the {@link ReconcilerHost} has ended. Call {@link #advance} afterwards. */
  public void onJobEnded(int shard) {
    jobs.remove(shard);
    splits.remove(shard);
    told.remove(shard);
    if (host.statusOrNull(shard) == null) {
      leaving.remove(shard);
    }
  }

  /**
   * Takes all steps that are possible now. Also call it when a replica was reopened after a
   * snapshot.
   *
   * @return true if nothing is left to do. Otherwise call it again soon.
   */
  public boolean advance(long nowNanos) {
    isReady = false;
    openMissing();
    if (!isRouted()) {
      boolean hasNewSplit = splits.keySet().stream().anyMatch(shard -> isNew(shard, routed));
      if (hasNewSplit && nowNanos - unroutedSinceNanos < SPLIT_PATIENCE_NANOS) {
        return false;
      }
      routed = newest;
      host.route(routed);
      told.keySet().removeIf(shard -> routed.isMerged(shard) && host.statusOrNull(shard) == null);
    }
    boolean areAllTold = tellAll();
    boolean areAllWithdrawn = deleteUnassigned();
    isReady = areAllTold && splits.isEmpty() && leaving.keySet().containsAll(jobs);
    return isReady && areAllWithdrawn && jobs.isEmpty();
  }

  /**
   * True if the last {@link #advance} has left at most deletions to do. The node must not wait for
   * those before it reports itself ready: a deletion may wait for a leader that is lost, while this
   * node is needed to lead other shards.
   */
  public boolean isReady() {
    return isReady;
  }

  private boolean isRouted() {
    return routed.version() == newest.version();
  }

  /** True if the shard did not exist yet in this metadata. */
  private static boolean isNew(int shard, @Nullable ClusterMetadata metadata) {
    return metadata == null || shard >= metadata.nextNumber();
  }

  /**
   * A new shard that does not run, because it has no data on this node.
   *
   * @param parent the shard from which it was split, or an earlier ancestor that has its keys
   * @param mayHaveKeys true if the parent's files on this node may still supply the keys; false if
   *     only a copy from another node can help
   */
  public record Wait(int shard, int parent, boolean mayHaveKeys) {}

  /** Returns the new shards of this node that still wait for their data. */
  public List<Wait> waits() {
    List<Wait> waits = new ArrayList<>();
    for (int shard : unmade) {
      ShardMetadata agreed = newest.shards().get(shard);
      if (agreed != null && agreed.involves(self.nodeId())) {
        Origin source = neededSourceOrNull(agreed);
        Origin named = source == null ? agreed.keys().originOrThrow() : source;
        waits.add(new Wait(shard, named.shard(), source != null));
      }
    }
    return waits;
  }

  // For ReplicaRepairs

  ClusterMetadata newest() {
    return newest;
  }

  Set<Integer> suspended() {
    return new TreeSet<>(suspended);
  }

  /** Leaves the shard to {@link ReplicaRepairs}, unless a job works on it now. */
  void maybeSuspend(int shard) {
    if (!jobs.contains(shard)) {
      suspended.add(shard);
    }
  }

  boolean isUnmade(int shard) {
    return unmade.contains(shard);
  }

  /** True if the shard was suspended for lack of data, and can now be split or opened. */
  boolean canMake(ShardMetadata agreed) {
    return isUnmade(agreed.shard())
        && agreed.involves(self.nodeId())
        && !mustWait(agreed, neededSourceOrNull(agreed));
  }

  /** Returns the new shards that have yet to get their keys from this node's files of the shard. */
  List<ShardMetadata> awaiting(int shard) {
    return newest.shards().values().stream().filter(child -> needs(child, shard)).toList();
  }

  /** True if the shard's files must stay, because another shard has yet to get its keys (I17). */
  boolean isAwaited(int shard) {
    return !awaiting(shard).isEmpty() || isNeededByHeir(shard);
  }

  /** Takes a suspended shard back from {@link ReplicaRepairs}. */
  void resume(int shard) {
    suspended.remove(shard);
    unmade.remove(shard);
    onJobEnded(shard);
  }

  private @Nullable ReplicaStatus runningOrNull(int shard) {
    return suspended.contains(shard) ? null : host.statusOrNull(shard);
  }

  // Shards that come

  private void openMissing() {
    splits.keySet().retainAll(jobs); // the other splits are decided again
    for (ShardMetadata agreed : newest.shards().values()) {
      int shard = agreed.shard();
      if (agreed.involves(self.nodeId()) && !suspended.contains(shard) && !jobs.contains(shard)) {
        maybeOpen(agreed);
      }
    }
  }

  private void maybeOpen(ShardMetadata agreed) {
    int shard = agreed.shard();
    ReplicaStatus own = host.statusOrNull(shard);
    if (own != null && told.containsKey(shard)) {
      return;
    }
    Origin source = neededSourceOrNull(agreed);
    if (mustWait(agreed, source)) {
      if (own == null || own.logEndOffset() == 0) {
        suspended.add(shard);
        unmade.add(shard);
      }
    } else if (source != null) {
      splits.put(shard, source.shard());
      maybeSplit(agreed, source);
    } else if (own == null) {
      jobs.add(shard);
      host.open(shard);
    }
  }

  /**
   * True if the shard can be neither split from its source now, nor opened empty.
   *
   * <p>With a source, it waits while that source is suspended or its store is closed. Without one,
   * a shard that comes from a split must not start empty if this node counts as in sync, because
   * the empty replica could be elected. The exception is a replica that an operator has forced to
   * lead since the split, as the only one in sync. That is possible only after every replica has
   * lost its data.
   */
  private boolean mustWait(ShardMetadata agreed, @Nullable Origin source) {
    if (source != null) {
      return suspended.contains(source.shard()) || !host.isStoreOpen(source.shard());
    }
    Origin origin = agreed.keys().origin();
    return origin != null
        && agreed.isr().contains(self.member())
        && (agreed.forcedEpoch() <= origin.epoch() || agreed.isr().size() > 1);
  }

  /** True if the child has yet to get its keys from this node's files of the parent. */
  private boolean needs(@Nullable ShardMetadata child, int parent) {
    Origin source = child == null ? null : neededSourceOrNull(child);
    return source != null && source.shard() == parent;
  }

  /** Returns {@link #sourceOrNull}, unless the shard already has all that the source can give. */
  private @Nullable Origin neededSourceOrNull(ShardMetadata agreed) {
    int shard = agreed.shard();
    ReplicaStatus own = runningOrNull(shard);
    if (suspended.contains(shard) ? !isUnmade(shard) : own != null && told.containsKey(shard)) {
      return null;
    }
    Origin source = sourceOrNull(agreed);
    if (source == null || own == null || own.logEndOffset() == 0) {
      return source;
    }
    // The shard has data, but a crash may have interrupted the copy of the parent's last records.
    // If the parent, which is still recovering from the restart, has a longer log, split again.
    ReplicaStatus parent = runningOrNull(source.shard());
    boolean isBehind =
        parent != null
            && parent.role() == Role.RECOVERING
            && own.logEpoch() <= parent.logEpoch()
            && own.logEndOffset() < parent.logEndOffset();
    return isBehind ? source : null;
  }

  /**
   * Finds the shard's source, the nearest ancestor that has data on this node, and returns the
   * split that takes the shard's keys from it. Returns null if there is none, or if that ancestor
   * has already been told of the split or is about to be deleted. Its log and its store may then
   * move on at any time.
   */
  private @Nullable Origin sourceOrNull(ShardMetadata agreed) {
    int child = agreed.shard();
    Origin origin = agreed.replicas().contains(self.nodeId()) ? agreed.keys().origin() : null;
    while (origin != null) {
      int parent = origin.shard();
      if (suspended.contains(parent) && !isUnmade(parent)) {
        return origin; // the contents of its files are unknown until they are repaired
      }
      ReplicaStatus status = jobs.contains(parent) ? null : runningOrNull(parent);
      if (status != null && status.logEndOffset() > 0 && !splits.containsKey(parent)) {
        boolean isUnaware = isNew(child, told.get(parent)) && status.logEpoch() <= origin.epoch();
        return isUnaware && !leaving.containsKey(parent) ? origin : null;
      }
      child = parent;
      origin = originOrNull(parent);
    }
    return null;
  }

  private @Nullable Origin originOrNull(int shard) {
    ShardMetadata agreed = newest.shards().get(shard);
    if (agreed != null) {
      return agreed.keys().origin();
    }
    MergedShard merged = newest.former().mergedOrNull(shard);
    return merged == null ? null : merged.origin();
  }

  /**
   * Starts the job that copies the parent's store for a new shard. If the parent's log ends exactly
   * at the split, the job waits until the parent has applied that log. All of it is committed, and
   * the parent is informed of that if it does not know yet. Any other parent is copied as it is,
   * and the new shard begins as a replica that has fallen behind.
   */
  private void maybeSplit(ShardMetadata agreed, Origin source) {
    ReplicaStatus parent = Invariant.checkPresent(host.statusOrNull(source.shard()), "a parent");
    boolean isAtSplit = !parent.role().isOver() && host.logEndsAt(source);
    // An in-sync replica that has restarted, and whose log no leader has checked since, is exempt:
    // its disk may be an old copy that lacks records. The new shard's leader notices that.
    Invariant.check(
        isAtSplit
            || !agreed.isr().contains(self.member())
            || parent.role() == Role.RECOVERING
            || parent.role().isOver()
            || !newest.isChecked(agreed),
        "I13: an in-sync replica has the log up to the split; origin, log end",
        source,
        parent.logEndOffset());
    if (!isAtSplit || parent.appliedOffset() >= source.endOffset()) {
      jobs.add(agreed.shard());
      host.split(agreed.shard(), source);
    } else if (parent.durableEndOffset() >= source.endOffset()
        && parent.highWatermark() < source.endOffset()) {
      host.report(source.shard(), new Input.Committed(source.endOffset()));
    }
  }

  // Shards that stay

  /**
   * Passes the routed metadata to each shard that may have it. Returns false if one has to wait.
   */
  private boolean tellAll() {
    boolean areAllTold = true;
    for (ShardMetadata agreed : routed.shards().values()) {
      int shard = agreed.shard();
      ClusterMetadata before = told.get(shard);
      if ((before != null && before.version() == routed.version()) || leaving.containsKey(shard)) {
        continue;
      }
      boolean isStopping = suspended.contains(shard) && host.statusOrNull(shard) != null;
      if (isStopping || isBusy(shard) || (before == null && waitsForParent(agreed))) {
        areAllTold = false;
      } else {
        told.put(shard, routed);
        host.tell(shard, routed);
      }
    }
    return areAllTold;
  }

  /** True while the shard is opened or deleted, or another is split from it. */
  private boolean isBusy(int shard) {
    return jobs.contains(shard)
        || splits.containsKey(shard)
        || splits.containsValue(shard)
        || (!suspended.contains(shard)
            && unmade.stream().anyMatch(child -> needs(newest.shards().get(child), shard)));
  }

  /**
   * True while the parent still runs in the epoch of the split, so that the new shard must not take
   * part yet (step 3 in the class comment).
   */
  private boolean waitsForParent(ShardMetadata agreed) {
    Origin origin = agreed.keys().origin();
    if (origin == null || !agreed.involves(self.nodeId())) {
      return false;
    }
    ReplicaStatus parent = host.statusOrNull(origin.shard());
    return parent != null && !parent.role().isOver() && parent.epoch() <= origin.epoch();
  }

  // Shards that go

  /**
   * Deletes the replicas on which the cluster no longer counts. Meanwhile, newer metadata may
   * assign such a shard to this node again. The node then starts with an empty replica, and the
   * leader does not count on its old data ({@link
   * io.cairn.replication.core.metadata.PendingMembership#sinceVersion}).
   *
   * @return false if a replica has yet to withdraw
   */
  private boolean deleteUnassigned() {
    boolean areAllWithdrawn = true;
    for (int shard : host.held()) {
      ReplicaStatus status = runningOrNull(shard);
      if (status == null || isBusy(shard)) {
        continue;
      }
      Role role = status.role();
      if (role == Role.WITHDRAWN) {
        if (!isNeededByHeir(shard)) {
          jobs.add(shard);
          host.delete(shard);
        }
      } else if (!role.isOver() && (leaving.containsKey(shard) || isLeft(shard))) {
        // Repeated until it has withdrawn, because a replica that is being copied ignores it.
        host.tell(shard, leaving.computeIfAbsent(shard, _ -> routed));
        host.report(shard, new Input.Withdraw());
        areAllWithdrawn = false;
      }
    }
    return areAllWithdrawn;
  }

  /**
   * True if the shard was merged, and its data must stay because a replica that has missed the
   * merge may still have to lead. That is so while a shard that now owns the keys has no leader, or
   * while this node's replica of that shard is out of sync and has not reached the merge.
   */
  private boolean isNeededByHeir(int shard) {
    MergeSuccessors successors = MergeSuccessors.of(newest, shard);
    return successors.shards().stream()
        .anyMatch(heir -> {
          ReplicaStatus own = host.statusOrNull(heir.shard());
          boolean isBehind =
              heir.replicas().contains(self.nodeId())
                  && !heir.isr().contains(self.member())
                  && (own == null || own.logEpoch() < successors.sinceEpoch());
          return isBehind || !heir.hasLeader();
        });
  }

  /**
   * True if other nodes hold the shard, or it was merged into another one. Always false until this
   * process has registered, which proves that the data belongs to the cluster.
   */
  boolean isLeft(int shard) {
    ShardMetadata agreed = routed.shards().get(shard);
    return (agreed == null ? routed.isMerged(shard) : !agreed.involves(self.nodeId()))
        && routed.isRegistered(self);
  }
}
