package io.cairn.replication.core.quorum;

import java.util.Collection;

/**
 * The I/O that {@link MemberLifecycle} needs from its node. No method may call back into the
 * lifecycle before it returns.
 *
 * <p>The node is a <i>member</i> of the Raft quorum that keeps the cluster metadata, and the
 * <i>controller</i> is the Raft leader. A member's <i>seat</i> is its entry in Raft's
 * configuration. The <i>founders</i> are the members that start a new cluster together. A member
 * whose disk may have forgotten a vote has its seat <i>vacated</i>, and then joins as a new member.
 *
 * <p>An effect on the disk returns false if the disk is full, and is then repeated. After any other
 * failure the host stops the node.
 */
public interface MemberHost {

  /** Warnings for the operator. */
  enum Notice {
    /**
     * A new cluster cannot be founded yet. The detail lists the ids of the members that have not
     * answered.
     */
    WAITS_FOR_FOUNDERS,

    /**
     * This disk is empty and the cluster is not new, but no controller has vacated the seat yet.
     */
    WAITS_FOR_CONTROLLER,
    /** Another process runs with this node id and another disk. The detail is its address. */
    WAITS_FOR_RIVAL,

    /**
     * Too few members have answered to rule out that this disk is an old copy. Raft starts anyway.
     */
    STARTS_UNCHECKED,

    /** An operator has told the cluster to forget this node, so it joins again. */
    FORGOTTEN,

    /** This node has run on another disk since it last used this one, so it joins again. */
    REPLACED
  }

  /** Why the node must stop. */
  enum Stop {
    /** Another member knows of a start on this disk that the disk itself does not remember. */
    OLD_COPY,
    /** Another process with this node id has kept running. The detail is its address. */
    NODE_ID_TAKEN,

    /** The member was removed from the quorum, and was not allowed to join again in time. */
    SEAT_LOST
  }

  /** Asks a member about this disk. An answer goes to {@link MemberLifecycle#onAnswer}. */
  void ask(int nodeId);

  /**
   * Asks a member to remove this one. Only the controller agrees. The call must end in {@link
   * MemberLifecycle#onVacated} or {@link MemberLifecycle#onNotVacated}.
   *
   * @param round identifies the request; the host passes it back with the result
   */
  void vacateSeat(int nodeId, long round);

  /** Asks a member to add this one. Only {@link #hasSeat} shows the result. */
  void takeSeat(int nodeId);

  /**
   * Durably writes how this disk became part of the quorum, and the random id that tells this
   * cluster from others of the same name.
   */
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

  /** True if this disk remembers that the cluster metadata has named it as its node's disk. */
  boolean wasRegistered();

  /** Returns the random id of a new cluster, given the answers of all other founders. */
  String idOfFounders(Collection<MemberAnswer> answers);
}
