package io.cairn.client.internal;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.api.TokenCredentials;
import io.cairn.client.tls.Handshakes;
import io.cairn.v1.WriteOutcome;
import io.grpc.Metadata;
import io.grpc.Status;
import java.io.IOException;
import java.time.Duration;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Turns the error that ended an attempt into a failure with a message for the user. */
public final class Failures {

  private Failures() {}

  /** Reads the failure of a gRPC call. Names the node where gRPC's own message does not. */
  public static FailureStatus read(Status status, @Nullable Metadata trailers, String node) {
    if (status.getCause() instanceof Handshake.OlderNodeException older) {
      return FailureStatus.ofRead(Failure.UNIMPLEMENTED, String.valueOf(older.getMessage()));
    }
    if (status.getCause() instanceof TokenCredentials.ExposedTokenException exposed) {
      return FailureStatus.ofRead(Failure.UNAUTHENTICATED, String.valueOf(exposed.getMessage()));
    }
    if (status.getCause() instanceof LinkageError mismatch) {
      return FailureStatus.ofRead(Failure.UNRECOGNISED, LibraryVersions.explain(mismatch));
    }
    FailureStatus failure = classify(status, trailers, node);
    for (Throwable cause = status.getCause(); cause != null; cause = cause.getCause()) {
      if (cause instanceof OutOfMemoryError full) {
        return failure.withMessage(outOfMemory(full, node));
      }
    }
    return failure;
  }

  static String outOfMemory(OutOfMemoryError full, String node) {
    boolean isDirect =
        String.valueOf(full.getMessage()).toLowerCase(Locale.ROOT).contains("direct");
    return "The client ran out of "
        + (isDirect ? "direct memory" : "memory")
        + " in a call to "
        + node
        + " ("
        + full.getMessage()
        + "): keep fewer large calls in flight, or raise "
        + (isDirect ? "-XX:MaxDirectMemorySize." : "-Xmx.");
  }

  private static FailureStatus classify(Status status, @Nullable Metadata trailers, String node) {
    FailureStatus failure = FailureStatus.read(status, trailers);
    return switch (failure.failure()) {
      case UNREACHABLE -> unreachable(node, status);
      // Cancelled by the server: if the caller had cancelled, nobody would read this.
      case CANCELLED -> unreachable(node, status);
      case UNRECOGNISED ->
          isOfConnection(status) ? unreachable(node, status) : worded(failure, node);
      default -> worded(failure, node);
    };
  }

  /**
   * The failure of the requests that were unanswered when their stream ended. A reason that the
   * node gave for the end of the stream says nothing about them, so the node counts as unreachable.
   */
  public static FailureStatus ofStream(Status status, Metadata trailers, String node) {
    FailureStatus failure = read(status, trailers, node);
    return status.isOk() || failure.failure().isOnTheWire() ? unreachable(node, status) : failure;
  }

  public static FailureStatus noLeader(int shard) {
    return FailureStatus.ofRead(
        Failure.NOT_LEADER, "Shard " + shard + " has no leader at present.");
  }

  public static FailureStatus unknownNode(int nodeId) {
    return FailureStatus.ofRead(
        Failure.NOT_LEADER, "The address of node " + nodeId + " is not known.");
  }

  public static FailureStatus closedMeanwhile() {
    return FailureStatus.ofRead(Failure.CLIENT_CLOSED, "The client was closed meanwhile.");
  }

  /** The refusal of a request by a standing queue in the client. */
  static FailureStatus shed(String node) {
    return FailureStatus.ofRead(
        Failure.OVERLOADED,
        "More calls wait in this client than " + node + " answers in time: try again later.");
  }

  public static FailureStatus noAnswer(String node) {
    return FailureStatus.ofRead(Failure.DEADLINE_EXCEEDED, "No answer from " + node + " in time.");
  }

  /** Rewrites the message of a request's failure, as reported by the node or gRPC, for the user. */
  static FailureStatus worded(FailureStatus failure, String node) {
    return switch (failure.failure()) {
      case DEADLINE_EXCEEDED -> noAnswer(node);
      case UNIMPLEMENTED ->
          FailureStatus.ofRead(
              Failure.UNIMPLEMENTED,
              "The call needs a newer node: "
                  + node
                  + " runs an older release, or another program.");
      // A reason that was added in a newer Cairn version. Its outcome and its retry delay still
      // apply.
      case UNRECOGNISED -> failure.withMessage(node + " answered " + failure.message());
      default -> failure;
    };
  }

  /**
   * True if the connection closed while the request was written to it. gRPC reports that as UNKNOWN
   * with a cause; a status that came over the wire has no cause.
   */
  private static boolean isOfConnection(Status status) {
    return status.getCode() == Status.Code.UNKNOWN
        && (status.getCause() instanceof IOException
            || Handshakes.failureOrNull(status.getCause()) != null);
  }

  /** True if the failure concerns the node, so the request may succeed at another node. */
  static boolean isTheNodes(FailureStatus failure) {
    return failure.failure().code() == Status.Code.UNAVAILABLE
        || failure.failure() == Failure.DEADLINE_EXCEEDED
        || failure.failure() == Failure.OTHER_CLUSTER;
  }

  /** True if the node can serve no shard at present, not only the shard of the request. */
  public static boolean isLost(FailureStatus failure) {
    return switch (failure.failure()) {
      case UNREACHABLE, DEADLINE_EXCEEDED, SHUTTING_DOWN, STOPPED, NOT_SERVING, OTHER_CLUSTER ->
          true;
      default -> false;
    };
  }

  /** True if the write was certainly not applied by the attempt that failed. */
  static boolean isNotApplied(FailureStatus failure) {
    WriteOutcome outcome =
        failure.writeOutcome() == WriteOutcome.WRITE_OUTCOME_UNSPECIFIED
            ? failure.failure().writeOutcome()
            : failure.writeOutcome();
    return outcome == WriteOutcome.WRITE_OUTCOME_NOT_APPLIED;
  }

  private static FailureStatus unreachable(String node, Status status) {
    return FailureStatus.ofRead(
        Failure.UNREACHABLE, "Cannot reach " + node + ": " + rootMessage(status) + ".");
  }

  private static @Nullable String rootMessage(Status status) {
    Throwable cause = status.getCause();
    if (cause == null) {
      // gRPC has no other sign for a port that drops plain text.
      return String.valueOf(status.getDescription()).startsWith("Network closed for unknown reason")
          ? "it closed the connection (if it uses TLS, the client must too)"
          : status.getDescription();
    }
    String handshake = Handshakes.failureOrNull(cause);
    if (handshake != null) {
      return handshake;
    }
    while (cause.getCause() != null) {
      cause = cause.getCause();
    }
    String message = cause.getMessage();
    // The part before the last colon names a system call.
    if (message == null) {
      String description = status.getDescription();
      return description == null ? cause.toString() : description;
    }
    return message.substring(message.lastIndexOf(": ") + 1).strip();
  }

  /**
   * Adds the number of attempts, and a warning if the outcome of a write is unknown.
   *
   * @param foreigner error text about a node that turned out to belong to another cluster; null if
   *     none did
   */
  public static FailureStatus withStory(
      FailureStatus failure, int attempts, long spentNanos, @Nullable String foreigner) {
    StringBuilder message = new StringBuilder(failure.message());
    if (attempts > 1) {
      message.append(
          String.format(
              Locale.ROOT,
              " Tried %d times in %.1f s.",
              attempts,
              Duration.ofNanos(spentNanos).toMillis() / 1000.0));
    }
    if (foreigner != null
        && isTheNodes(failure)
        && failure.failure() != Failure.OTHER_CLUSTER) { // its message is that sentence
      message.append(' ').append(foreigner);
    }
    if (failure.writeOutcome() == WriteOutcome.WRITE_OUTCOME_UNKNOWN) {
      message.append(" The write may or may not have been applied.");
    }
    return failure.withMessage(message.toString());
  }
}
