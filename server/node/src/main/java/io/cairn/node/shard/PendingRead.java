package io.cairn.node.shard;

import io.cairn.replication.core.replica.ReadBarrier;
import io.cairn.replication.core.replica.WriteResult;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A read that waits until the replica allows it (a read barrier). It is answered on its {@link
 * ReplyLane}. No method may throw.
 */
public abstract non-sealed class PendingRead extends PendingCall {
  private WriteResult.@Nullable Refusal refusal;

  protected PendingRead(ReplyLane lane, long beganNanos) {
    super(lane, beganNanos);
  }

  /** Returns the read that waits at the barrier. */
  static PendingRead at(ReadBarrier barrier) {
    return (PendingRead) barrier.context();
  }

  /** Returns a read that passes its outcome to a callback, and has no answer to flush. */
  public static PendingRead of(
      ReplyLane lane, Runnable onReadable, Consumer<WriteResult.Refusal> onRefused) {
    return of(lane, System.nanoTime(), onReadable, onRefused, () -> {});
  }

  /** Returns a read that passes its outcome to a callback, and then flushes its caller's answer. */
  public static PendingRead of(
      ReplyLane lane,
      long beganNanos,
      Runnable onReadable,
      Consumer<WriteResult.Refusal> onRefused,
      Runnable flush) {
    return new PendingRead(lane, beganNanos) {
      @Override
      protected void onReadable() {
        onReadable.run();
      }

      @Override
      protected void onRefused(WriteResult.Refusal reason) {
        onRefused.accept(reason);
      }

      @Override
      protected void flush() {
        flush.run();
      }
    };
  }

  /** Called when the read may answer with the values that it saw, or may read the store now. */
  protected abstract void onReadable();

  protected abstract void onRefused(WriteResult.Refusal reason);

  @Override
  final void refuse(WriteResult.Refusal reason) {
    refusal = reason;
  }

  @Override
  final void answer(boolean failed) {
    WriteResult.Refusal reason = refusal;
    if (reason != null) {
      onRefused(reason);
    } else if (failed) {
      onRefused(WriteResult.Refusal.NOT_SERVING);
    } else {
      onReadable();
    }
  }
}
