package io.cairn.node.random;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.node.CairnNode;
import io.cairn.node.shard.Shard;
import io.cairn.replication.core.replica.ReplicaStatus;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Interrupts the test when a node has stopped, so that it does not wait for answers in vain. */
final class StopAlarm implements AutoCloseable {
  private final List<CairnNode> nodes;
  private final Thread test = Thread.currentThread();
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

  StopAlarm(List<CairnNode> nodes) {
    this.nodes = nodes;
    var unusedTask = timer.scheduleWithFixedDelay(this::maybeRing, 1, 1, TimeUnit.SECONDS);
  }

  private void maybeRing() {
    if (!reasons().isEmpty()) {
      test.interrupt();
      timer.shutdown();
    }
  }

  private List<String> reasons() {
    return nodes.stream().map(CairnNode::failureOrNull).filter(Objects::nonNull).toList();
  }

  void requireSilence() {
    assertThat(reasons()).as("why nodes have stopped").isEmpty();
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    text.append(reasons().isEmpty() ? "No node has stopped." : "A node has stopped: " + reasons());
    for (CairnNode node : nodes) {
      for (Shard shard : node.shards()) {
        ReplicaStatus status = shard.status();
        text.append(
            String.format(
                Locale.ROOT,
                "%n  node %d, shard %d: %s in epoch %d, in sync %s, committed %d of %d",
                node.identity().nodeId(),
                shard.number(),
                status.role(),
                status.epoch(),
                status.isr(),
                status.highWatermark(),
                status.logEndOffset()));
      }
    }
    return text.toString();
  }

  @Override
  public void close() {
    timer.shutdownNow();
    Thread.interrupted(); // the nodes must still be closed
  }
}
