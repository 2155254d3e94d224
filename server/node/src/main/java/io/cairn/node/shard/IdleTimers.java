package io.cairn.node.shard;

import io.cairn.node.config.NodeConfig;
import io.cairn.node.thread.NodeThread;
import io.cairn.node.thread.Ticker;
import io.cairn.replication.core.Timeouts;
import io.cairn.replication.core.cluster.IdleDetector;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.IntConsumer;

/**
 * The timers that slow down while the node is idle (<i>rests</i>), and return to their normal
 * period as soon as there is work. Thread-safe.
 */
public final class IdleTimers extends IdleDetector {
  private final List<Ticker> tickers = new CopyOnWriteArrayList<>();

  IdleTimers(NodeConfig.Replication config) {
    super(
        Math.min(config.failureTimeoutMillis(), config.lagTimeoutMillis()) / Timeouts.TICK_MILLIS);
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

  @Override
  protected void onRestEnded() {
    tickers.forEach(Ticker::wake);
  }
}
