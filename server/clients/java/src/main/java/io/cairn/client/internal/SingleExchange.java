package io.cairn.client.internal;

import com.google.protobuf.MessageLite;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.v1.DescribeResponse;
import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One attempt of a call, sent as a separate gRPC call rather than on a pipelined stream. A large
 * request first waits in {@link Uploads}, which limits the bytes that are under way to a node.
 *
 * <p>The client times the attempt out itself, through {@link #onTimeout}. The gRPC call normally
 * has no deadline of its own, because that would add 25 to 50% to the cost of a get. Each side
 * would need a timer, and the deadline header would differ from call to call, which defeats header
 * compression. But a node needs the deadline to shed load, so a large request has one, and so does
 * one that joins many others.
 *
 * <p>gRPC may close the call before the request is sent in full, on another thread or within {@code
 * start}. The sending thread then reports the result after it has finished sending. A cancellation
 * also waits until the request is sent.
 */
final class SingleExchange<Q, A> extends ClientCall.Listener<A> implements Exchange {

  /** With this many calls under way at the node, a request gets a gRPC deadline. */
  private static final int MANY_CALLS = 64;

  /** gRPC's deadline ends this much later than the exchange's own. */
  private static final long GRACE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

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

  /** Null for a read, for which it does not matter whether the request has left the client. */
  private final @Nullable Departure departure;

  private final ConnectionLiveness liveness;
  private final Uploads uploads;
  private final long startNanos = System.nanoTime();
  private final long timeoutNanos;

  /** The deadline is never extended beyond this time. */
  private final long latestDeadlineNanos;

  /**
   * The request's size as {@link Uploads} counts it. 0 if the request skips that queue, because it
   * is small, urgent, or for a node in this process.
   */
  private final int bytes;

  /** When {@link #onTimeout} is due next. */
  private volatile long deadlineNanos;

  /** When the request left the queue of {@link Uploads}. */
  private long dequeuedNanos;

  private boolean isQueued; // guarded by this
  private final ClientCall<Q, A> call;
  private @Nullable A answer;
  private volatile boolean timedOut;
  private volatile @Nullable OutOfMemoryError lackOfMemory;

  /** True once {@link #send} has handed the whole request to gRPC. */
  private boolean sent; // guarded by this

  /** The reason for a cancellation that has to wait until the request is sent. */
  private @Nullable String cancelledWhy; // guarded by this

  /** The status with which the exchange has ended; null until then. */
  private volatile @Nullable Status end;

  private @Nullable Metadata trailers;

  SingleExchange(Node node, Rpc<Q, A, ?> rpc, Q request, long timeoutNanos, Call<?, A, ?> caller) {
    this.node = node;
    this.request = request;
    this.caller = caller;
    this.timeoutNanos = timeoutNanos;
    liveness = node.pulse();
    uploads = node.uploads(caller.route().isReplicaRead());
    int size =
        node.embeddedId() != 0 || caller.overtakes()
            ? 0
            : ((MessageLite) request).getSerializedSize();
    bytes = size <= Uploads.SMALL_BYTES ? 0 : Math.max(size, Uploads.MIN_BYTES);
    // A large request and a write to a shard (waitsAtLiveNode) may outlast the attempt's timeout
    // while the connection is alive, normally until the call's deadline: a retry would only join
    // the back of the same queue. They are first checked after half of the timeout, so that a quiet
    // connection is probed before the timeout has passed.
    boolean mayWait = bytes > 0 || caller.waitsAtLiveNode();
    deadlineNanos = startNanos + (mayWait ? timeoutNanos / 2 : timeoutNanos);
    latestDeadlineNanos = startNanos + (mayWait ? caller.queuedTimeoutNanos() : timeoutNanos);
    this.departure = rpc.retryRule().isWrite() ? new Departure() : null;
    CallOptions options =
        bytes > 0 || node.calls() >= MANY_CALLS
            ? Node.ON_EVENT_LOOP.withDeadlineAfter(
                latestDeadlineNanos - startNanos + GRACE_NANOS, TimeUnit.NANOSECONDS)
            : Node.ON_EVENT_LOOP;
    this.call =
        node.newCall(
            rpc.method(),
            departure == null ? options : options.withStreamTracerFactory(departure),
            request);
  }

  @Override
  public void start() {
    if (bytes == 0) {
      send();
      return;
    }
    synchronized (this) {
      isQueued = true;
      node.onStarted(this);
    }
    if (!uploads.tryAdd(this, latestDeadlineNanos - startNanos) && leaveQueue()) {
      end = Status.RESOURCE_EXHAUSTED;
      node.onEnded(this);
      caller.onFailure(node, Failures.shed(node.name()), null, false);
    }
  }

  int bytes() {
    return bytes;
  }

  /** Marks the request as no longer queued. Returns false if the exchange has already ended. */
  synchronized boolean leaveQueue() {
    dequeuedNanos = System.nanoTime();
    if (!isQueued) {
      return false;
    }
    isQueued = false;
    return true;
  }

  void send() {
    call.start(this, node.headers(caller.principal()));
    call.request(2); // the second is for the end of the stream
    try {
      call.sendMessage(request);
      call.halfClose();
    } catch (OutOfMemoryError full) { // this thread may be sending for another caller
      lackOfMemory = full;
      call.cancel("The client is out of memory.", full);
    }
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
    Status unsent = null;
    synchronized (this) {
      if (isQueued) {
        isQueued = false;
        unsent = Status.CANCELLED.withDescription(why);
        end = unsent;
      } else if (!sent || end != null) {
        cancelledWhy = why;
        return;
      }
    }
    if (unsent == null) {
      call.cancel(why, null);
    } else {
      node.onEnded(this);
      caller.onFailure(node, failure(unsent), null, false);
    }
  }

  @Override
  public long deadlineNanos() {
    return deadlineNanos;
  }

  @Override
  public boolean isOver() {
    return timedOut || end != null;
  }

  /**
   * Extends the deadline if the request may wait longer and its connection counts as alive.
   * Otherwise cancels the call.
   */
  @Override
  public void onTimeout() {
    long nowNanos = System.nanoTime();
    long leftNanos = latestDeadlineNanos - nowNanos;
    if (leftNanos > 0) {
      leftNanos =
          Math.min(leftNanos, caller.patienceNanos(this, node, liveness, startNanos, timeoutNanos));
    }
    if (leftNanos > 0) {
      deadlineNanos = nowNanos + leftNanos;
    } else {
      timedOut = true;
      cancel("Its deadline has passed.");
    }
  }

  @Override
  public void onMessage(A message) {
    answer = message;
    if (node.embeddedId() == 0) { // the threads that call an embedded node would contend here
      liveness.onHeard(System.nanoTime());
    }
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
    if (bytes > 0) {
      if (answered != null) {
        uploads.onAnswered(bytes, System.nanoTime() - dequeuedNanos);
      }
      uploads.onEnded(bytes);
    }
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
    return timedOut && status.getCode() == Status.Code.CANCELLED
        ? Failures.noAnswer(node.name())
        : Failures.read(
            lackOfMemory == null ? status : status.withCause(lackOfMemory), trailers, node.name());
  }
}
