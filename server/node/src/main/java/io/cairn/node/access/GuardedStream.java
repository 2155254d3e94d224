package io.cairn.node.access;

import io.cairn.api.FailureStatus;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a streaming call of the client port, such as a scan or a watch, for {@link Access}. The
 * user's permissions are checked when the request arrives, and again with each new access file. If
 * the call is refused, the client gets the reason, and the service sees a cancelled call. The lock
 * keeps that refusal from interleaving with the service's messages.
 */
final class GuardedStream<Q, R> extends SimpleForwardingServerCall<Q, R> {
  private final CallOrigin origin;
  private final AccessRules.Rule<Q> rule;
  private final CallLog log;
  private volatile @Nullable Q request;
  private volatile boolean isRefused;
  private boolean isClosed; // guarded by this
  private @Nullable User checkedUser; // guarded by this

  GuardedStream(ServerCall<Q, R> call, CallOrigin origin, AccessRules.Rule<Q> rule, CallLog log) {
    super(call);
    this.origin = origin;
    this.rule = rule;
    this.log = log;
  }

  /**
   * @param open the set of open streams, in which this stream stays until it ends
   */
  Listener<Q> guard(Listener<Q> service, Set<GuardedStream<?, ?>> open) {
    open.add(this);
    check(); // the file may have changed since the call began
    return new SimpleForwardingServerCallListener<>(service) {
      @Override
      public void onMessage(Q message) {
        request = message;
        check();
        if (!isRefused) {
          origin.count(message, null);
          log.began(origin, message);
          super.onMessage(Redaction.of(message, origin.user()));
        }
      }

      @Override
      public void onHalfClose() {
        if (!isRefused) {
          super.onHalfClose();
        }
      }

      @Override
      public void onCancel() {
        open.remove(GuardedStream.this);
        super.onCancel();
      }

      @Override
      public void onComplete() {
        open.remove(GuardedStream.this);
        if (isRefused) {
          super.onCancel();
        } else {
          super.onComplete();
        }
      }
    };
  }

  /** Ends the call unless the user has the permissions for it. May be called from any thread. */
  synchronized void check() {
    checkedUser = origin.user();
    FailureStatus refusal =
        isClosed ? null : origin.refusalOrNull(GuardedCall.name(this), rule, request);
    if (refusal != null) {
      isRefused = true;
      GuardedCall.refuse(this, refusal);
    }
  }

  @Override
  public synchronized void sendHeaders(Metadata headers) {
    if (!isClosed) {
      super.sendHeaders(headers);
    }
  }

  @Override
  public synchronized void sendMessage(R message) {
    origin.count(request, message);
    R redacted = Redaction.of(message, origin.user());
    if (!origin.user().equals(checkedUser)) {
      check(); // a new file is in use, and the reload has not checked this stream yet
    }
    if (!isClosed) {
      super.sendMessage(redacted);
    }
  }

  @Override
  public synchronized void close(Status status, Metadata trailers) {
    if (!isClosed) {
      isClosed = true;
      super.close(status, trailers);
    }
  }

  @Override
  public boolean isCancelled() {
    return isRefused || super.isCancelled();
  }
}
