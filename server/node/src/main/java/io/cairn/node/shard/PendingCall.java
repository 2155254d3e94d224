package io.cairn.node.shard;

/**
 * A call that waits for the replica: the context of a proposal or of a read barrier. It is answered
 * once, on its {@link ReplyLane}.
 */
public abstract sealed class PendingCall permits PendingWrite, PendingRead {
  private final ReplyLane lane;
  private final long beganNanos;

  /** The era in which a {@link HoldRule} released it; 0 if none did. */
  long era;

  /**
   * @param beganNanos time at which the request arrived, by {@link System#nanoTime}
   */
  PendingCall(ReplyLane lane, long beganNanos) {
    this.lane = lane;
    this.beganNanos = beganNanos;
  }

  /**
   * Gives the answer. Runs on the call's {@link ReplyLane}, once its result is known.
   *
   * @param failed true if the node has failed since, so that nothing may be confirmed
   */
  abstract void answer(boolean failed);

  /**
   * Sends the answer. Runs on the call's {@link ReplyLane}, after {@link #answer} has run for all
   * calls of the same batch. Must not throw.
   */
  protected void flush() {}

  public final ReplyLane lane() {
    return lane;
  }

  protected final long beganNanos() {
    return beganNanos;
  }
}
