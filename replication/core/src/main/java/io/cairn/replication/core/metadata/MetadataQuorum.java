package io.cairn.replication.core.metadata;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Orders and persists the changes of the cluster metadata, by the rules of {@link
 * ClusterMetadata#apply}. This is the view from one node. Any thread may call any method, and only
 * {@link #close} blocks.
 */
public interface MetadataQuorum extends AutoCloseable {

  /**
   * Orders and persists a change. The future completes with the result. An {@link
   * ChangeResult.Applied} has the metadata right after this change, which may be newer than {@link
   * #current}.
   *
   * <p>It completes with a {@link MetadataUnavailableException} if no answer came within the time
   * limit. Then the change may have been applied, or may be applied later.
   */
  CompletableFuture<ChangeResult> propose(MetadataChange change);

  /** Returns the newest metadata that this node knows. */
  ClusterMetadata current();

  /**
   * Calls the listener at once with the current metadata, and later with newer versions, in order.
   * Versions may be skipped. One thread at a time calls it, and it must not block.
   */
  void listen(Consumer<ClusterMetadata> listener);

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
  void campaign();

  /**
   * Makes a member that {@linkplain StandAside stands aside} leave the controller's role to the
   * others, or ends that. It remains or becomes the controller only if no other member can.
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

  /** Fails the proposals that still wait, and no longer calls listeners. */
  @Override
  void close();
}
