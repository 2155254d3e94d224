package io.cairn.replication.simulator.world;

/** The things that a run counts, so that a test can require that enough has happened. */
public enum Event {
  CONFIRMED_WRITES,
  CONDITIONS_MET,
  CONDITIONS_NOT_MET,
  TRANSACTIONS_DONE,
  TRANSACTIONS_NOT_DONE,
  TRANSACTIONS_OVER_SHARDS,
  TRANSACTIONS_REFUSED,
  TRANSACTIONS_UNKNOWN,
  INCREMENTS,
  LOCKS_TAKEN,
  EXPIRIES,
  SCANS,
  LEASE_READS,
  READS_AFTER_THEIR_ROUND,
  SESSION_READS,
  /** Session reads with a limit on staleness. */
  FRESH_READS,
  /** Requests that were refused because of a limit. */
  OVERLOADS,
  LEADERSHIPS,
  CRASHES,
  STOPS,
  /** All nodes were stopped in turn, and only most of them were started. */
  OUTAGES,
  PAUSES,
  PARTITIONS,
  CLOCK_JUMPS,
  WIPES,
  /** Disks that were replaced by an old copy. */
  RESTORES,
  /** Old copies on which a node refused to run. */
  OLD_COPIES,
  /** Processes on a copied data directory, beside the original. */
  SECOND_PROCESSES,
  /** Second processes that took the place of a failed original. */
  TAKEOVERS,
  UNMOUNTS,
  MISSING_FOLDERS,
  REBUILDS,
  BIT_ROT,
  /** Damaged replicas that a copy has replaced. */
  REPAIRS,
  /** Damaged stores that made room for their copy. */
  STORES_DELETED,
  /** Repairs that reported lost writes. */
  FILES_SET_ASIDE,
  /** New shards that a node could not make, because their parent was damaged. */
  SPLITS_OF_DAMAGED_SHARDS,
  CUTS,
  /** Writes that were cut off and written again by another leader. */
  OFFERS_PLACED,
  /** Writes that were cut off and dropped, because their key had a newer change. */
  OFFERS_SUPERSEDED,
  /** Offers that a leader could not judge, because it had trimmed its log. */
  OFFERS_OUT_OF_REACH,
  /** Acknowledged writes that came back after a disk snapshot had lost them. */
  RETURNED_WRITES,
  FORCED_LEADERS,
  /** A node has made a new shard from a parent whose log does not end at the split. */
  MISSED_SPLITS,
  /** Leaders that were told before a planned move, so that they hold new writes. */
  ANNOUNCED_MOVES,
  /** Agreed changes of several shards at once. */
  SHARD_BATCHES,
  SPLITS,
  MERGES,
  MERGES_GIVEN_UP,
  KEYS_COPIED,
  /** Replicas that nodes deleted, because other nodes hold the shard. */
  MOVES,
  /** Nodes that restarted and heard, from old metadata, of a shard that they had deleted. */
  DELETED_SHARDS_REOPENED,
  FEED_MESSAGES,
  FEED_RESTARTS,
  FEEDS_TRIMMED,
  BACKUP_CUTS,
  BACKUP_CUTS_DROPPED,
  MOMENTS_SCANNED,
  /** Restores that took over from an earlier one. */
  LEASES_REVOKED,
  RESTORED_WRITES,
  /** Histories that took too long to check, or whose correct outcome cannot be determined. */
  UNDECIDED
}
