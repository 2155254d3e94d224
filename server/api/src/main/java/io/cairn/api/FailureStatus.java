package io.cairn.api;

import com.google.protobuf.Any;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.rpc.ErrorInfo;
import com.google.rpc.RetryInfo;
import io.cairn.v1.PipelineFailure;
import io.cairn.v1.WriteFailure;
import io.cairn.v1.WriteOutcome;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Failure} as it is sent: a {@code google.rpc.Status} with {@code ErrorInfo}, {@code
 * RetryInfo} if sending again helps, and {@code WriteFailure} if the request was a write.
 *
 * @param message one sentence for a person
 * @param writeOutcome outcome of the write; {@link WriteOutcome#WRITE_OUTCOME_UNSPECIFIED} for a
 *     read
 * @param retryDelay how long to wait before sending again; meaningless unless the failure is
 *     retryable
 * @param metadata the message's details as names and values, for programs: a limit, a size, a shard
 */
public record FailureStatus(
    Failure failure,
    String message,
    WriteOutcome writeOutcome,
    Duration retryDelay,
    Map<String, String> metadata) {

  /** {@code ErrorInfo.domain} of every answer of a Cairn node. */
  public static final String DOMAIN = "cairn";

  private static final Metadata.Key<byte[]> DETAILS =
      Metadata.Key.of("grpc-status-details-bin", Metadata.BINARY_BYTE_MARSHALLER);

  // Plain trailers, for clients that do not decode the details of a status
  private static final Metadata.Key<String> REASON = trailer("cairn-reason");
  private static final Metadata.Key<String> OUTCOME = trailer("cairn-outcome");
  private static final Metadata.Key<String> LEADER = trailer("cairn-leader");

  /** Clients take 8 KiB of headers. Those have the message twice: escaped, and in Base64. */
  private static final int MAX_MESSAGE_BYTES = 1_400;

  public FailureStatus {
    metadata = Map.copyOf(metadata);
  }

  /**
   * Loads the classes that send and read a failure, which costs 0.1 s of CPU time. Otherwise the
   * first failure would pay for it, often during a failover.
   */
  public static void load() {
    read(ofWrite(Failure.NOT_LEADER, "").withMetadata(Map.of(DOMAIN, "")).toAnswer());
  }

  /** Returns the status of a failed read. */
  public static FailureStatus ofRead(Failure failure, String message) {
    return new FailureStatus(
        failure, message, WriteOutcome.WRITE_OUTCOME_UNSPECIFIED, failure.retryDelay(), Map.of());
  }

  /** Returns the status of a failed write, with the failure's usual outcome. */
  public static FailureStatus ofWrite(Failure failure, String message) {
    return new FailureStatus(
        failure, message, failure.writeOutcome(), failure.retryDelay(), Map.of());
  }

  /**
   * Returns the failure of a snapshot read that has lost its snapshot.
   *
   * @param cause a sentence
   */
  public static FailureStatus snapshotLost(String cause) {
    return ofRead(
        Failure.MOMENT_LOST,
        "The scan has lost its moment: discard its entries, and scan again. " + cause);
  }

  /**
   * Returns a copy with another outcome, for example for a clear that only some shards completed.
   */
  public FailureStatus withWriteOutcome(WriteOutcome newWriteOutcome) {
    return new FailureStatus(failure, message, newWriteOutcome, retryDelay, metadata);
  }

  public FailureStatus withMessage(String newMessage) {
    return new FailureStatus(failure, newMessage, writeOutcome, retryDelay, metadata);
  }

  public FailureStatus withRetryDelay(Duration newRetryDelay) {
    return new FailureStatus(failure, message, writeOutcome, newRetryDelay, metadata);
  }

  public FailureStatus withMetadata(Map<String, String> newMetadata) {
    return new FailureStatus(failure, message, writeOutcome, retryDelay, newMetadata);
  }

  /**
   * Returns the exception that a service passes to {@code StreamObserver.onError}. It has no stack
   * trace, which is never sent, and would be the largest cost of a refusal.
   */
  public StatusRuntimeException toException() {
    Metadata trailers = new Metadata();
    if (failure.isOnTheWire()) {
      trailers.put(REASON, failure.name());
    }
    if (writeOutcome != WriteOutcome.WRITE_OUTCOME_UNSPECIFIED) {
      trailers.put(OUTCOME, writeOutcome.name().substring("WRITE_OUTCOME_".length()));
    }
    String leader = metadata.get("leader");
    if (leader != null) {
      trailers.put(LEADER, leader);
    }
    com.google.rpc.Status status = withMessage(shortMessage()).toStatus();
    trailers.put(DETAILS, status.toByteArray());
    return new Untraced(failure.code().toStatus().withDescription(status.getMessage()), trailers);
  }

  private static final class Untraced extends StatusRuntimeException {
    private static final long serialVersionUID = 1L;

    Untraced(Status status, Metadata trailers) {
      super(status, trailers);
    }

    @Override
    public synchronized Throwable fillInStackTrace() {
      return this;
    }
  }

  private static Metadata.Key<String> trailer(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }

  /** Leaves out the middle of a long message, which usually quotes the request. */
  private String shortMessage() {
    ByteString bytes = ByteString.copyFromUtf8(message);
    return bytes.size() <= MAX_MESSAGE_BYTES
        ? message
        : bytes.substring(0, MAX_MESSAGE_BYTES / 2).toStringUtf8()
            + " ... "
            + bytes.substring(bytes.size() - MAX_MESSAGE_BYTES / 2).toStringUtf8();
  }

  /** Returns this failure as one answer of a pipelined stream. */
  public PipelineFailure toAnswer() {
    com.google.rpc.Status status = toStatus();
    return PipelineFailure.newBuilder()
        .setCode(status.getCode())
        .setMessage(status.getMessage())
        .addAllDetails(status.getDetailsList())
        .build();
  }

  private com.google.rpc.Status toStatus() {
    com.google.rpc.Status.Builder status =
        com.google.rpc.Status.newBuilder().setCode(failure.code().value()).setMessage(message);
    if (failure == Failure.UNAUTHENTICATED || failure == Failure.PERMISSION_DENIED) {
      // A node may pass on a refusal that it has read, after an attempt with an unknown outcome.
      status.setMessage(message.replaceFirst("^" + failure.code() + ": ", ""));
      return withOutcome(status);
    }
    if (!failure.isOnTheWire()) { // gRPC's own failures have no reason, only their code
      return status.build();
    }
    status.addDetails(
        Any.pack(
            ErrorInfo.newBuilder()
                .setDomain(DOMAIN)
                .setReason(failure.name())
                .putAllMetadata(metadata)
                .build()));
    if (failure.isRetryable()) {
      status.addDetails(
          Any.pack(
              RetryInfo.newBuilder()
                  .setRetryDelay(
                      com.google.protobuf.Duration.newBuilder()
                          .setSeconds(retryDelay.getSeconds())
                          .setNanos(retryDelay.getNano()))
                  .build()));
    }
    return withOutcome(status);
  }

  private com.google.rpc.Status withOutcome(com.google.rpc.Status.Builder status) {
    if (writeOutcome != WriteOutcome.WRITE_OUTCOME_UNSPECIFIED) {
      status.addDetails(Any.pack(WriteFailure.newBuilder().setOutcome(writeOutcome).build()));
    }
    return status.build();
  }

  /**
   * Reads the status with which a call ended. If it carries no Cairn error reason, the gRPC code
   * determines the failure.
   */
  public static FailureStatus read(Status ended, @Nullable Metadata trailers) {
    return read(StatusProto.fromStatusAndTrailers(ended, trailers));
  }

  /** Reads the status in one answer of a pipelined stream. */
  public static FailureStatus read(PipelineFailure answer) {
    return read(
        com.google.rpc.Status.newBuilder()
            .setCode(answer.getCode())
            .setMessage(answer.getMessage())
            .addAllDetails(answer.getDetailsList())
            .build());
  }

  private static FailureStatus read(com.google.rpc.Status status) {
    ErrorInfo info = detailOrNull(status, ErrorInfo.class);
    if (info == null || !info.getDomain().equals(DOMAIN)) {
      return withoutReason(status).withWriteOutcome(outcomeOf(status));
    }
    Failure failure = Failure.ofWireName(info.getReason());
    RetryInfo retry = detailOrNull(status, RetryInfo.class);
    return new FailureStatus(
        failure,
        status.getMessage(),
        outcomeOf(status),
        retry == null ? failure.retryDelay() : durationOf(retry.getRetryDelay()),
        info.getMetadataMap());
  }

  private static WriteOutcome outcomeOf(com.google.rpc.Status status) {
    WriteFailure write = detailOrNull(status, WriteFailure.class);
    return write == null ? WriteOutcome.WRITE_OUTCOME_UNSPECIFIED : write.getOutcome();
  }

  private static Duration durationOf(com.google.protobuf.Duration wire) {
    return Duration.ofSeconds(wire.getSeconds(), wire.getNanos());
  }

  private static FailureStatus withoutReason(com.google.rpc.Status status) {
    Status.Code code = Status.fromCodeValue(status.getCode()).getCode();
    Failure failure =
        switch (code) {
          case DEADLINE_EXCEEDED -> Failure.DEADLINE_EXCEEDED;
          case UNAVAILABLE -> Failure.UNREACHABLE;
          case CANCELLED -> Failure.CANCELLED;
          case UNIMPLEMENTED -> Failure.UNIMPLEMENTED;
          case UNAUTHENTICATED -> Failure.UNAUTHENTICATED;
          case PERMISSION_DENIED -> Failure.PERMISSION_DENIED;
          default -> Failure.UNRECOGNISED;
        };
    String description = status.getMessage();
    return ofRead(failure, description.isEmpty() ? code.name() : code + ": " + description);
  }

  private static <T extends Message> @Nullable T detailOrNull(
      com.google.rpc.Status status, Class<T> type) {
    for (Any detail : status.getDetailsList()) {
      if (detail.is(type)) {
        try {
          return detail.unpack(type);
        } catch (InvalidProtocolBufferException e) {
          return null; // treated as absent: the failure's usual values apply
        }
      }
    }
    return null;
  }
}
