package io.cairn.node.shard;

import io.cairn.node.flow.WorkQueue;
import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.WriteResult;
import org.jspecify.annotations.Nullable;

/** A write that waits for its result. */
public abstract non-sealed class PendingWrite extends PendingCall {
  private static final WriteResult.Unknown FAILED =
      new WriteResult.Unknown(WriteResult.UnknownReason.STOPPED);

  private @Nullable WriteResult result;

  /** Its place in the {@link WriteQueue}; null unless it is queued. */
  @Nullable WorkQueue queue;

  int queuedBytes;
  long ticket;

  protected PendingWrite(ReplyLane lane, long beganNanos) {
    super(lane, beganNanos);
  }

  /** Returns the write that waits for the proposal's result. */
  static PendingWrite of(Proposal proposal) {
    return (PendingWrite) proposal.context();
  }

  /**
   * Stores the write's result. Called by the thread that steps the replica. Handing this call to
   * its {@link ReplyLane} makes the result visible to that lane's thread.
   */
  final void settle(WriteResult settled) {
    result = settled;
  }

  @Override
  final void refuse(WriteResult.Refusal reason) {
    result = new WriteResult.Refused(reason);
  }

  final boolean isConfirmed() {
    return result instanceof WriteResult.Confirmed;
  }

  /**
   * When the client stops waiting, by {@link System#nanoTime}; {@link Long#MAX_VALUE} for never.
   */
  protected long deadlineNanos() {
    return Long.MAX_VALUE;
  }

  @Override
  final void answer(boolean failed) {
    WriteResult settled = Invariant.checkPresent(result, "a call is answered once it is settled");
    onWriteResult(failed && settled instanceof WriteResult.Confirmed ? FAILED : settled);
  }

  /** Called on the write's {@link ReplyLane}. Must not throw. */
  protected abstract void onWriteResult(WriteResult result);
}
