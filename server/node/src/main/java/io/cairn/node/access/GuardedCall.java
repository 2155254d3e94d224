package io.cairn.node.access;

import com.google.protobuf.Message;
import io.cairn.api.FailureStatus;
import io.cairn.node.trace.SlowCalls;
import io.cairn.node.trace.Trace;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a unary call of the client port for {@link Access}. The service gets the request only if
 * the user has the permissions for it. The wrapper also redacts the response, and reports the call
 * to the audit log, the sampler and the log of slow calls.
 */
final class GuardedCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
  /** Hands the trace to the service. gRPC's Context would cost several objects for each call. */
  static final ThreadLocal<Trace> STARTING = ThreadLocal.withInitial(() -> Trace.NONE);

  private final CallOrigin origin;
  private final AccessRules.Rule<Q> rule;
  private final CallLog log;
  private final SlowCalls slowCalls;
  private final Trace trace = new Trace();
  private final long arrivedNanos = System.nanoTime();
  private @Nullable Q request;
  private @Nullable R response;
  private boolean isClosed;
  private boolean isReportedSlow; // guarded by trace

  GuardedCall(
      ServerCall<Q, R> call,
      CallOrigin origin,
      AccessRules.Rule<Q> rule,
      CallLog log,
      SlowCalls slowCalls) {
    super(call);
    this.origin = origin;
    this.rule = rule;
    this.log = log;
    this.slowCalls = slowCalls;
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
          STARTING.set(trace);
          try {
            super.onHalfClose();
          } finally {
            STARTING.set(Trace.NONE);
          }
        }
      }

      // A read whose client has given up is never closed, and a write may be closed much later.
      @Override
      public void onCancel() {
        if (!isClosed && slowCalls.isLogged(System.nanoTime() - arrivedNanos)) {
          reportSlow(Status.Code.CANCELLED);
        }
        super.onCancel();
      }
    };
  }

  @Override
  public void sendMessage(R message) {
    response = message;
    super.sendMessage(Redaction.of(message, origin.user()));
  }

  @Override
  public void close(Status status, Metadata trailers) {
    origin.count(request, response);
    isClosed = true;
    if (request != null) {
      log.ended(origin, request, response, status.getCode());
    }
    if (slowCalls.isSlow(System.nanoTime() - arrivedNanos)) {
      reportSlow(status.getCode());
    }
    super.close(status, trailers);
  }

  private void reportSlow(Status.Code code) {
    synchronized (trace) {
      if (!isReportedSlow && request instanceof Message asked) {
        isReportedSlow = true;
        slowCalls.onEnd(origin, asked, (Message) response, code, arrivedNanos, trace);
      }
    }
  }
}
