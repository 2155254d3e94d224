package io.cairn.replication.core.metadata;

import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Orders and persists the changes of the cluster metadata, by the rules of {@link
 * ClusterMetadata#apply}. This is the view from one node. Any thread may call any method, and only
 * {@link #close} blocks.
 */
public interface MetadataQuorum extends QuorumView, AutoCloseable {

  /**
   * Orders and persists a change. The future completes with the result. An {@link
   * ChangeResult.Applied} has the metadata right after this change, which may be newer than {@link
   * #current}.
   *
   * <p>It completes with a {@link MetadataUnavailableException} if no answer came within the time
   * limit. Then the change may have been applied, or may be applied later.
   */
  CompletableFuture<ChangeResult> propose(MetadataChange change);

  /**
   * Calls the listener at once with the current metadata, and later with newer versions, in order.
   * Versions may be skipped. One thread at a time calls it, and it must not block.
   */
  void listen(Consumer<ClusterMetadata> listener);

  /** Fails the proposals that still wait, and no longer calls listeners. */
  @Override
  void close();
}
