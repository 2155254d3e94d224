package io.cairn.node.shard;

import io.cairn.replication.core.command.WriteId;
import io.cairn.replication.core.replica.WriteGuard;
import io.cairn.replication.core.replica.WriteResult;
import java.util.function.Consumer;

/**
 * A write with a {@link WriteGuard}. Every result is handed to a callback, on its {@link
 * ReplyLane}.
 */
public final class OwnWrite extends PendingWrite {
  private final Consumer<WriteResult> answer;
  private final Runnable flush;
  private final long deadlineNanos;

  public OwnWrite(
      ReplyLane lane,
      long beganNanos,
      long deadlineNanos,
      Consumer<WriteResult> answer,
      Runnable flush) {
    super(lane, beganNanos);
    this.answer = answer;
    this.flush = flush;
    this.deadlineNanos = deadlineNanos;
  }

  /** Proposes a write that the node makes itself. */
  public static void propose(
      Shard shard, ReplyLane lane, WriteGuard guard, Consumer<WriteResult> answer) {
    OwnWrite write = new OwnWrite(lane, System.nanoTime(), Long.MAX_VALUE, answer, () -> {});
    shard.propose(WriteId.NONE.proposal(guard, write), lane);
  }

  @Override
  protected void onWriteResult(WriteResult result) {
    answer.accept(result);
  }

  @Override
  protected long deadlineNanos() {
    return deadlineNanos;
  }

  @Override
  protected void flush() {
    flush.run();
  }
}
