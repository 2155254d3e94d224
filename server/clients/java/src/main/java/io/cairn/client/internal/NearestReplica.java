package io.cairn.client.internal;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the replica that answers fastest. Reads trigger the measurements, so a client that is
 * idle, calls only leaders, or ends within a second sends no probes. Thread-safe.
 */
final class NearestReplica {
  private static final long FIRST_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** A measurement is the fastest of this many probes. The first may have to connect. */
  private static final int PROBES = 3;

  private final LatencyRanking<Node> ranking = new LatencyRanking<>();
  private volatile long dueNanos = System.nanoTime();
  private long rounds; // guarded by this

  /** Returns the fastest node that can read from these replicas; null if none is known. */
  @Nullable Node ofOrNull(List<Node> replicas) {
    List<Node> order = ranking.order();
    for (int i = 0; i < order.size(); i++) { // an iterator would be allocated for each read
      Node node = order.get(i);
      if (node.forwards() || replicas.contains(node)) {
        return node;
      }
    }
    return null;
  }

  /**
   * Measures the nodes in the background, if that is due.
   *
   * @param preferred stays first unless another node is clearly faster
   */
  void maybeMeasure(List<Node> nodes, Node preferred) {
    if (nodes.size() > 1 && System.nanoTime() - dueNanos >= 0 && beginRound()) {
      List<Node> measured = new ArrayList<>(nodes);
      Collections.shuffle(measured); // so that clients spread over nodes that are equally near
      Collections.swap(measured, 0, Math.max(0, measured.indexOf(preferred)));
      measured.removeIf(node -> !node.hasAddress());
      ranking.keep(measured);
      measured.forEach(node -> measure(node, PROBES, LatencyRanking.NEVER_NANOS));
    }
  }

  private synchronized boolean beginRound() {
    long nowNanos = System.nanoTime();
    if (nowNanos - dueNanos < 0) {
      return false;
    }
    rounds++;
    dueNanos = nowNanos + (rounds <= 3 ? FIRST_PAUSE_NANOS : PAUSE_NANOS);
    return rounds > 1; // the first read only starts the clock
  }

  private void measure(Node node, int probes, long bestNanos) {
    if (probes == 0) {
      ranking.onMeasured(node, bestNanos);
      return;
    }
    Probe.send(
        node,
        TIMEOUT_NANOS,
        probe -> {
          if (probe.isInCluster()) {
            measure(node, probes - 1, Math.min(bestNanos, probe.tookNanos()));
            return;
          }
          ranking.onMeasured(node, LatencyRanking.NEVER_NANOS);
          if (probe.metSilence()) {
            node.reconnect();
            node.onLost();
            node.pulse().check();
          }
        });
  }

  void onFailed(Node node) {
    ranking.onFailed(node);
  }
}
