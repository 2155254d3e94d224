package io.cairn.replication.core.quorum;

import java.util.Collection;

/**
 * The I/O that {@link MemberLifecycle} needs from its node. No method may call back before it
 * returns.
 *
 * <p>An effect on the disk returns false if the disk is full, and is then repeated. After any other
 * failure the host stops the node.
 */
public interface MemberHost {

  /** Warnings for the operator. */
  enum Notice {
    /** The detail lists the ids of the members that have not answered. */
    WAITS_FOR_FOUNDERS,
    WAITS_FOR_CONTROLLER,
    /** The detail is the address of the other process with this node id. */
    WAITS_FOR_RIVAL,
    STARTS_UNCHECKED,
    FORGOTTEN,
    REPLACED
  }

  /** Why the node must stop. */
  enum Stop {
    OLD_COPY,
    /** The detail is the address of the other process with this node id. */
    NODE_ID_TAKEN,
    SEAT_LOST
  }

  /** Asks a member about this disk. An answer goes to {@link MemberLifecycle#onAnswer}. */
  void ask(int nodeId);

  /**
   * Asks a member to remove this one. Only the controller agrees. The call must end in {@link
   * MemberLifecycle#onVacated} or {@link MemberLifecycle#onNotVacated}.
   */
  void vacateSeat(int nodeId, long round);

  /** Asks a member to add this one. Only {@link #hasSeat} shows the result. */
  void takeSeat(int nodeId);

  /** Writes the record and the cluster's random id durably. */
  boolean write(FoundingRecord record, String randomId);

  /** Stops Raft if it runs, and sets its files aside. */
  boolean discardRaft();

  /**
   * @param joins true if a member without files waits to be added, false if it founds the quorum
   */
  boolean startRaft(boolean joins);

  void stop(Stop reason, String detail);

  void report(Notice notice, String detail);

  void onTransition(MemberState from, MemberState to);

  /** True if this member's own copy of Raft's configuration names it. */
  boolean hasSeat();

  boolean knowsController();

  /** True if this disk remembers that the cluster has registered it. */
  boolean wasRegistered();

  /** Returns the random id of a new cluster, given the answers of all other founders. */
  String idOfFounders(Collection<MemberAnswer> answers);
}
