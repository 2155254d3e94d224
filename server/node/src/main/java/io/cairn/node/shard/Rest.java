package io.cairn.node.shard;

import io.cairn.node.config.NodeConfig;
import io.cairn.node.thread.NodeThread;
import io.cairn.node.thread.Ticker;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.PeerMessage;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;

/**
 * Slows the timers of a node on which nothing has happened for some seconds. Each part that gets
 * work or news calls {@link #disturb}, which returns all timers to their usual pace at once. Any
 * thread.
 */
public final class Rest {
  /** More than a shard needs to slow its rounds. */
  static final int AFTER_TICKS = 120;

  /** A node with shorter timeouts never rests, because they need each tick on time. */
  private static final long LEAST_TIMEOUT_MILLIS = 1_000;

  private final boolean isAllowed;
  private final AtomicInteger quietTicks = new AtomicInteger();
  private final List<Ticker> tickers = new CopyOnWriteArrayList<>();

  Rest(NodeConfig.Replication config) {
    isAllowed =
        Math.min(config.failureTimeoutMillis(), config.lagTimeoutMillis()) >= LEAST_TIMEOUT_MILLIS;
  }

  /**
   * Runs a task regularly.
   *
   * @param periodsAtRest the number of periods between two runs while the node rests
   * @param task gets the number of periods for which this run stands
   */
  public void every(NodeThread thread, long periodMillis, int periodsAtRest, IntConsumer task) {
    Ticker ticker =
        new Ticker(
            thread,
            periodMillis,
            slept -> {
              task.accept(isResting() ? slept : 1); // new work must not age by the time before it
              return isResting() ? periodsAtRest : 1;
            });
    tickers.add(ticker);
    ticker.wake();
  }

  public boolean isResting() {
    return quietTicks.get() >= AFTER_TICKS;
  }

  /** Ends the rest, or puts it off. On a busy node this costs one read. */
  public void disturb() {
    if (quietTicks.get() != 0 && quietTicks.getAndSet(0) >= AFTER_TICKS) {
      tickers.forEach(Ticker::wake);
    }
  }

  /** Notes work for a replica. Only the rare rounds of a shard at rest do not disturb. */
  void onInput(Object input) {
    boolean isRound =
        input instanceof Input.Received received
            && (received.message() instanceof PeerMessage.Ack
                || (received.message() instanceof PeerMessage.Append append
                    && append.restTicks() > 0));
    if (!isRound) {
      disturb();
    }
  }

  void onTick() {
    if (isAllowed && !isResting()) {
      quietTicks.incrementAndGet();
    }
  }
}
