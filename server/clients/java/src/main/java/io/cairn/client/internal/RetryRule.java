package io.cairn.client.internal;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;

/** Decides whether a request may be sent again after a failure. */
public enum RetryRule {

  /**
   * For requests about the cluster. Any node can answer, and the client needs no shard map to ask.
   */
  ANY_NODE,

  /** For reads of keys, and other requests that do no harm if they are repeated. */
  READ,

  /**
   * For writes that carry a write id, by which the node recognises a write that it has already
   * applied.
   */
  WRITE_WITH_ID,

  /** A write without an id. Sent again only if certainly nothing was done. */
  WRITE_ONCE;

  boolean isWrite() {
    return this == WRITE_WITH_ID || this == WRITE_ONCE;
  }

  /**
   * True if another attempt is safe and may help.
   *
   * @param maybeApplied true if an earlier attempt may have been applied, or may still be
   * @param allAsked true if there were as many attempts as there are nodes
   */
  boolean allows(FailureStatus status, boolean maybeApplied, boolean allAsked) {
    Failure failure = status.failure();
    boolean retryable = failure.isRetryable() || failure == Failure.OTHER_CLUSTER;
    return switch (this) {
      case ANY_NODE -> failure == Failure.OTHER_CLUSTER ? !allAsked : retryable;
      case READ -> retryable;
      case WRITE_WITH_ID -> retryable || (failure == Failure.SEEN_OFFSET_TOO_OLD && !maybeApplied);
      case WRITE_ONCE -> retryable && !maybeApplied;
    };
  }
}
