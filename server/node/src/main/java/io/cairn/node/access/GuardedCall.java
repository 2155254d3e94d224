package io.cairn.node.access;

import io.cairn.api.FailureStatus;
import io.cairn.v1.DescribeResponse;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A call with one answer. Its service gets the request only if the user has the rights. */
final class GuardedCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
  private final Origin origin;
  private final Rules.Rule<Q> rule;
  private final CallLog log;
  private final long arrivedNanos = System.nanoTime();
  private @Nullable Q request;
  private @Nullable R response;
  private boolean isClosed;

  GuardedCall(ServerCall<Q, R> call, Origin origin, Rules.Rule<Q> rule, CallLog log) {
    super(call);
    this.origin = origin;
    this.rule = rule;
    this.log = log;
  }

  static String name(ServerCall<?, ?> call) {
    return call.getMethodDescriptor().getFullMethodName();
  }

  static void refuse(ServerCall<?, ?> call, FailureStatus refusal) {
    StatusRuntimeException failure = refusal.toException();
    call.close(
        failure.getStatus(), Objects.requireNonNullElseGet(failure.getTrailers(), Metadata::new));
  }

  Listener<Q> guard(Listener<Q> service) {
    return new SimpleForwardingServerCallListener<>(service) {
      @Override
      public void onMessage(Q message) {
        if (isClosed) {
          return;
        }
        FailureStatus refusal = origin.refusalOrNull(name(GuardedCall.this), rule, message);
        if (refusal != null) {
          refuse(GuardedCall.this, refusal);
        } else {
          request = message;
          log.began(origin, message);
          super.onMessage(message);
        }
      }

      @Override
      public void onHalfClose() {
        if (!isClosed) {
          super.onHalfClose();
        }
      }
    };
  }

  @Override
  @SuppressWarnings("unchecked") // R is DescribeResponse
  public void sendMessage(R message) {
    response = message;
    super.sendMessage(
        message instanceof DescribeResponse cluster
            ? (R) KeyRights.withReadable(origin.user(), cluster)
            : message);
  }

  @Override
  public void close(Status status, Metadata trailers) {
    isClosed = true;
    if (request != null) {
      log.ended(origin, request, response, status.getCode(), System.nanoTime() - arrivedNanos);
    }
    super.close(status, trailers);
  }
}
