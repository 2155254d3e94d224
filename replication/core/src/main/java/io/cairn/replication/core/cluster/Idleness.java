package io.cairn.replication.core.cluster;

import io.cairn.replication.core.Timeouts;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.PeerMessage;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Decides when a node rests, which means that it slows its timers because nothing has happened for
 * some seconds. Each part that gets work or news calls {@link #disturb}. Any thread.
 */
public class Idleness {
  private final boolean isAllowed;
  private final AtomicInteger quietTicks = new AtomicInteger();

  /**
   * @param shortestTimeoutTicks the failure timeout or the lag timeout, whichever is shorter
   */
  public Idleness(long shortestTimeoutTicks) {
    isAllowed = shortestTimeoutTicks >= Timeouts.LEAST_TIMEOUT_TO_REST_TICKS;
  }

  public final boolean isResting() {
    return quietTicks.get() >= Timeouts.NODE_REST_TICKS;
  }

  /** Ends the rest, or puts it off. On a busy node this costs one read. */
  public final void disturb() {
    if (quietTicks.get() != 0 && quietTicks.getAndSet(0) >= Timeouts.NODE_REST_TICKS) {
      onRestEnded();
    }
  }

  /** Called by the thread that has ended the rest. */
  protected void onRestEnded() {}

  /** Notes work for a replica. Only the rare rounds of a shard at rest do not disturb. */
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
