package io.cairn.replication.core.metadata;

/** The result of a change of the metadata. */
public sealed interface ChangeResult {

  /**
   * The change was accepted. Holds the resulting metadata, which is the same as before if there was
   * nothing to change.
   */
  record Applied(ClusterMetadata metadata) implements ChangeResult {}

  /**
   * Nothing was changed.
   *
   * @param sentence tells the operator what was wrong and what to do
   */
  record Refused(Refusal refusal, String sentence) implements ChangeResult {}

  /** Why a change was refused. */
  enum Refusal {
    UNKNOWN_NODE,
    UNKNOWN_SHARD,
    /** The change comes from a process or disk that was replaced, or names one. */
    STALE_INCARNATION,
    /** The shard's metadata has changed since the sender saw it. */
    STALE_VERSION,
    /** The sender no longer leads the shard in this epoch. */
    STALE_EPOCH,
    NOT_A_REPLICA,
    ALREADY_A_REPLICA,
    NOT_ALIVE,
    NOT_IN_SYNC,
    /** Another change of the shard's replicas is under way. */
    CHANGE_PENDING,
    NO_CHANGE_PENDING,
    /** Fewer in-sync replicas would remain than a STRONG write needs. */
    TOO_FEW_IN_SYNC,
    /** The change would force a leader, although another replica can lead without losing data. */
    NEEDLESS_DATA_LOSS,
    /** The node is running, or still holds a shard. */
    NODE_IN_USE,
    /** Another process is already running as this node. */
    NODE_RUNS,
    /** The node has data that this cluster has never known. */
    UNKNOWN_DATA,
    /** The process's release does not support the cluster's feature level. */
    OTHER_LEVEL,
    /** The feature level cannot rise yet. */
    UPGRADE_PENDING,
    INVALID
  }
}
