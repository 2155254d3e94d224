package io.cairn.node.shard;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.position.Frontier.Span;
import org.jspecify.annotations.Nullable;

/** The first step of a cut, which waits until the replica has paused its writes. */
public abstract class PendingPause extends PendingRead {
  private @Nullable Span bound;

  protected PendingPause(ReplyLane lane, long beganNanos) {
    super(lane, beganNanos);
  }

  /** Called with the shard's keys and the end of its log. */
  protected abstract void onPaused(Span end);

  /** Stores the answer, in the same way as {@link #refuse}. */
  final void settle(Span end) {
    bound = end;
  }

  @Override
  protected final void onReadable() {
    onPaused(Invariant.checkPresent(bound, "the bound of a pause that is not refused"));
  }
}
