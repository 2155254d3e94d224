package io.cairn.client.internal;

import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Tracks the attempts that keep waiting for a slow leader instead of timing out, and ends those
 * whose wait is hopeless. Thread-safe.
 *
 * <p>Two kinds of attempt wait like this. Writes and large requests wait while their connection is
 * alive, because a retry would only add to the leader's load. <i>Patient</i> calls wait even if the
 * connection is silent, because a retry could not recover their answer, such as the previous value
 * of a key.
 *
 * <p>The leader may be partitioned from the cluster, so after a second the client keeps fetching
 * the shard map from the nodes in turn. It ends such an attempt if another node leads. It also ends
 * it if its connection is silent and there is another <i>path</i> to the leader: a new connection
 * that answers, or a detour through a node that forwards the call.
 */
final class SlowLeaderCalls {
  /** An attempt is slow after this time. The attempts are checked four times as often. */
  private static final long SLOW_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final class Attempt {
    final Call<?, ?, ?> call;
    final Node node;

    /**
     * Tracks the connection on which the attempt was sent. {@code node.pulse()} tracks the node's
     * current connection, which may be a newer one.
     */
    final ConnectionLiveness pulse;

    final long sentNanos;

    /**
     * True if the previous check found another path. The attempt ends only at the next check, by
     * which time a node that was only paused has answered.
     */
    volatile boolean hadOtherPath;

    Attempt(Call<?, ?, ?> call, Node node, ConnectionLiveness pulse, long sentNanos) {
      this.call = call;
      this.node = node;
      this.pulse = pulse;
      this.sentNanos = sentNanos;
    }

    long waitedNanos() {
      return System.nanoTime() - sentNanos;
    }

    /**
     * True if the attempt is slow enough to look for another leader. That is not needed at a node
     * that forwards calls, which finds the next leader by itself, unless that node cannot serve
     * ({@code isDeadEnd}) or has stopped answering ({@code isBeating} is false).
     */
    boolean needsMap() {
      return waitedNanos() >= SLOW_NANOS
          && (!node.forwards() || pulse.isDeadEnd() || !pulse.isBeating());
    }
  }

  private final CallState client;
  private final Map<Exchange, Attempt> attempts = new ConcurrentHashMap<>();

  /**
   * True while a check is scheduled. One check serves all calls, because a timer for each would
   * keep the requests of finished calls in memory.
   */
  private final AtomicBoolean isCheckPlanned = new AtomicBoolean();

  SlowLeaderCalls(CallState client) {
    this.client = client;
  }

  /** Watches an attempt until it is over. */
  void add(
      Exchange exchange, Call<?, ?, ?> call, Node node, ConnectionLiveness pulse, long sentNanos) {
    if (!attempts.containsKey(exchange)) {
      attempts.put(exchange, new Attempt(call, node, pulse, sentNanos));
      maybePlanCheck();
    }
  }

  void remove(Exchange exchange) {
    attempts.remove(exchange);
  }

  private void maybePlanCheck() {
    if (!attempts.isEmpty() && isCheckPlanned.compareAndSet(false, true)) {
      Deadlines.runLater(this::check, SLOW_NANOS / 4);
    }
  }

  private void check() {
    attempts.keySet().removeIf(Exchange::isOver);
    isCheckPlanned.set(false);
    maybePlanCheck();
    attempts.forEach(this::checkPath);
    Set<Node> slow = new HashSet<>();
    attempts.values().stream().filter(Attempt::needsMap).forEach(each -> slow.add(each.node));
    if (!slow.isEmpty()) {
      slow.forEach(Node::onSlow);
      // Fetches the map from the next node in turn, but skips the nodes that are silent or cannot
      // serve, and those that have not answered since a call failed at them.
      slow.removeIf(node -> node.pulse().isBeating() && !node.pulse().isDeadEnd());
      client.detours().addLost(slow);
      client.nodes().leave(client.nodes().preferred(), slow);
      client.cluster().refresh();
    }
  }

  /**
   * Ends an attempt whose connection is silent, if there is another path to its leader. A call that
   * is not patient ends its attempt as soon as there is a detour, if it may be retried. A patient
   * call may lose its answer that way. So its connection must have been silent for two seconds, or
   * its node be known as unreachable, and two checks must have found another path.
   */
  private void checkPath(Exchange exchange, Attempt attempt) {
    long waitedNanos = attempt.waitedNanos();
    if (waitedNanos >= SLOW_NANOS / 2) {
      attempt.pulse.check();
    }
    if (!attempt.call.isPatient()) {
      attempt.call.leaveSilentPath();
      return;
    }
    if (Math.min(waitedNanos, attempt.pulse.silenceNanos()) < 2 * SLOW_NANOS
        && !client.detours().isCutOff(attempt.node)) {
      return;
    }
    Node origin = attempt.node.origin();
    client.detours().onLost(attempt.node);
    boolean hasOtherPath =
        attempt.node.pulse().isBeating() || !client.detours().to(origin).equals(origin);
    if (hasOtherPath && attempt.hadOtherPath) {
      exchange.cancel("its connection is silent");
    }
    attempt.hadOtherPath = hasOtherPath;
  }

  /**
   * Ends the slow attempts at nodes that no longer lead.
   *
   * @param silent receives the nodes of the slow attempts whose connections have stopped answering
   */
  void onMap(ShardMap map, Set<Node> silent) {
    attempts.forEach((exchange, attempt) -> {
      if (!exchange.isOver() && attempt.needsMap()) {
        if (!attempt.pulse.isBeating()) {
          silent.add(attempt.node);
        }
        attempt.call.leaveFormerLeader(map);
      }
    });
  }
}
