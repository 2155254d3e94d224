package io.cairn.node.request;

import io.cairn.api.FailureStatus;
import io.cairn.node.access.CallOrigin;
import io.cairn.node.trace.Trace;
import io.cairn.v1.PipelineAnswer;
import io.cairn.v1.PipelineOperation;
import io.micrometer.core.instrument.Timer;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Receives the answer to one operation of a {@link PipelineStream}, and queues it on that stream.
 * The first answer or failure wins, so a result that comes after the timeout is dropped. It is also
 * the operation's {@link Trace}, and lives until its answer is sent.
 */
final class PipelinedCaller<R> extends Trace implements Caller<R> {
  private final PipelineStream stream;
  private final PipelineOperation operation;
  private final long bytes;
  private final long arrivedNanos;
  private final long deadlineNanos;
  private final @Nullable Timer timer;
  private final BiConsumer<PipelineAnswer.Builder, R> setter;
  private final AtomicBoolean answered = new AtomicBoolean();
  private @Nullable Runnable onEnd; // guarded by this
  private boolean ended; // guarded by this
  private volatile @Nullable PipelineAnswer answer;

  /**
   * @param bytes the operation's size, which counts towards {@code limits.max-pipelined}
   * @param deadlineNanos {@link Long#MAX_VALUE} for none
   * @param timer null if the operation is being refused
   * @param setter puts the response into the answer
   */
  PipelinedCaller(
      PipelineStream stream,
      PipelineOperation operation,
      long bytes,
      long arrivedNanos,
      long deadlineNanos,
      @Nullable Timer timer,
      BiConsumer<PipelineAnswer.Builder, R> setter) {
    this.stream = stream;
    this.operation = operation;
    this.bytes = bytes;
    this.arrivedNanos = arrivedNanos;
    this.deadlineNanos = deadlineNanos;
    this.timer = timer;
    this.setter = setter;
  }

  @Override
  public void answer(R response) {
    if (answered.compareAndSet(false, true)) {
      PipelineAnswer.Builder made = PipelineAnswer.newBuilder().setId(id());
      setter.accept(made, response);
      queueAnswer(made.build());
    }
  }

  @Override
  public void fail(FailureStatus status) {
    if (answered.compareAndSet(false, true)) {
      queueAnswer(PipelineAnswer.newBuilder().setId(id()).setFailure(status.toAnswer()).build());
    }
  }

  private void queueAnswer(PipelineAnswer made) {
    answer = made;
    stream.answered(this);
  }

  @Override
  public Trace trace() {
    return this;
  }

  @Override
  public String principal() {
    return stream.principalOf(operation);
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
    boolean already;
    synchronized (this) {
      onEnd = task;
      already = ended;
    }
    if (already) {
      task.run();
    }
  }

  @Override
  public void flush() {
    stream.flush();
  }

  long id() {
    return operation.getId();
  }

  long bytes() {
    return bytes;
  }

  @Override
  public long deadlineNanos() {
    return deadlineNanos;
  }

  /** The answer, or null while it is not known. */
  @Nullable PipelineAnswer answerOrNull() {
    return answer;
  }

  /** Records the operation's latency, unless it failed. Called when its answer is sent. */
  void count(long nowNanos, @Nullable CallOrigin origin) {
    if (timer == null) {
      return;
    }
    PipelineAnswer sent = Objects.requireNonNull(answer);
    if (!sent.hasFailure() && !Answers.hasQueued(sent.getPut())) {
      timer.record(nowNanos - arrivedNanos, TimeUnit.NANOSECONDS);
    }
    if (origin != null) {
      origin.onAnswer(operation, sent, arrivedNanos, nowNanos, this);
    }
  }

  /** Called when the answer has been sent, or the stream is gone. */
  void end() {
    answered.set(true);
    Runnable task;
    synchronized (this) {
      ended = true;
      task = onEnd;
    }
    if (task != null) {
      task.run();
    }
  }
}
