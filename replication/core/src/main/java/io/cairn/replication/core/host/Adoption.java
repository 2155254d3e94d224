package io.cairn.replication.core.host;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ShardKeys.Origin;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Brings a node's replicas in line with the newest metadata: opens those that come, splits, passes
 * the metadata on, and deletes those that go. It never waits, so a shard whose store is full or
 * busy holds up no other. One for each process; one thread at a time.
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
public final class Adoption {

  /**
   * The longest time that new metadata is held back for splits. Meanwhile the parents still answer
   * reads of the keys that move. Afterwards those are refused until their new shard is open.
   */
  public static final long SPLIT_PATIENCE_NANOS = 500_000_000;

  private final ProcessId self;
  private final Host host;
  private ClusterMetadata newest = ClusterMetadata.empty();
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

  /** The shards that {@link Repairs} has stopped. It alone opens or deletes them. */
  private final Set<Integer> suspended = new TreeSet<>();

  /** The shards whose log may lack records from the time when they counted as in sync. */
  private final Set<Integer> onceSuspended = new TreeSet<>();

  public Adoption(ProcessId self, Host host) {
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

  /** Notes that a job of the {@link Host} has ended. Call {@link #advance} afterwards. */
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
    boolean areAllWithdrawn = deleteLeft();
    return areAllTold && areAllWithdrawn && jobs.isEmpty() && splits.isEmpty();
  }

  private boolean isRouted() {
    return routed.version() == newest.version();
  }

  /** True if the shard did not exist yet in this metadata. */
  private static boolean isNew(int shard, @Nullable ClusterMetadata metadata) {
    return metadata == null || shard >= metadata.nextNumber();
  }

  // For the repairs

  ClusterMetadata newest() {
    return newest;
  }

  Set<Integer> suspended() {
    return new TreeSet<>(suspended);
  }

  /** Leaves the shard to {@link Repairs}, unless a job works on it now. */
  void maybeSuspend(int shard) {
    if (!jobs.contains(shard)) {
      suspended.add(shard);
      onceSuspended.add(shard);
    }
  }

  /** True if the shard's files may be the last copy of keys that a split has taken from it. */
  boolean isAwaited(int shard) {
    return newest.shards().values().stream()
        .anyMatch(child -> {
          Origin origin = child.keys().origin();
          return origin != null && origin.shard() == shard && needsParent(child);
        });
  }

  void resume(int shard) {
    suspended.remove(shard);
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
      if (agreed.involves(self.nodeId())
          && !suspended.contains(shard)
          && !jobs.contains(shard)
          && (host.statusOrNull(shard) == null || isHollow(agreed))) {
        open(agreed);
      }
    }
  }

  /**
   * True if an empty replica stands where a split has yet to put the parent's keys. A node's unused
   * split-keys leave one, and so did a split of release 0e0b1910 on a full disk.
   */
  private boolean isHollow(ShardMetadata agreed) {
    ReplicaStatus own = host.statusOrNull(agreed.shard());
    Origin origin = agreed.keys().origin();
    return own != null
        && own.logEndOffset() == 0
        && origin != null
        && !told.containsKey(agreed.shard())
        && agreed.isr().contains(self.member())
        && unawareParentOrNull(agreed.shard(), origin) != null
        && host.logEndsAt(origin);
  }

  /**
   * Makes the shard from its parent if this node's log of the parent ends exactly at the split. Any
   * other node begins with nothing, and fetches the data like a replica that has fallen behind.
   */
  private void open(ShardMetadata agreed) {
    int shard = agreed.shard();
    Origin origin = agreed.keys().origin();
    ReplicaStatus parent = origin == null ? null : unawareParentOrNull(shard, origin);
    if (origin != null && parent != null && host.logEndsAt(origin)) {
      splits.put(shard, origin.shard());
      maybeSplit(shard, origin, parent);
      return;
    }
    if (origin != null && agreed.replicas().contains(self.nodeId())) {
      if (suspended.contains(origin.shard())) {
        return; // its files may yet be mended, and may be the last copy of these keys
      }
      // A repair has replaced or deleted the parent, perhaps before this process began.
      boolean isGone = parent == null || parent.logEpoch() > origin.epoch();
      if (onceSuspended.contains(origin.shard())
          || (isGone && agreed.isr().contains(self.member()))) {
        maybeSuspend(shard); // it may count as in sync, so an empty replica could be elected
        return;
      }
    }
    if (origin != null && parent != null) {
      // A disk restored from an old copy lacks records. The new shard's leader notices that.
      Invariant.check(
          !agreed.isr().contains(self.member())
              || parent.role() == Role.RECOVERING
              || !newest.isChecked(agreed),
          "I13: an in-sync replica has the log up to the split; origin, log end",
          origin,
          parent.logEndOffset());
    }
    jobs.add(shard);
    host.open(shard);
  }

  /** True if this node has yet to make the shard of a split, and no other could give it a copy. */
  private boolean needsParent(ShardMetadata agreed) {
    return host.statusOrNull(agreed.shard()) == null
        && !suspended.contains(agreed.shard())
        && agreed.isr().contains(self.member())
        && agreed.isr().stream()
            .noneMatch(member -> member.nodeId() != self.nodeId() && newest.isElectable(member));
  }

  /** Returns null if the parent has heard of the split: its log and store may move on any time. */
  private @Nullable ReplicaStatus unawareParentOrNull(int shard, Origin origin) {
    int parent = origin.shard();
    boolean stays = !jobs.contains(parent) && !leaving.containsKey(parent);
    return stays && isNew(shard, told.get(parent)) ? runningOrNull(parent) : null;
  }

  /** Copies the parent's store once it has the whole log, which the split says is committed. */
  private void maybeSplit(int shard, Origin origin, ReplicaStatus parent) {
    if (parent.appliedOffset() >= origin.endOffset()) {
      jobs.add(shard);
      host.split(shard, origin);
    } else if (parent.durableEndOffset() >= origin.endOffset()
        && parent.highWatermark() < origin.endOffset()) {
      host.report(origin.shard(), new Input.Committed(origin.endOffset()));
    }
  }

  // Shards that stay

  /** Returns false if a shard has to wait for the metadata. */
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
    return jobs.contains(shard) || splits.containsKey(shard) || splits.containsValue(shard);
  }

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
  private boolean deleteLeft() {
    boolean areAllWithdrawn = true;
    for (int shard : host.held()) {
      ReplicaStatus status = runningOrNull(shard);
      if (status == null || isBusy(shard)) {
        continue;
      }
      Role role = status.role();
      if (role == Role.WITHDRAWN) {
        jobs.add(shard);
        host.delete(shard);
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
   * True if other nodes hold the shard, or it was merged into another one. Always false until this
   * process has registered, which proves that the data belongs to the cluster.
   */
  boolean isLeft(int shard) {
    ShardMetadata agreed = routed.shards().get(shard);
    return (agreed == null ? routed.isMerged(shard) : !agreed.involves(self.nodeId()))
        && routed.isRegistered(self);
  }
}
