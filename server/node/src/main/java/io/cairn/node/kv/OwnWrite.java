package io.cairn.node.kv;

import io.cairn.node.shard.PendingWrite;
import io.cairn.node.shard.ReplyLane;
import io.cairn.node.shard.Shard;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.Guard;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.WriteResult;
import java.util.function.Consumer;

/**
 * A write that the node makes itself. Every result, including a refusal, is delivered on its {@link
 * ReplyLane}.
 */
final class OwnWrite extends PendingWrite {
  private final Consumer<WriteResult> answer;

  private OwnWrite(ReplyLane lane, Consumer<WriteResult> answer) {
    super(lane, System.nanoTime());
    this.answer = answer;
  }

  static void propose(Shard shard, ReplyLane lane, Guard guard, Consumer<WriteResult> answer) {
    OwnWrite write = new OwnWrite(lane, answer);
    shard.propose(new Proposal(guard, Operation.NO_CLIENT, 0, 0, true, write), lane);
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
  protected void flush() {}
}
