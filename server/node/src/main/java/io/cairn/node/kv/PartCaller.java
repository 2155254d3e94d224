package io.cairn.node.kv;

import io.cairn.api.FailureStatus;
import io.cairn.node.request.Caller;
import java.util.function.Consumer;

/** Receives the answer to a request that this node has made itself. */
final class PartCaller<R> implements Caller<R> {
  private final Consumer<R> answer;
  private final Consumer<FailureStatus> failure;
  private final long arrivedNanos = System.nanoTime();

  PartCaller(Consumer<R> answer, Consumer<FailureStatus> failure) {
    this.answer = answer;
    this.failure = failure;
  }

  @Override
  public void answer(R response) {
    answer.accept(response);
  }

  @Override
  public void fail(FailureStatus status) {
    failure.accept(status);
  }

  @Override
  public long arrivedNanos() {
    return arrivedNanos;
  }

  @Override
  public boolean isGone() {
    return false;
  }

  /** Never runs the task: calls with this caller hold nothing to release. */
  @Override
  public void whenEnded(Runnable task) {}

  @Override
  public void flush() {}
}
