package io.cairn.replication.core.metadata;

import static io.cairn.replication.core.metadata.ClusterMetadata.refused;

import io.cairn.replication.core.metadata.ChangeResult.Applied;
import io.cairn.replication.core.metadata.ChangeResult.Refusal;
import io.cairn.replication.core.record.Key;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A step of the split of a shard. First the split is {@linkplain PlanSplit planned}. Then the
 * shard's leader pauses writes until the log is fully committed, and {@linkplain Split divides} the
 * shard. docs/internals/cluster-protocol.md has the rules.
 */
public sealed interface SplitChange extends ShardChange {

  /** The maximum number of shards in a cluster. */
  int MAX_SHARDS = 4_096;

  /** Ends the refusal of a key that is the shard's first one, or belongs to another shard. */
  String NOT_INSIDE = "that key is not inside of it";

  /**
   * Asks the leader of a shard to divide it, now or as soon as it can.
   *
   * @param at the first key of the new shard; null to take back an earlier plan
   */
  record PlanSplit(int shard, @Nullable Key at) implements SplitChange {

    @Override
    public ChangeResult applyTo(ClusterMetadata before, ShardMetadata old) {
      if (at != null && !isInside(before, old, at)) {
        return refused(
            Refusal.INVALID, "shard " + shard + " cannot be divided at " + at + ": " + NOT_INSIDE);
      }
      if (at != null && before.shards().size() >= MAX_SHARDS) {
        return refused(
            Refusal.INVALID,
            "this cluster has " + MAX_SHARDS + " shards, the most that it can have");
      }
      return new Applied(before.withPlans(old, old.keys().withSplitAt(at)));
    }
  }

  /** True if both parts would have keys. */
  private static boolean isInside(ClusterMetadata metadata, ShardMetadata shard, Key key) {
    Key end = metadata.endOf(shard);
    return shard.start().compareTo(key) < 0 && (end.length() == 0 || key.compareTo(end) < 0);
  }

  /**
   * Splits a shard as its leader has planned. Both parts continue in the next epoch, with the same
   * replicas and the same leader. This is a compare-and-set on epoch and version.
   *
   * @param leader the node that leads the shard
   * @param expectedVersion the version of the shard's metadata that the leader knew
   * @param lastEpoch the epoch of the last record of its log
   * @param endOffset the end of its log. All of it is committed, and the leader accepts nothing
   *     more in this epoch.
   * @param lastCrc the CRC of the last record
   */
  record Split(
      int shard,
      int leader,
      long epoch,
      long expectedVersion,
      long lastEpoch,
      long endOffset,
      int lastCrc)
      implements SplitChange {

    @Override
    public ChangeResult applyTo(ClusterMetadata before, ShardMetadata old) {
      ChangeResult stale = old.staleOrNull(leader, epoch, expectedVersion);
      if (stale != null) {
        return stale;
      }
      Key at = old.keys().splitAt();
      if (at == null || old.pending() != null) {
        return refused(Refusal.INVALID, "shard " + shard + " is not to be divided now");
      }
      int number = before.nextNumber();
      ShardMetadata divided = old.withKeys(old.keys().withSplitAt(null)).withLeader(leader);
      ShardMetadata other =
          new ShardMetadata(
              number,
              new ShardKeys(
                  at, null, null, new ShardKeys.Origin(shard, lastEpoch, endOffset, lastCrc), 0),
              old.replicas(),
              null,
              leader,
              divided.epoch(),
              List.copyOf(old.isr()),
              old.forcedEpoch(),
              old.blindEpoch(),
              old.checkedAtVersion(),
              1);
      return new Applied(before.withShard(divided.atVersion(old.version() + 1)).withShard(other));
    }
  }
}
