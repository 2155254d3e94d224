package io.cairn.replication.core.cluster;

import io.cairn.replication.core.Timeouts;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.PeerMessage;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Detects that a node has been idle for some seconds, so that it can slow its timers to save CPU.
 * The node is then said to <i>rest</i>. Each component calls {@link #disturb} when it gets work or
 * news. Thread-safe.
 */
public class IdleDetector {
  private final boolean isAllowed;
  private final AtomicInteger quietTicks = new AtomicInteger();

  /**
   * @param shortestTimeoutTicks the failure timeout or the lag timeout, whichever is shorter
   */
  public IdleDetector(long shortestTimeoutTicks) {
    isAllowed = shortestTimeoutTicks >= Timeouts.MIN_TIMEOUT_TO_REST_TICKS;
  }

  public final boolean isResting() {
    return quietTicks.get() >= Timeouts.NODE_REST_TICKS;
  }

  /** Ends the idle state, or restarts the wait for it. On a busy node this costs one read. */
  public final void disturb() {
    if (quietTicks.get() != 0 && quietTicks.getAndSet(0) >= Timeouts.NODE_REST_TICKS) {
      onRestEnded();
    }
  }

  /** Called by the thread that has ended the rest. */
  protected void onRestEnded() {}

  /**
   * Notes an input for a replica. Each input counts as activity, except for the rare heartbeat
   * rounds of an idle shard.
   */
  public final void onInput(Input input) {
    boolean isRound =
        input instanceof Input.Received received
            && (received.message() instanceof PeerMessage.Ack
                || (received.message() instanceof PeerMessage.Append append
                    && append.restTicks() > 0));
    if (!isRound) {
      disturb();
    }
  }

  public final void onTick() {
    if (isAllowed && !isResting()) {
      quietTicks.incrementAndGet();
    }
  }
}
