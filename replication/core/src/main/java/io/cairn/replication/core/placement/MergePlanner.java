package io.cairn.replication.core.placement;

import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.metadata.MergeChange.PlanMerge;
import io.cairn.replication.core.metadata.ShardKeys.MergePlan;
import io.cairn.replication.core.metadata.ShardMetadata;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The part of {@link Placement} that chooses a shard to be merged, and the neighbour for its keys.
 */
record MergePlanner(ClusterMetadata metadata, Placement.Facts facts) {
  /** To be merged, a shard must be at most {@link Placement.Disk#splitBytes} divided by this. */
  private static final int SMALL = 16;

  /** A merge must not fill a disk beyond this fraction of its size. */
  private static final double FULL = 0.95;

  /** Returns the changes that cancel the merge plans which can no longer succeed. */
  static List<PlanMerge> cancellations(ClusterMetadata metadata) {
    List<PlanMerge> changes = new ArrayList<>();
    for (ShardMetadata shard : metadata.shards().values()) {
      MergePlan plan = shard.keys().mergePlan();
      if (plan != null && !metadata.canMerge(shard, plan)) {
        changes.add(new PlanMerge(shard.shard(), null));
      }
    }
    return changes;
  }

  /**
   * Returns a plan to merge the first unused shard whose keys a neighbour can take, or null.
   *
   * @param obstacles receives an explanation if only out-of-sync replicas prevent a merge
   */
  @Nullable PlanMerge nextOrNull(List<String> obstacles) {
    PlanMerge next = firstOrNull(MergePlanner::isSettled);
    PlanMerge waiting = next == null ? firstOrNull(MergePlanner::hasItsPlace) : null;
    if (waiting != null) {
      obstacles.add(
          "Shard "
              + waiting.shard()
              + " is small and unused. It is merged when all its replicas, and those of its"
              + " neighbour, are in sync.");
    }
    return next;
  }

  private @Nullable PlanMerge firstOrNull(Predicate<ShardMetadata> isReady) {
    List<ShardMetadata> inOrder = metadata.shardsByKey();
    for (int i = 0; i < inOrder.size(); i++) {
      ShardMetadata shard = inOrder.get(i);
      if (facts.unused().contains(shard.shard()) && isReady.test(shard)) {
        ShardMetadata heir =
            inOrder.subList(Math.max(0, i - 1), Math.min(inOrder.size(), i + 2)).stream()
                .filter(
                    other -> !other.equals(shard) && isReady.test(other) && canTake(other, shard))
                .min(Comparator.comparingLong(other -> facts.usage(other).bytes()))
                .orElse(null);
        if (heir != null) {
          return new PlanMerge(
              shard.shard(), MergePlan.of(shard, heir, facts.usage(heir).committed()));
        }
      }
    }
    return null;
  }

  private static boolean isSettled(ShardMetadata shard) {
    return hasItsPlace(shard) && shard.isr().size() == shard.replicas().size();
  }

  private static boolean hasItsPlace(ShardMetadata shard) {
    return shard.hasLeader() && shard.pending() == null;
  }

  /**
   * True if the neighbour can take the shard's keys. No version of a key may fall, and no key may
   * have fewer copies than before.
   */
  private boolean canTake(ShardMetadata heir, ShardMetadata shard) {
    long bytes = facts.usage(shard).isEmpty() ? 0 : facts.usage(shard).bytes();
    return facts.usage(heir).committed() >= facts.usage(shard).committed()
        && heir.replicas().size() >= shard.replicas().size()
        && heir.replicas().stream().allMatch(nodeId -> fits(bytes, nodeId));
  }

  /**
   * True if a shard of this size is small compared with the node's split size, and fits on its
   * disk. If the merge causes the neighbour to be divided, both parts are far from small. So merges
   * and divisions do not alternate endlessly.
   */
  private boolean fits(long bytes, int nodeId) {
    Placement.Disk disk = facts.disks().get(nodeId);
    long setBytes = (long) metadata.settings().get(ClusterSetting.SPLIT_SIZE) << 20;
    return disk != null
        && !facts.full().contains(nodeId)
        && bytes <= disk.splitBytes(setBytes) / SMALL
        && disk.freeBytes() - 2 * bytes >= (1 - FULL) * disk.totalBytes(); // in log and store
  }
}
