package io.cairn.node.transport;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when a node that no longer serves sends GOAWAY to plain gRPC stubs, which do not check
 * its health as Cairn's clients do. A load balancer chooses a node only once for each connection,
 * so the stubs would otherwise stay for as long as the fault lasts.
 *
 * <p>GOAWAY is repeated, because the balancer may not have noticed the fault yet, and route some
 * stubs back. Used by the thread that ticks.
 */
public final class GoAwayPolicy {
  private static final Logger LOG = LoggerFactory.getLogger(GoAwayPolicy.class);

  /** Gives a balancer's health check time, and limits how often a stub has to reconnect. */
  static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(3);

  private enum State {
    STARTING,
    SERVING,
    CUT_OFF,
    DISMISSING
  }

  private State state = State.STARTING;
  private long dueNanos;

  /** Returns true if the stubs must be sent away now. */
  public boolean isDue(List<String> servingProblems, long nowNanos) {
    if (servingProblems.isEmpty()) {
      state = State.SERVING;
    } else if (state == State.SERVING) {
      state = State.CUT_OFF;
      dueNanos = nowNanos + PAUSE_NANOS;
    } else if (state != State.STARTING && nowNanos - dueNanos >= 0) {
      if (state == State.CUT_OFF) {
        LOG.info("{} It asks plain gRPC stubs to reconnect", servingProblems.getFirst());
      }
      state = State.DISMISSING;
      dueNanos = nowNanos + PAUSE_NANOS;
      return true;
    }
    return false;
  }
}
