package io.cairn.client;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.api.Printable;
import io.cairn.client.internal.Failures;
import io.cairn.v1.WriteOutcome;
import io.grpc.Status;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A call that failed for good, after the client had repeated it as long as that was safe and the
 * deadline allowed it. The message is for people, {@link #reason} is for programs.
 *
 * <p>The subclasses tell the caller what to do:
 *
 * <ul>
 *   <li>{@link InvalidRequestException}: change the call.
 *   <li>{@link UnavailableException}: nothing was done; the same call may succeed later.
 *   <li>{@link OutcomeUnknownException}: a write that may have been applied.
 *   <li>{@link BelowLevelException}: a write that was applied, but on too few replicas.
 *   <li>{@link PutAllException}: a {@code putAll} that has not written all its entries.
 * </ul>
 *
 * <p>Other failures, such as a full disk, are a plain {@code CairnException}.
 */
public class CairnException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final Failure reason;
  private final WriteOutcome writeOutcome;
  private final Duration retryAfter;
  private final transient Map<String, String> details;

  CairnException(FailureStatus status, @Nullable Throwable cause) {
    super(Printable.lines(status.message()), cause);
    this.reason = status.failure();
    this.writeOutcome = status.writeOutcome();
    this.retryAfter = status.retryDelay();
    this.details = status.metadata();
  }

  /** Makes the exception of the subclass that fits the failure. */
  static CairnException of(FailureStatus status, @Nullable Throwable cause) {
    if (status.writeOutcome() == WriteOutcome.WRITE_OUTCOME_UNKNOWN) {
      return new OutcomeUnknownException(status, cause);
    }
    if (status.writeOutcome() == WriteOutcome.WRITE_OUTCOME_APPLIED_BELOW_LEVEL) {
      return new BelowLevelException(status, cause);
    }
    if (isRetryable(status.failure(), status.writeOutcome())) {
      return new UnavailableException(status, cause);
    }
    boolean isInvalid =
        status.failure().code() == Status.Code.INVALID_ARGUMENT
            || status.failure() == Failure.ANSWER_TOO_LARGE;
    return isInvalid
        ? new InvalidRequestException(status, cause)
        : new CairnException(status, cause);
  }

  /** Makes the exception for a failure that the client has found by itself. */
  static CairnException of(Failure reason, String message) {
    return of(FailureStatus.ofRead(reason, message), null);
  }

  static CairnException closedMeanwhile() {
    return of(Failures.closedMeanwhile(), null);
  }

  /** Returns this failure with an unknown outcome, for a write that only some shards applied. */
  CairnException asUnknown() {
    return of(
        new FailureStatus(
            reason,
            getMessage() + " Some shards are done, others are not.",
            WriteOutcome.WRITE_OUTCOME_UNKNOWN,
            retryAfter,
            details()),
        getCause());
  }

  FailureStatus status() {
    return new FailureStatus(
        reason, String.valueOf(getMessage()), writeOutcome, retryAfter, details());
  }

  /** The reason of the failure. {@code docs/reference/errors.md} explains each. */
  public Failure reason() {
    return reason;
  }

  /**
   * True if the same call is safe to make again and may succeed later. False for a write that may
   * have been applied, because a new call would be a new write.
   */
  public boolean isRetryable() {
    return isRetryable(reason, writeOutcome);
  }

  private static boolean isRetryable(Failure reason, WriteOutcome outcome) {
    return reason.isRetryable()
        && (outcome == WriteOutcome.WRITE_OUTCOME_UNSPECIFIED
            || outcome == WriteOutcome.WRITE_OUTCOME_NOT_APPLIED);
  }

  /** True for a write that may have been applied, or may still be. */
  public boolean outcomeUnknown() {
    return writeOutcome == WriteOutcome.WRITE_OUTCOME_UNKNOWN;
  }

  /** The time to wait before another call; zero if there is no reason to wait. */
  public Duration retryAfter() {
    return retryAfter;
  }

  /**
   * Details of the failure as name-value pairs, such as the limit that was exceeded; may be empty.
   */
  public Map<String, String> details() {
    return details == null ? Map.of() : details;
  }
}
