package io.cairn.replication.core.metadata;

import java.util.Set;

/**
 * Decides whether a process may register as its node, or must end because its data directory is an
 * old copy or another process has taken its place.
 *
 * <p>A data directory records the incarnations of all its starts, and the cluster knows the node's
 * newest incarnation. If the directory contains that incarnation, it has everything that the node
 * ever acknowledged. If not, the directory was reverted to an older state, or it is a copy and the
 * original has run since. Then it lacks some of what was acknowledged.
 */
public final class Registration {

  /** The state of this process's registration, which determines what it must do next. */
  public enum Standing {
    /** Propose {@link NodeChange.Register}. */
    MAY_REGISTER,
    REGISTERED,
    /** The process must exit: a newer process has registered. */
    REPLACED,
    /** The process must exit: the node has run on a newer copy of this data directory. */
    OLD_COPY,
    /**
     * The process must exit: another process runs as this node, or the cluster refuses this
     * process.
     */
    REFUSED
  }

  private final ProcessId self;
  private final Set<Long> earlierStarts;
  private final int maxTimesTaken;
  private boolean wasRegistered;

  /** How often the cluster has answered that another process runs as this node. */
  private int timesTaken;

  /**
   * @param earlierStarts the incarnations of all earlier processes on this data directory
   * @param maxTimesTaken how often to try again while another process runs as this node. It may
   *     have ended, and the cluster may not have noticed yet.
   */
  public Registration(ProcessId self, Set<Long> earlierStarts, int maxTimesTaken) {
    this.self = self;
    this.earlierStarts = Set.copyOf(earlierStarts);
    this.maxTimesTaken = maxTimesTaken;
  }

  /**
   * @param metadata at least as new as the metadata of the previous call
   */
  public Standing onMetadata(ClusterMetadata metadata) {
    NodeMetadata known = metadata.nodes().get(self.nodeId());
    if (known == null) {
      return Standing.MAY_REGISTER;
    }
    if (known.process().equals(self)) {
      wasRegistered = true;
      return Standing.REGISTERED;
    }
    if (wasRegistered) {
      return Standing.REPLACED;
    }
    return isOlderThan(known) ? Standing.OLD_COPY : Standing.MAY_REGISTER;
  }

  /** Decides what to do after the cluster has refused {@link NodeChange.Register}. */
  public Standing onRefused(ChangeResult.Refusal refusal) {
    return switch (refusal) {
      case STALE_VERSION -> Standing.MAY_REGISTER; // with newer metadata
      case NODE_RUNS -> timesTaken++ < maxTimesTaken ? Standing.MAY_REGISTER : Standing.REFUSED;
      default -> Standing.REFUSED;
    };
  }

  private boolean isOlderThan(NodeMetadata known) {
    return known.storeId().equals(self.storeId()) && !earlierStarts.contains(known.incarnation());
  }
}
