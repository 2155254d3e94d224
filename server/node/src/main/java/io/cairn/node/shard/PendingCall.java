package io.cairn.node.shard;

import io.cairn.node.trace.Breakdown;
import io.cairn.node.trace.Stage;
import io.cairn.node.trace.Wait;
import io.cairn.replication.core.replica.WriteResult;
import org.jspecify.annotations.Nullable;

/**
 * A client's write or read that waits for a replica. It travels through the replica as the context
 * of a proposal (a write) or of a read barrier (a read's request for permission to answer). It is
 * answered once, on its {@link ReplyLane}, which leads back to the thread on which it arrived.
 *
 * <p>{@code ReplicaDriver} records when the call was <i>taken</i> from the queue, <i>resumed</i>
 * after being blocked, <i>settled</i> (its result is known), and <i>released</i> by backpressure.
 * If the call turns out slow, {@link #explain} derives from these times what it waited for.
 */
public abstract sealed class PendingCall extends Wait permits PendingWrite, PendingRead {
  private final ReplyLane lane;
  private final long beganNanos;

  /**
   * Lets the lane count its writes in flight, which decides whether new writes wait to form a
   * larger record ({@link LingerPolicy}). The lane restarts that count when a shard stalls, and
   * numbers the periods between restarts. This is the period in which the call was handed to the
   * replica; 0 if the call was not counted.
   */
  long era;

  // The call's progress through the replica, recorded by the thread that runs the replica

  /** The record of when the replica's disk and followers stalled. Null until it takes the call. */
  private @Nullable ReplicaStalls stalls;

  /**
   * The log offset that the call waits for. For a write, the log's end when it was accepted serves
   * as an approximation.
   */
  private long neededOffset;

  /** The stage that blocked the call before the replica could process it; null if none did. */
  private @Nullable Stage blockedBy;

  /** The stage that finished last, and so completed the call. */
  private Stage endedBy = Stage.OTHER;

  /** The node whose acknowledgement completed the call, if a follower's did. */
  private int endedByPeer = Breakdown.NO_PEER;

  private long takenNanos;
  private long resumedNanos;
  private long settledNanos;
  private long releasedNanos;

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

  /**
   * Called once the answer is known, by the thread that steps the replica, so it must be quick.
   *
   * @return false if nobody waits for the answer, which saves the lane a wake-up
   */
  protected boolean takesAnswer() {
    return true;
  }

  /**
   * Stores why the call is refused. Called by the thread that steps the replica. Handing this call
   * to its {@link ReplyLane} makes the reason visible to that lane's thread.
   */
  abstract void refuse(WriteResult.Refusal reason);

  final void onTaken(ReplicaStalls ofReplica, long offset, long nowNanos) {
    neededOffset = offset;
    takenNanos = nowNanos;
    stalls = ofReplica;
  }

  final void onBlocked(Stage stage) {
    blockedBy = stage;
  }

  final void onResumed(long offset, long nowNanos) {
    neededOffset = offset;
    resumedNanos = nowNanos;
  }

  final void endsBy(Stage stage, int peer) {
    endedBy = stage;
    endedByPeer = peer;
  }

  final void onSettled(long nowNanos) {
    settledNanos = nowNanos;
  }

  /** Called when the answer may leave, which {@link Pacing} may have put off. */
  final void onReleased(long nowNanos) {
    releasedNanos = nowNanos;
  }

  /**
   * Attributes the call's time to stages. The disk and the followers work in parallel, so their
   * recorded stalls are attributed first, and the rest of the wait goes to whichever finished last.
   */
  @Override
  protected final void explain(Breakdown time) {
    ReplicaStalls known = stalls;
    if (known == null) {
      time.claim(Stage.ADMISSION, Breakdown.NO_PEER, takenNanos, takenNanos);
      return;
    }
    if (blockedBy != null) {
      long untilNanos = resumedNanos == 0 ? settledNanos : resumedNanos;
      time.claim(blockedBy, Breakdown.NO_PEER, takenNanos, untilNanos);
    }
    known.disk.explain(time, takenNanos, settledNanos, neededOffset);
    if (endedBy != Stage.FSYNC) { // otherwise the followers were done, or were not needed
      // A read waits for the followers to confirm that this node still leads. So any stall of a
      // follower counts, whatever the offset at which that follower was stuck.
      long offset = this instanceof PendingRead ? Long.MAX_VALUE : neededOffset;
      known.followers.explain(time, takenNanos, settledNanos, offset);
    }
    time.claim(endedBy, endedByPeer, takenNanos, settledNanos);
    time.claim(Stage.BACKPRESSURE, Breakdown.NO_PEER, settledNanos, releasedNanos);
  }

  public final ReplyLane lane() {
    return lane;
  }

  protected final long beganNanos() {
    return beganNanos;
  }
}
