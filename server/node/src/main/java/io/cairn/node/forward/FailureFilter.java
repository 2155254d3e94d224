package io.cairn.node.forward;

import io.cairn.node.request.Caller;
import io.cairn.node.trace.Trace;

/** Wraps a caller, to intercept the failures of its request before the caller gets them. */
abstract class FailureFilter<R> implements Caller<R> {
  final Caller<R> caller;

  FailureFilter(Caller<R> caller) {
    this.caller = caller;
  }

  @Override
  public void answer(R response) {
    caller.answer(response);
  }

  @Override
  public Trace trace() {
    return caller.trace();
  }

  @Override
  public String principal() {
    return caller.principal();
  }

  @Override
  public long deadlineNanos() {
    return caller.deadlineNanos();
  }

  @Override
  public long arrivedNanos() {
    return caller.arrivedNanos();
  }

  @Override
  public boolean isGone() {
    return caller.isGone();
  }

  @Override
  public void whenEnded(Runnable task) {
    caller.whenEnded(task);
  }

  @Override
  public void flush() {
    caller.flush();
  }
}
