package io.cairn.api;

import static io.cairn.v1.WriteOutcome.WRITE_OUTCOME_APPLIED_BELOW_LEVEL;
import static io.cairn.v1.WriteOutcome.WRITE_OUTCOME_NOT_APPLIED;
import static io.cairn.v1.WriteOutcome.WRITE_OUTCOME_UNKNOWN;

import io.cairn.v1.ErrorReason;
import io.cairn.v1.WriteOutcome;
import io.grpc.Status;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The table of request failures: gRPC code, outcome of a write, and whether and when to send the
 * same request again. The node builds its answers from it ({@link FailureStatus}), the client reads
 * them with it, and a test compares it with {@code docs/reference/errors.md}.
 *
 * <p>The rows before {@link #DEADLINE_EXCEEDED} are sent as an {@link ErrorReason}. The others
 * never are: gRPC or the client itself reports them.
 */
public enum Failure {
  KEY_EMPTY(Status.Code.INVALID_ARGUMENT, WRITE_OUTCOME_NOT_APPLIED),
  KEY_TOO_LARGE(Status.Code.INVALID_ARGUMENT, WRITE_OUTCOME_NOT_APPLIED),
  VALUE_TOO_LARGE(Status.Code.INVALID_ARGUMENT, WRITE_OUTCOME_NOT_APPLIED),
  TOO_MANY_KEYS(Status.Code.INVALID_ARGUMENT, WRITE_OUTCOME_NOT_APPLIED),
  INVALID_RANGE(Status.Code.INVALID_ARGUMENT, WRITE_OUTCOME_NOT_APPLIED),
  INVALID_WRITE_ID(Status.Code.INVALID_ARGUMENT, WRITE_OUTCOME_NOT_APPLIED),
  INVALID_CONSISTENCY(Status.Code.INVALID_ARGUMENT, WRITE_OUTCOME_NOT_APPLIED),
  /** The values make the answer too large: ask for fewer keys, or scan. */
  ANSWER_TOO_LARGE(Status.Code.FAILED_PRECONDITION, WRITE_OUTCOME_NOT_APPLIED),
  /** A queue or the budget of bytes in flight is full. */
  OVERLOADED(Status.Code.RESOURCE_EXHAUSTED, WRITE_OUTCOME_NOT_APPLIED, Duration.ofMillis(20)),
  /** Not retryable, because disk space is rarely freed within the time of a retry. */
  DISK_FULL(Status.Code.RESOURCE_EXHAUSTED, WRITE_OUTCOME_NOT_APPLIED),
  /** The shard is recovering its log or opening its epoch. */
  NOT_SERVING(Status.Code.UNAVAILABLE, WRITE_OUTCOME_NOT_APPLIED, Duration.ofMillis(100)),
  SHUTTING_DOWN(Status.Code.UNAVAILABLE, WRITE_OUTCOME_NOT_APPLIED, Duration.ofMillis(500)),
  NOT_LEADER(Status.Code.UNAVAILABLE, WRITE_OUTCOME_NOT_APPLIED, Duration.ofMillis(50)),
  /** The same request would fail again: it needs a newer {@code seen_offset}. */
  SEEN_OFFSET_TOO_OLD(Status.Code.ABORTED, WRITE_OUTCOME_NOT_APPLIED),
  /**
   * The retry came too late to be recognised as one. Read the key, then decide whether to send a
   * new write.
   */
  OUTSIDE_RETRY_WINDOW(Status.Code.ABORTED, WRITE_OUTCOME_UNKNOWN),
  /** The node accepted the write, but stopped before it could confirm it. */
  STOPPED(Status.Code.UNAVAILABLE, WRITE_OUTCOME_UNKNOWN, Duration.ofMillis(100)),
  DATA_CORRUPT(Status.Code.DATA_LOSS, WRITE_OUTCOME_UNKNOWN),
  /** The storage engine has fallen behind. */
  STORE_BUSY(Status.Code.RESOURCE_EXHAUSTED, WRITE_OUTCOME_NOT_APPLIED, Duration.ofMillis(100)),
  INTERNAL(Status.Code.INTERNAL, WRITE_OUTCOME_UNKNOWN),
  /** STRONG writes need more in-sync replicas than there are. EVENTUAL writes continue. */
  NOT_ENOUGH_REPLICAS(Status.Code.UNAVAILABLE, WRITE_OUTCOME_NOT_APPLIED, Duration.ofMillis(100)),
  /** The write is applied, but the requested consistency level was not reached. */
  BELOW_LEVEL(Status.Code.ABORTED, WRITE_OUTCOME_APPLIED_BELOW_LEVEL),
  /** The node accepted the write, but another node leads the shard now. */
  LEADERSHIP_LOST(Status.Code.UNAVAILABLE, WRITE_OUTCOME_UNKNOWN, Duration.ofMillis(20)),
  /** The metadata quorum did not answer. Only changes of the cluster need it. */
  METADATA_UNAVAILABLE(Status.Code.UNAVAILABLE, WRITE_OUTCOME_UNKNOWN, Duration.ofMillis(200)),
  /** The message names the rule that forbids the change, and what to do. */
  CHANGE_REFUSED(Status.Code.FAILED_PRECONDITION, WRITE_OUTCOME_NOT_APPLIED),
  /**
   * An operation of a pipelined stream whose request is missing, or of a kind unknown to the node.
   * Also any request whose bytes are no protobuf message.
   */
  INVALID_OPERATION(Status.Code.INVALID_ARGUMENT, WRITE_OUTCOME_NOT_APPLIED),
  /** The value to increment is not a whole number, or the result does not fit in 64 bits. */
  NOT_A_NUMBER(Status.Code.FAILED_PRECONDITION, WRITE_OUTCOME_NOT_APPLIED),
  /** A condition of a kind that the node does not know. */
  INVALID_CONDITION(Status.Code.INVALID_ARGUMENT, WRITE_OUTCOME_NOT_APPLIED),
  /** A time to live beyond 10 years. */
  INVALID_TTL(Status.Code.INVALID_ARGUMENT, WRITE_OUTCOME_NOT_APPLIED),
  /** The node no longer has the changes after a cursor. Another node may still have them. */
  FEED_TRIMMED(Status.Code.OUT_OF_RANGE, WRITE_OUTCOME_NOT_APPLIED),
  /** A change feed has delivered changes that the cluster has since discarded. */
  FEED_DIVERGED(Status.Code.OUT_OF_RANGE, WRITE_OUTCOME_NOT_APPLIED),
  INVALID_CURSOR(Status.Code.INVALID_ARGUMENT, WRITE_OUTCOME_NOT_APPLIED),
  /** A transaction that can never succeed in this form. The message says why. */
  INVALID_TRANSACTION(Status.Code.INVALID_ARGUMENT, WRITE_OUTCOME_NOT_APPLIED),
  /** A transaction over several shards has locked a key, and is not decided yet. */
  TRANSACTION_PENDING(Status.Code.UNAVAILABLE, WRITE_OUTCOME_NOT_APPLIED, Duration.ofMillis(5)),
  /** A snapshot read cannot continue. Only a new scan from the beginning helps. */
  MOMENT_LOST(Status.Code.ABORTED, WRITE_OUTCOME_NOT_APPLIED),

  /** No answer within the caller's deadline. */
  DEADLINE_EXCEEDED(Status.Code.DEADLINE_EXCEEDED, WRITE_OUTCOME_UNKNOWN, Duration.ZERO),
  /** No connection, or it broke before the answer. */
  UNREACHABLE(Status.Code.UNAVAILABLE, WRITE_OUTCOME_UNKNOWN, Duration.ZERO),
  /** The caller cancelled the call, or its thread was interrupted. */
  CANCELLED(Status.Code.CANCELLED, WRITE_OUTCOME_UNKNOWN),
  /** The server does not know the method: it is another program or an older version. */
  UNIMPLEMENTED(Status.Code.UNIMPLEMENTED, WRITE_OUTCOME_NOT_APPLIED),
  /** The server does not accept the client's TLS settings or credentials. */
  UNAUTHENTICATED(Status.Code.UNAUTHENTICATED, WRITE_OUTCOME_NOT_APPLIED),
  PERMISSION_DENIED(Status.Code.PERMISSION_DENIED, WRITE_OUTCOME_NOT_APPLIED),
  /** Any other gRPC code without a reason, or a reason that only a newer Cairn version knows. */
  UNRECOGNISED(Status.Code.UNKNOWN, WRITE_OUTCOME_UNKNOWN),
  /** In the client: its limit of outstanding calls is reached; nothing was sent. */
  TOO_MANY_OUTSTANDING(
      Status.Code.RESOURCE_EXHAUSTED, WRITE_OUTCOME_NOT_APPLIED, Duration.ofMillis(1)),
  /** In the client: it is closed; nothing was sent. */
  CLIENT_CLOSED(Status.Code.FAILED_PRECONDITION, WRITE_OUTCOME_NOT_APPLIED),
  /** In the client: the node belongs to another cluster than the one used so far. */
  OTHER_CLUSTER(Status.Code.FAILED_PRECONDITION, WRITE_OUTCOME_NOT_APPLIED),
  /** In the client: other writers kept changing the data that a transaction had read. */
  TRANSACTION_CONFLICT(Status.Code.ABORTED, WRITE_OUTCOME_NOT_APPLIED),
  /** In the client: the lock that guards a transaction is no longer held. */
  LOCK_LOST(Status.Code.FAILED_PRECONDITION, WRITE_OUTCOME_NOT_APPLIED),
  /** In the client: a key or value is not well-formed text. */
  NOT_TEXT(Status.Code.INVALID_ARGUMENT, WRITE_OUTCOME_NOT_APPLIED);

  private static final Map<String, Failure> BY_WIRE_NAME =
      Arrays.stream(values())
          .filter(Failure::isOnTheWire)
          .collect(Collectors.toUnmodifiableMap(Failure::name, Function.identity()));

  private final Status.Code code;
  private final WriteOutcome writeOutcome;
  private final @Nullable Duration retryDelay;

  Failure(Status.Code code, WriteOutcome writeOutcome) {
    this.code = code;
    this.writeOutcome = writeOutcome;
    this.retryDelay = null;
  }

  Failure(Status.Code code, WriteOutcome writeOutcome, Duration retryDelay) {
    this.code = code;
    this.writeOutcome = writeOutcome;
    this.retryDelay = retryDelay;
  }

  public Status.Code code() {
    return code;
  }

  /** Returns the outcome of a write with this failure; meaningless for a read. */
  public WriteOutcome writeOutcome() {
    return writeOutcome;
  }

  /**
   * True if the same request may succeed when it is sent again after {@link #retryDelay}. A write
   * whose outcome is unknown may only be sent again with the same write id and the next attempt
   * number.
   */
  public boolean isRetryable() {
    return retryDelay != null;
  }

  /** Returns the shortest wait before sending again; zero if there is no need to wait. */
  public Duration retryDelay() {
    return retryDelay == null ? Duration.ZERO : retryDelay;
  }

  /** True if nodes send this failure. The others come from gRPC or the client. */
  public boolean isOnTheWire() {
    return compareTo(DEADLINE_EXCEEDED) < 0;
  }

  /** Returns the failure with this {@code ErrorInfo.reason}, else {@link #UNRECOGNISED}. */
  public static Failure ofWireName(String name) {
    return BY_WIRE_NAME.getOrDefault(name, UNRECOGNISED);
  }
}
