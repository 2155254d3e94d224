package io.cairn.replication.core.metadata;

import io.cairn.replication.core.metadata.MergeChange.PlanMerge;
import io.cairn.replication.core.metadata.ShardKeys.MergePlan;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The part of {@link Placement} that chooses a shard to be merged, and the neighbour for its keys.
 */
final class Merges {
  /** A shard is small up to this fraction of the split size. */
  private static final int SMALL = 16;

  /** A merge fills no disk further. */
  private static final double FULL = 0.95;

  private final ClusterMetadata metadata;
  private final Placement.Facts facts;

  Merges(ClusterMetadata metadata, Placement.Facts facts) {
    this.metadata = metadata;
    this.facts = facts;
  }

  /** Returns the changes that take back the plans which can no longer succeed. */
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

  /** Returns the plan for the first unused shard that a neighbour can take, or null. */
  @Nullable PlanMerge nextOrNull() {
    List<ShardMetadata> inOrder = metadata.shardsByKey();
    for (int i = 0; i < inOrder.size(); i++) {
      ShardMetadata shard = inOrder.get(i);
      if (facts.unused().contains(shard.shard()) && isSettled(shard)) {
        ShardMetadata heir =
            inOrder.subList(Math.max(0, i - 1), Math.min(inOrder.size(), i + 2)).stream()
                .filter(other -> !other.equals(shard) && canTake(other, shard))
                .min(Comparator.comparing(other -> usage(other).bytes()))
                .orElse(null);
        if (heir != null) {
          return new PlanMerge(shard.shard(), MergePlan.of(shard, heir, usage(heir).committed()));
        }
      }
    }
    return null;
  }

  private static boolean isSettled(ShardMetadata shard) {
    return shard.hasLeader()
        && shard.pending() == null
        && shard.isr().size() == shard.replicas().size();
  }

  /** No version of a key may fall, and no key may have fewer copies than before. */
  private boolean canTake(ShardMetadata heir, ShardMetadata shard) {
    long bytes = usage(shard).isEmpty() ? 0 : usage(shard).bytes();
    return isSettled(heir)
        && usage(heir).committed() >= usage(shard).committed()
        && heir.replicas().size() >= shard.replicas().size()
        && heir.replicas().stream().allMatch(nodeId -> fits(bytes, nodeId));
  }

  /**
   * True if a shard of this size is small for the node. If the neighbour is divided because of it,
   * both parts are far from small. So merges and divisions do not chase each other.
   */
  private boolean fits(long bytes, int nodeId) {
    Placement.Disk disk = facts.disks().get(nodeId);
    long setBytes = (long) metadata.settings().get(ClusterSetting.SPLIT_SIZE) << 20;
    return disk != null
        && !facts.full().contains(nodeId)
        && bytes <= disk.splitBytes(setBytes) / SMALL
        && disk.freeBytes() - 2 * bytes >= (1 - FULL) * disk.totalBytes(); // in log and store
  }

  private Placement.ShardUsage usage(ShardMetadata shard) {
    return facts.shards().getOrDefault(shard.shard(), Placement.ShardUsage.UNKNOWN);
  }
}
