package io.cairn.node.request;

import io.cairn.api.FailureStatus;
import io.cairn.node.access.Principals;
import io.cairn.node.trace.Trace;
import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * A unary call from a client in this process to its own node, which bypasses gRPC. To the client it
 * is a {@link ClientCall} like those to other nodes, and to the node it is the {@link Caller} that
 * receives the answer. An answer that is known at once arrives before {@link #sendMessage} returns.
 */
final class LocalCall<Q, R> extends ClientCall<Q, R> implements Caller<R> {
  private final Gate gate;
  private final CallDefinition<Q, Caller<R>> call;
  private final CallOptions options;
  private final long arrivedNanos = System.nanoTime();
  private final AtomicBoolean answered = new AtomicBoolean();

  /**
   * The task to run when the call ends. Null until one is set; a no-op after the call has ended.
   */
  private final AtomicReference<@Nullable Runnable> onEnd = new AtomicReference<>();

  private @Nullable Listener<R> listener;
  private String principal = Principals.NONE;

  LocalCall(Gate gate, CallDefinition<Q, Caller<R>> call, CallOptions options) {
    this.gate = gate;
    this.call = call;
    this.options = options;
  }

  // The client's side

  @Override
  public void start(Listener<R> newListener, Metadata headers) {
    listener = newListener;
    principal = Principals.claimedBy(headers);
    // Reports a stream to the tracers. Otherwise the client would assume the request was never
    // sent.
    for (ClientStreamTracer.Factory tracers : options.getStreamTracerFactories()) {
      tracers
          .newClientStreamTracer(ClientStreamTracer.StreamInfo.newBuilder().build(), headers)
          .streamCreated(Attributes.EMPTY, headers);
    }
  }

  @Override
  public void sendMessage(Q request) {
    gate.enter(call, request, this);
  }

  @Override
  public void request(int messages) {}

  @Override
  public void halfClose() {}

  @Override
  public void cancel(@Nullable String message, @Nullable Throwable cause) {
    if (answered.compareAndSet(false, true)) {
      end(null, Status.CANCELLED.withDescription(message).withCause(cause), new Metadata());
    }
  }

  // The node's side

  @Override
  public void answer(R response) {
    if (answered.compareAndSet(false, true)) {
      if (!Answers.hasQueued(response)) {
        call.timer().record(System.nanoTime() - arrivedNanos, TimeUnit.NANOSECONDS);
      }
      end(response, Status.OK, new Metadata());
    }
  }

  @Override
  public void fail(FailureStatus status) {
    if (answered.compareAndSet(false, true)) {
      StatusRuntimeException failure = status.toException();
      Metadata trailers = failure.getTrailers();
      end(null, failure.getStatus(), trailers == null ? new Metadata() : trailers);
    }
  }

  private void end(@Nullable R response, Status status, Metadata trailers) {
    Runnable task = onEnd.getAndSet(() -> {});
    if (task != null) {
      task.run();
    }
    Executor executor = options.getExecutor();
    if (executor == null) {
      notifyListener(response, status, trailers);
    } else {
      // A blocking stub wakes up only when a task arrives on its executor.
      executor.execute(() -> notifyListener(response, status, trailers));
    }
  }

  private void notifyListener(@Nullable R response, Status status, Metadata trailers) {
    Listener<R> started = Objects.requireNonNull(listener, "not started");
    if (response != null) {
      started.onMessage(response);
    }
    started.onClose(status, trailers);
  }

  @Override
  public Trace trace() {
    return Trace.NONE;
  }

  @Override
  public String principal() {
    return principal;
  }

  @Override
  public long arrivedNanos() {
    return arrivedNanos;
  }

  @Override
  public boolean isGone() {
    return answered.get();
  }

  @Override
  public void whenEnded(Runnable task) {
    if (!onEnd.compareAndSet(null, task)) {
      task.run();
    }
  }
}
