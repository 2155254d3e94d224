package io.cairn.replication.core.replica;

/**
 * The evidence that a shard has continued without records of this replica, because its leader was
 * forced, or ran on an old copy of its disk. The replica may have the last copy of acknowledged
 * writes. So it keeps its log as it is and follows no leader, and its node treats it like a damaged
 * replica.
 */
public enum Divergence {
  /** The leader lacks records that this replica knows to be committed. */
  COMMITTED_RECORDS,
  /** The leader has other records in the same epoch, whose number was given out twice. */
  REUSED_EPOCH,
  /** The log has an epoch that the metadata has forgotten. */
  FORGOTTEN_EPOCH
}
