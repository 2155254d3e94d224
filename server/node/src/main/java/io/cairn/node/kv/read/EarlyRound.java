package io.cairn.node.kv.read;

import io.cairn.node.shard.PendingRead;
import io.cairn.node.shard.ReplyLane;
import io.cairn.replication.core.replica.WriteResult;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A round with the followers that a read asks for before it goes to the disk. Both run at the same
 * time, and the one that ends last goes on with the call.
 */
abstract class EarlyRound extends PendingRead {
  private final AtomicBoolean hasOneEnded = new AtomicBoolean();

  EarlyRound(ReplyLane lane, long beganNanos) {
    super(lane, beganNanos);
  }

  /** Called on the lane if the round has ended last, whether it was confirmed or refused. */
  abstract void goOn();

  /** Notes the end of the disk read. Returns true if the round has ended before. Any thread. */
  final boolean onRead() {
    return hasOneEnded.getAndSet(true);
  }

  @Override
  protected final boolean takesAnswer() {
    return hasOneEnded.getAndSet(true);
  }

  @Override
  protected final void onReadable() {
    goOn();
  }

  @Override
  protected final void onRefused(WriteResult.Refusal reason) {
    goOn();
  }
}
