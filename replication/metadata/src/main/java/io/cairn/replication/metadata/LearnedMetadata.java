package io.cairn.replication.metadata;

import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.MetadataQuorum;
import io.cairn.replication.core.metadata.MetadataUnavailableException;
import io.cairn.replication.core.metadata.NodeMetadata;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The metadata of a node that is not a member of the quorum. Members send the metadata to this node
 * and propose changes on its behalf. This node is never the controller.
 */
public final class LearnedMetadata implements MetadataQuorum {
  private final Function<MetadataChange, CompletableFuture<ChangeResult>> forward;
  private final MetadataPublisher publisher = new MetadataPublisher(ClusterMetadata.empty());
  private final PendingProposals pending = new PendingProposals();
  private volatile int controller = NodeMetadata.NONE;
  private volatile List<Integer> memberIds = List.of();

  /**
   * @param forward asks a member to propose a change; must enforce its own timeout
   */
  public LearnedMetadata(Function<MetadataChange, CompletableFuture<ChangeResult>> forward) {
    this.forward = forward;
  }

  /** Accepts the metadata that a member has sent. Ignores older versions than the current one. */
  public void learn(ClusterMetadata metadata) {
    publisher.announce(metadata);
  }

  /**
   * Accepts a member's view of the quorum: the leader or {@link NodeMetadata#NONE}, and all
   * members.
   */
  public void learnQuorum(int leader, List<Integer> members) {
    controller = leader;
    memberIds = List.copyOf(members);
  }

  @Override
  @SuppressWarnings("FutureReturnValueIgnored") // its callback handles both endings
  public CompletableFuture<ChangeResult> propose(MetadataChange change) {
    CompletableFuture<ChangeResult> result = pending.begin();
    if (!result.isDone()) {
      forward
          .apply(change)
          .whenComplete((outcome, failure) -> {
            if (failure == null) {
              onOutcome(outcome);
              result.complete(outcome);
            } else {
              result.completeExceptionally(unavailable(failure));
            }
          });
    }
    return result;
  }

  private void onOutcome(ChangeResult outcome) {
    if (outcome instanceof ChangeResult.Applied applied) {
      publisher.announce(applied.metadata());
    }
  }

  private static MetadataUnavailableException unavailable(Throwable failure) {
    Throwable cause =
        failure instanceof CompletionException && failure.getCause() != null
            ? failure.getCause()
            : failure;
    return cause instanceof MetadataUnavailableException known
        ? known
        : new MetadataUnavailableException(
            "no member of the metadata quorum answered; the change may have been applied", cause);
  }

  @Override
  public ClusterMetadata current() {
    return publisher.current();
  }

  @Override
  public void listen(Consumer<ClusterMetadata> listener) {
    publisher.listen(listener);
  }

  @Override
  public boolean isController() {
    return false;
  }

  @Override
  public int controllerOrNone() {
    return controller;
  }

  @Override
  public List<Integer> memberIds() {
    return memberIds;
  }

  @Override
  public void close() {
    pending.close();
    publisher.close();
  }
}
