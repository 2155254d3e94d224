package io.cairn.replication.core.metadata;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.record.Key;
import org.jspecify.annotations.Nullable;

/**
 * The key range of a shard, its origin, and any planned split or merge.
 *
 * @param start its first key. It has the keys from here to the start of the next shard.
 * @param splitAt the key at which a split is planned; null if none is planned
 * @param mergePlan the planned merge into a neighbour, or null. At most one of the two plans is
 *     set.
 * @param origin null if the shard was not split from another one
 * @param mergedEpoch the newest epoch in which it received the keys of a neighbour; 0 for none
 */
public record ShardKeys(
    Key start,
    @Nullable Key splitAt,
    @Nullable MergePlan mergePlan,
    @Nullable Origin origin,
    long mergedEpoch) {

  /** The keys of a cluster's only shard, which was never divided. */
  public static final ShardKeys ALL = from(Key.EMPTY);

  /**
   * The place in the log where a new shard begins. Up to there, its log and that of the shard from
   * which it was divided are the same.
   *
   * @param shard the shard from which it was divided
   * @param epoch the epoch of the last record that both have
   * @param endOffset everything below it is in both logs, and committed
   * @param crc the CRC of that last record
   */
  public record Origin(int shard, long epoch, long endOffset, int crc) {

    /** True if this log of the original shard ends exactly at this origin and is all on disk. */
    public boolean isEndOf(ReplicaLog log) {
      return log.durableEndOffset() == endOffset
          && log.endOffset() == endOffset
          && log.lastRecordCrc() == crc;
    }

    /**
     * False if a log of the new shard lacks records from before the split, and has none after it.
     */
    public boolean isReachedBy(long logEpoch, long logEndOffset) {
      return logEpoch > epoch || (logEpoch == epoch && logEndOffset >= endOffset);
    }
  }

  /**
   * A plan to merge this shard into a neighbour, because the shard is small and unused. The plan
   * holds for one epoch of each shard.
   *
   * @param epoch the epoch of this shard
   * @param into the neighbour
   * @param intoEpoch the epoch of the neighbour in which it gets a copy of the keys
   * @param endOffset the neighbour's log was committed up to here when this was planned
   */
  public record MergePlan(long epoch, int into, long intoEpoch, long endOffset) {

    /** Returns a plan for the present epochs of both shards. */
    public static MergePlan of(ShardMetadata shard, ShardMetadata into, long endOffset) {
      return new MergePlan(shard.epoch(), into.shard(), into.epoch(), endOffset);
    }
  }

  public ShardKeys {
    Invariant.check(splitAt == null || mergePlan == null, "a shard has one plan");
  }

  /** Returns the keys of a new shard. */
  public static ShardKeys from(Key start) {
    return new ShardKeys(start, null, null, null, 0);
  }

  /** Returns the {@link Origin}. Throws unless this shard was split from another one. */
  public Origin originOrThrow() {
    return Invariant.checkPresent(origin, "the shard was divided from another one");
  }

  /** Returns a copy with a planned split, which replaces any earlier plan. */
  ShardKeys withSplitAt(@Nullable Key key) {
    return new ShardKeys(start, key, null, origin, mergedEpoch);
  }

  /** Returns a copy with a planned merge, which replaces any earlier plan. */
  ShardKeys withMergePlan(@Nullable MergePlan plan) {
    return new ShardKeys(start, null, plan, origin, mergedEpoch);
  }

  /** Returns a copy whose range includes the keys of a neighbour that was merged in this epoch. */
  ShardKeys withMerged(Key newStart, long epoch) {
    return new ShardKeys(newStart, splitAt, mergePlan, origin, epoch);
  }
}
