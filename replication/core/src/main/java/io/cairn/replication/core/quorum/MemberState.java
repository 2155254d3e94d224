package io.cairn.replication.core.quorum;

/**
 * The states of {@link MemberLifecycle}. A <i>seat</i> is a member's place in Raft's configuration.
 */
public enum MemberState {
  /** The disk is empty. The member asks the others whether the cluster is new. */
  DISCOVERING,
  /** The disk was part of the quorum. The member asks the others whether it is an old copy. */
  CHECKING,
  /** The disk must not vote again. The member asks the controller to take its seat away. */
  VACATING,
  /**
   * The member writes its founding record, and then starts Raft or, if Raft has run before, vacates
   * once more. It stays here while the disk is full.
   */
  RECORDING,
  /** Raft runs, and the member asks the controller for a seat. */
  JOINING,
  /** Raft runs, and the member has a seat as far as it knows. */
  SEATED,
  /** Raft has ended, because the member lost its seat. The member asks whether it may return. */
  REMOVED,
  /** The node must stop. */
  STOPPED;

  boolean leadsTo(MemberState next) {
    return next == STOPPED
        || switch (this) {
          case DISCOVERING, VACATING -> next == RECORDING;
          case CHECKING -> next == JOINING || next == SEATED || next == VACATING;
          case RECORDING -> next == JOINING || next == SEATED || next == VACATING;
          case JOINING -> next == SEATED || next == VACATING || next == REMOVED;
          case SEATED -> next == VACATING || next == REMOVED;
          case REMOVED -> next == VACATING || next == RECORDING;
          case STOPPED -> false;
        };
  }
}
