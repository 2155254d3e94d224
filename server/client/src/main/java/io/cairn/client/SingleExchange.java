package io.cairn.client;

import com.google.common.util.concurrent.MoreExecutors;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.v1.DescribeResponse;
import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * A request that is sent as a separate gRPC call.
 *
 * <p>The gRPC call has no deadline of its own, because that would add 25 to 50% to the cost of a
 * get. Each side would need a timer, and the deadline header would differ from call to call, which
 * defeats header compression.
 *
 * <p>gRPC may close the call before the request is sent in full, on another thread or within {@code
 * start}. The sending thread then reports the result after it has finished sending. A cancellation
 * also waits until the request is sent.
 */
final class SingleExchange<Q, A> extends ClientCall.Listener<A> implements Exchange {

  private static final CallOptions ON_EVENT_LOOP =
      CallOptions.DEFAULT.withExecutor(MoreExecutors.directExecutor());

  /**
   * Records whether gRPC handed the request to a connection. If not, a write was certainly not
   * applied.
   */
  private static final class Departure extends ClientStreamTracer.Factory {

    private volatile boolean happened;

    @Override
    public ClientStreamTracer newClientStreamTracer(
        ClientStreamTracer.StreamInfo info, Metadata headers) {
      return new ClientStreamTracer() {
        @Override
        public void streamCreated(Attributes connectionAttributes, Metadata sentHeaders) {
          happened = true;
        }
      };
    }
  }

  private final Node node;
  private final Q request;
  private final Call<?, A, ?> caller;
  private final @Nullable Departure departure;
  private final long deadlineNanos;
  private final ClientCall<Q, A> call;
  private @Nullable A answer;
  private volatile boolean late;

  private boolean sent; // guarded by this
  private @Nullable String cancelledWhy; // guarded by this
  private volatile @Nullable Status end; // written under the lock
  private @Nullable Metadata trailers;

  SingleExchange(Node node, Rpc<Q, A, ?> rpc, Q request, long timeoutNanos, Call<?, A, ?> caller) {
    this.node = node;
    this.request = request;
    this.caller = caller;
    this.deadlineNanos = System.nanoTime() + timeoutNanos;
    this.departure = rpc.retryRule().isWrite() ? new Departure() : null;
    this.call =
        node.newCall(
            rpc.method(),
            departure == null ? ON_EVENT_LOOP : ON_EVENT_LOOP.withStreamTracerFactory(departure),
            request);
  }

  @Override
  public void start() {
    call.start(this, node.headers(caller.principal()));
    call.request(2); // the second is for the end of the stream
    call.sendMessage(request);
    call.halfClose();
    node.onStarted(this);
    Status ended;
    String why;
    synchronized (this) {
      sent = true;
      ended = end;
      why = cancelledWhy;
    }
    if (ended != null) {
      report(ended);
    } else if (why != null) {
      call.cancel(why, null);
    }
  }

  @Override
  public void cancel(String why) {
    synchronized (this) {
      if (!sent || end != null) {
        cancelledWhy = why;
        return;
      }
    }
    call.cancel(why, null);
  }

  @Override
  public long deadlineNanos() {
    return deadlineNanos;
  }

  @Override
  public boolean isOver() {
    return late || end != null;
  }

  @Override
  public void onTimeout() {
    late = true;
    call.cancel("Its deadline has passed.", null);
  }

  @Override
  public void onMessage(A message) {
    answer = message;
    if (message instanceof DescribeResponse description) {
      node.handshake().onDescribed(call.getAttributes(), description); // saves asking again
    }
  }

  @Override
  public void onClose(Status status, Metadata receivedTrailers) {
    synchronized (this) {
      trailers = receivedTrailers;
      end = status;
      if (!sent) {
        return; // the sending thread reports it
      }
    }
    report(status);
  }

  private void report(Status status) {
    node.onEnded(this);
    A answered = answer;
    if (status.isOk() && answered != null) {
      caller.onAnswer(node, answered);
    } else {
      FailureStatus failure = failure(status);
      if (failure.failure() == Failure.UNREACHABLE) {
        node.handshake().forget();
      }
      boolean departed = departure != null && departure.happened;
      caller.onFailure(node, failure, status.getCause(), departed);
    }
  }

  private FailureStatus failure(Status status) {
    if (status.isOk()) {
      return FailureStatus.ofRead(Failure.UNRECOGNISED, node.name() + " gave no answer.");
    }
    return late && status.getCode() == Status.Code.CANCELLED
        ? Failures.noAnswer(node.name())
        : Failures.read(status, trailers, node.name());
  }
}
