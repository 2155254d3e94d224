package io.cairn.replication.simulator.node;

import io.cairn.replication.core.cluster.ClockExchange;
import io.cairn.replication.core.cluster.ClusterClock;
import io.cairn.replication.simulator.world.Shape;
import java.util.function.LongConsumer;

/**
 * The time of day in one process. If the run {@linkplain Shape#comparesClocks compares clocks}, it
 * is that of the product's {@link ClusterClock}, and otherwise the node's own.
 */
final class SimulatedClock implements ClockExchange.Host {
  private final SimulatedProcess process;
  private final boolean compares;
  private final ClusterClock clock;
  private final ClockExchange exchange;

  SimulatedClock(SimulatedProcess process) {
    this.process = process;
    compares = process.world.shape.comparesClocks();
    clock =
        new ClusterClock(
            process.node()::wallMillis, () -> Math.floorDiv(process.nanos(), 1_000_000));
    exchange =
        new ClockExchange(clock, process.nodeId(), process.cluster.voters(), process.agent(), this);
  }

  void start() {
    if (compares) {
      process.every(ClockExchange.ASK_EVERY_MILLIS, exchange::askAll);
    }
  }

  /** True if the process may register. */
  boolean isSettled() {
    return !compares || exchange.isSettled();
  }

  void onMetadata() {
    if (compares) {
      exchange.askNewNodes();
    }
  }

  long millis() {
    return timeOfDay(clock.millis());
  }

  long earliestMillis() {
    return timeOfDay(clock.earliestMillis());
  }

  private long timeOfDay(long agreedMillis) {
    long ownMillis = process.node().wallMillis();
    return compares ? process.cluster.parts.timeOfDay(agreedMillis, ownMillis) : ownMillis;
  }

  @Override
  public void readClock(int nodeId, long timeoutMillis, LongConsumer then, Runnable otherwise) {
    process.<Long>call(
        nodeId,
        timeoutMillis,
        (other, answer) -> answer.accept(other.node().wallMillis()),
        wallMillis -> {
          if (wallMillis == null) {
            otherwise.run();
          } else {
            then.accept(wallMillis);
          }
        });
  }
}
