package io.cairn.node.request;

import io.cairn.api.FailureStatus;
import io.cairn.node.access.Access;
import io.cairn.node.access.Principals;
import io.cairn.node.flow.InputWait;
import io.cairn.node.trace.Trace;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.micrometer.core.instrument.Timer;
import java.util.concurrent.TimeUnit;

/** Receives the answer to a request that came as a single gRPC call. */
public final class UnaryCaller<R> implements Caller<R> {
  private final ServerCallStreamObserver<R> observer;
  private final Timer timer;
  private final String principal = Principals.current();
  private final Trace trace = Access.currentTrace();
  private final long arrivedNanos = System.nanoTime();
  private final long deadlineNanos;
  private final boolean isLate;
  private final boolean isBacklogged;

  public UnaryCaller(StreamObserver<R> observer, Timer timer) {
    this.observer = (ServerCallStreamObserver<R>) observer;
    this.timer = timer;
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
   * True if the call is to be refused because of its {@link InputWait}. A standing backlog sheds
   * only work that costs more than a refusal. So a read may still be answered from memory, but has
   * no time left for the disk.
   */
  boolean isShed(Call.Access access) {
    return isLate || (isBacklogged && access == Call.Access.WRITE);
  }

  @Override
  public void answer(R response) {
    timer.record(System.nanoTime() - arrivedNanos, TimeUnit.NANOSECONDS);
    observer.onNext(response);
    observer.onCompleted();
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
    observer.setOnCloseHandler(task);
    observer.setOnCancelHandler(task);
  }

  @Override
  public void flush() {}
}
