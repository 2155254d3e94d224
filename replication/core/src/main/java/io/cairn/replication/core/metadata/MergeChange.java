package io.cairn.replication.core.metadata;

import static io.cairn.replication.core.metadata.ClusterMetadata.refused;

import io.cairn.replication.core.metadata.ChangeResult.Applied;
import io.cairn.replication.core.metadata.ChangeResult.Refusal;
import io.cairn.replication.core.metadata.ShardKeys.MergePlan;
import org.jspecify.annotations.Nullable;

/**
 * A step of the merge of a small shard into a neighbour. First the controller {@linkplain PlanMerge
 * plans} it. The leader of the small shard copies its keys to the neighbour. Then it stops
 * answering, and {@linkplain Merge ends} the shard. docs/internals/cluster-protocol.md has the
 * rules.
 */
public sealed interface MergeChange extends ShardChange {

  /**
   * Asks the leader of a shard to copy its keys to a neighbour, and then to propose {@link Merge}.
   *
   * @param plan null to cancel an earlier plan
   */
  record PlanMerge(int shard, @Nullable MergePlan plan) implements MergeChange {

    @Override
    public ChangeResult applyTo(ClusterMetadata before, ShardMetadata old) {
      if (plan == null) {
        return new Applied(old.keys().mergePlan() == null ? before : takenBack(before, old));
      }
      if (old.keys().splitAt() != null || old.keys().mergePlan() != null) {
        return refused(
            Refusal.CHANGE_PENDING, "shard " + shard + " is about to be divided or merged");
      }
      if (!before.areNeighbours(shard, plan.into())) {
        return refused(
            Refusal.INVALID,
            "shard " + plan.into() + " has no keys next to those of shard " + shard);
      }
      if (!before.canMerge(old, plan)) {
        return refused(
            Refusal.STALE_EPOCH,
            "the leaders or replicas of shards " + shard + " and " + plan.into() + " have changed");
      }
      return new Applied(before.withPlans(old, old.keys().withMergePlan(plan)));
    }
  }

  private static ClusterMetadata takenBack(ClusterMetadata before, ShardMetadata shard) {
    return before.withPlans(shard, shard.keys().withMergePlan(null));
  }

  /**
   * Completes a planned merge by removing the shard. The neighbour owns the shard's keys from the
   * neighbour's next epoch on. This is a compare-and-set on epoch and version.
   *
   * <p>The versions of a key are offsets, and must not fall. So the plan is cancelled instead if
   * this shard's log is now longer than the neighbour's was at planning time. The plan is also
   * cancelled if the neighbour is in another epoch, and so has dropped the copy.
   *
   * @param leader the node that leads the shard
   * @param expectedVersion the version of the shard's metadata that the leader knew
   * @param lastEpoch the epoch of the last record of its log
   * @param endOffset the end of its log. All of it is committed, the neighbour has committed a copy
   *     of the keys, and the leader accepts and answers nothing more in this epoch.
   */
  record Merge(
      int shard, int leader, long epoch, long expectedVersion, long lastEpoch, long endOffset)
      implements MergeChange {

    @Override
    public ChangeResult applyTo(ClusterMetadata before) {
      return before.isMerged(shard) ? new Applied(before) : MergeChange.super.applyTo(before);
    }

    @Override
    public ChangeResult applyTo(ClusterMetadata before, ShardMetadata old) {
      ChangeResult stale = old.staleOrNull(leader, epoch, expectedVersion);
      if (stale != null) {
        return stale;
      }
      MergePlan plan = old.keys().mergePlan();
      if (plan == null || old.pending() != null) {
        return refused(Refusal.INVALID, "shard " + shard + " is not to be merged now");
      }
      return new Applied(
          endOffset > plan.endOffset() || !before.canMerge(old, plan)
              ? takenBack(before, old)
              : before.withMerged(old, plan.into(), lastEpoch, endOffset));
    }
  }
}
