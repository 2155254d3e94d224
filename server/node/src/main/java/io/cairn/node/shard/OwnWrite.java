package io.cairn.node.kv.write;

import io.cairn.node.shard.PendingWrite;
import io.cairn.node.shard.ReplyLane;
import io.cairn.node.shard.Shard;
import io.cairn.replication.core.command.WriteId;
import io.cairn.replication.core.replica.Guard;
import io.cairn.replication.core.replica.WriteResult;
import java.util.function.Consumer;

/** A write with a {@link Guard}. Every result is handed to a callback, on its {@link ReplyLane}. */
public final class OwnWrite extends PendingWrite {
  private final Consumer<WriteResult> answer;
  private final Runnable flush;

  public OwnWrite(ReplyLane lane, long beganNanos, Consumer<WriteResult> answer, Runnable flush) {
    super(lane, beganNanos);
    this.answer = answer;
    this.flush = flush;
  }

  /** Proposes a write that the node makes itself. */
  public static void propose(
      Shard shard, ReplyLane lane, Guard guard, Consumer<WriteResult> answer) {
    OwnWrite write = new OwnWrite(lane, System.nanoTime(), answer, () -> {});
    shard.propose(WriteId.NONE.proposal(guard, write), lane);
  }

  @Override
  public void onConfirmed(WriteResult.Confirmed confirmed) {
    answer.accept(confirmed);
  }

  @Override
  public void onRefused(WriteResult.Refused refused) {
    answer.accept(refused);
  }

  @Override
  public void onBelowLevel(WriteResult.BelowLevel below) {
    answer.accept(below);
  }

  @Override
  public void onUnknown(WriteResult.Unknown unknown) {
    answer.accept(unknown);
  }

  @Override
  public void onNotMet(WriteResult.NotMet notMet) {
    answer.accept(notMet);
  }

  @Override
  public void onLookAgain(WriteResult.LookAgain again) {
    answer.accept(again);
  }

  @Override
  protected void flush() {
    flush.run();
  }
}
