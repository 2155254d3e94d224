package io.cairn.replication.core.metadata;

import java.util.List;
import java.util.Set;

/** One node's view of the metadata quorum, with the calls by which it influences elections. */
public interface QuorumView {

  /** Returns the newest metadata that this node knows. */
  ClusterMetadata current();

  /**
   * True if this node believes that it leads the quorum. Another node may already have taken over.
   */
  boolean isController();

  /** Returns the node that leads the quorum as far as known, or {@link NodeMetadata#NONE}. */
  int controllerOrNone();

  /** Returns the node ids of the quorum's members as far as known. */
  List<Integer> memberIds();

  /**
   * Stands for election at once, without the usual wait for a silent controller. Call it if the
   * controller has certainly failed. Does nothing on a node that is no member or leads already. If
   * the controller still runs, the election costs time, but does no harm.
   */
  default void campaign() {}

  /**
   * Makes a member that {@linkplain StandAsidePolicy stands aside} leave the controller's role to
   * the others, or ends that. It remains or becomes the controller only if no other member can.
   * Repeating a call has no effect.
   */
  default void standAside(boolean aside) {}

  /** True while this node runs as a member, so that the other members should reach it. */
  default boolean isVoting() {
    return false;
  }

  /** Returns the members that have not answered this member on their metadata port for seconds. */
  default Set<Integer> unreachedMembers() {
    return Set.of();
  }
}
