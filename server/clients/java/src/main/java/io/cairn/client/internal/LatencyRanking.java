package io.cairn.client.internal;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Ranks nodes by their round-trip time. A node overtakes another only if it was clearly faster in
 * the last two measurements of both, so neither jitter nor a single pause changes the order.
 * Thread-safe.
 */
final class LatencyRanking<N> {
  /** The round trip of a node that does not serve. */
  static final long NEVER_NANOS = TimeUnit.DAYS.toNanos(1);

  private static final long MARGIN_NANOS = TimeUnit.MICROSECONDS.toNanos(500);

  private record Trips(long lastNanos, long earlierNanos) {}

  private final Map<N, Trips> trips = new HashMap<>(); // guarded by this
  private volatile List<N> order = List.of();

  /** Returns the nodes, the fastest first. */
  List<N> order() {
    return order;
  }

  /** Drops all other nodes, and adds the new ones at the end. */
  synchronized void keep(List<N> nodes) {
    List<N> next = new ArrayList<>(order);
    next.retainAll(nodes);
    nodes.stream().filter(node -> !order.contains(node)).forEach(next::add);
    trips.keySet().retainAll(nodes);
    order = List.copyOf(next);
  }

  synchronized void onMeasured(N measured, long nanos) {
    Trips before = trips.get(measured);
    trips.put(measured, new Trips(nanos, before == null ? 0 : before.lastNanos));
    List<N> next = new ArrayList<>();
    List<N> rest = new ArrayList<>(order);
    while (!rest.isEmpty()) {
      N best = rest.getFirst();
      for (N node : rest) {
        best = overtakes(node, best) ? node : best;
      }
      rest.remove(best);
      next.add(best);
    }
    order = List.copyOf(next);
  }

  private boolean overtakes(N node, N other) {
    Trips own = trips.get(node);
    Trips others = trips.get(other);
    return own != null
        && others != null
        && own.earlierNanos > 0
        && Math.max(own.lastNanos, own.earlierNanos) * 3 / 2 + MARGIN_NANOS
            < Math.min(others.lastNanos, others.earlierNanos);
  }

  /** Ranks a node last, until two measurements show that it is fast again. */
  synchronized void onFailed(N node) {
    List<N> next = new ArrayList<>(order);
    if (next.remove(node)) {
      next.add(node);
      trips.put(node, new Trips(NEVER_NANOS, NEVER_NANOS));
      order = List.copyOf(next);
    }
  }
}
