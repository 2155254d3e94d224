package io.cairn.node.request;

import com.google.protobuf.MessageLite;
import io.cairn.api.FailureStatus;
import io.cairn.node.access.Access;
import io.cairn.node.access.Principals;
import io.cairn.node.flow.Admission;
import io.cairn.node.flow.InputWait;
import io.cairn.node.flow.ResponseFlow;
import io.cairn.node.trace.Trace;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.micrometer.core.instrument.Timer;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Receives the answer to a request that came as a single gRPC call, and sends it to the client. It
 * also protects the node in two ways.
 *
 * <p>It tells whether the call should be refused unserved (<i>shed</i>). When an event loop falls
 * behind, requests wait undecoded in their connection's <i>input queue</i>, and gRPC does not count
 * that wait towards their timeout. This class does.
 *
 * <p>It also watches a large answer until the call ends. If the client does not read the answer,
 * the node can <i>evict</i> it, that is, reset the call to free the memory for other calls.
 */
public final class UnaryCaller<R> implements Caller<R>, Admission.Results {
  private final ServerCallStreamObserver<R> observer;
  private final Timer timer;
  private final String principal = Principals.current();
  private final Trace trace = Access.currentTrace();
  private final long arrivedNanos = System.nanoTime();
  private final long deadlineNanos;

  /** True if the call used up its timeout in its connection's input queue. */
  private final boolean isLate;

  /**
   * True if that queue is a standing queue: both this call and the one at the head of the queue
   * when it came have waited for more than half of this call's timeout. That means overload, not a
   * burst.
   */
  private final boolean isBacklogged;

  /** Cancelling this context resets the HTTP/2 stream. */
  private final Context.@Nullable CancellableContext resets = StreamResets.currentOrNull();

  private final ResponseFlow responseFlow = ResponseFlow.ofCurrentCall();
  private final Set<Admission.Results> leaving;

  // Guarded by this
  private @Nullable Runnable onEnd;
  private boolean ended;
  private int answerBytes;

  /**
   * The stream's HTTP/2 flow-control window at the last check. A change means that the client
   * reads.
   */
  private int window;

  /** When the answer was sent, or that window last changed. */
  private long movedNanos;

  /**
   * @param leaving the calls that the node may evict. This call is in the set from when it sends a
   *     large answer until it ends.
   */
  public UnaryCaller(StreamObserver<R> observer, Timer timer, Set<Admission.Results> leaving) {
    this.observer = (ServerCallStreamObserver<R>) observer;
    this.timer = timer;
    this.leaving = leaving;
    Deadline deadline = Context.current().getDeadline();
    if (deadline == null) {
      deadlineNanos = Long.MAX_VALUE;
      isLate = false;
      isBacklogged = false;
    } else {
      long timeoutNanos = deadline.timeRemaining(TimeUnit.NANOSECONDS);
      InputWait wait = InputWait.ofCurrentCall();
      isLate = wait.isLate(timeoutNanos);
      isBacklogged = wait.stands(timeoutNanos);
      deadlineNanos = arrivedNanos + (isBacklogged ? 0 : timeoutNanos - wait.waitedNanos());
    }
  }

  /**
   * Begins to listen for the call's end. gRPC allows that only until the service's method returns.
   */
  void listen() {
    Runnable end = this::end;
    observer.setOnCloseHandler(end);
    observer.setOnCancelHandler(end);
  }

  /**
   * True if the call is to be refused because of its time in the input queue. A late call always
   * is. A standing queue sheds only work that costs more than a refusal, so it sheds a write at
   * once. A read may still be answered from memory, but its deadline is set to its arrival, which
   * leaves it no time for the disk.
   */
  boolean isShed(CallDefinition.Access access) {
    return isLate || (isBacklogged && access == CallDefinition.Access.WRITE);
  }

  @Override
  public void answer(R response) {
    long nowNanos = System.nanoTime();
    if (!Answers.hasQueued(response)) {
      timer.record(nowNanos - arrivedNanos, TimeUnit.NANOSECONDS);
    }
    int bytes = ((MessageLite) response).getSerializedSize();
    if (bytes > Admission.CALL_BYTES) { // smaller ones are not worth watching
      onLeaving(bytes, nowNanos);
    }
    observer.onNext(response);
    observer.onCompleted();
  }

  private synchronized void onLeaving(int bytes, long nowNanos) {
    if (!ended) {
      answerBytes = bytes;
      movedNanos = nowNanos;
      leaving.add(this);
    }
  }

  @Override
  public synchronized long heldBytes() {
    return answerBytes;
  }

  @Override
  public synchronized long idleNanos(long nowNanos) {
    int before = window;
    window = responseFlow.window().getAsInt();
    if (window != before) {
      movedNanos = nowNanos;
    }
    return nowNanos - movedNanos;
  }

  @Override
  public void evict() {
    if (resets != null) {
      resets.cancel(new TimeoutException("Other calls need the memory of its unread answer."));
    }
  }

  @Override
  public void fail(FailureStatus status) {
    observer.onError(status.toException());
  }

  @Override
  public Trace trace() {
    return trace;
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
  public long deadlineNanos() {
    return deadlineNanos;
  }

  @Override
  public boolean isGone() {
    return observer.isCancelled();
  }

  @Override
  public void whenEnded(Runnable task) {
    synchronized (this) {
      if (!ended) {
        onEnd = task;
        return;
      }
    }
    task.run();
  }

  private void end() {
    Runnable task;
    synchronized (this) {
      ended = true;
      task = onEnd;
      if (answerBytes > 0) {
        leaving.remove(this);
      }
    }
    if (task != null) {
      task.run();
    }
  }
}
