package io.cairn.replication.metadata;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether one other member of the metadata quorum is reachable, and replaces dead
 * connections to it. It probes one of the connections each second, in turn. {@link QuorumMonitor}
 * calls {@link #tick}.
 *
 * <p>A timeout cannot tell a dead connection from a slow member, and replacing the connections to a
 * slow member would lose its votes. So while a probe is overdue, a <i>scout</i> repeats it each
 * second on a new connection. The connections are replaced only if a scout overtakes the probe.
 *
 * <p>Time is counted in ticks, so a pause of this process does not count. Not thread-safe.
 */
final class MemberMonitor implements AutoCloseable {
  static final int TICKS_PER_SECOND = 4;
  static final int UNREACHED_TICKS = 3 * TICKS_PER_SECOND;

  /** The longest round trip that extends the waits. It is assumed until the first answer. */
  private static final int SLOWEST_TICKS = 6;

  /** The least time that a probe still gets after a scout has overtaken it. */
  private static final int GRACE_TICKS = 2;

  private static final long NEVER = Long.MAX_VALUE;

  /** The connections to a member. A result is true if it answered; completing it ends the call. */
  interface Connections {
    /** Probes the connection with this number, modulo their count. Waits without a limit. */
    CompletableFuture<Boolean> probe(long number);

    /** Probes on a new connection, with a time limit. */
    CompletableFuture<Boolean> scout();

    /** Opens the connections that are closed, without any back-off. */
    void connect();

    void replace();
  }

  private record Scout(long sentTick, CompletableFuture<Boolean> answer) {}

  private final Connections connections;
  private final List<Scout> scouts = new ArrayList<>();

  /** The probe that has not been answered yet; null if there is none. */
  private @Nullable CompletableFuture<Boolean> probe;

  /** Selects the connection of the next probe, so a connection is probed until it answers. */
  private long answeredProbes;

  private long roundTripTicks = SLOWEST_TICKS;
  private long nowTick;

  /** When the first probe since the last answered one was sent. */
  private long askedTick;

  /** When the member last answered a probe or a scout. */
  private long heardTick;

  /** When the connections are replaced, unless the probe is answered first. */
  private long replaceTick = NEVER;

  MemberMonitor(Connections connections) {
    this.connections = connections;
  }

  boolean isUnreached() {
    return nowTick - heardTick > UNREACHED_TICKS + 2 * roundTripTicks;
  }

  void tick() {
    if (probe != null && probe.getNow(false)) {
      heardTick = nowTick;
      roundTripTicks = Math.min(SLOWEST_TICKS, nowTick - askedTick - 1);
      answeredProbes++;
      endCalls();
    }
    collectScouts();
    if (nowTick >= replaceTick) {
      endCalls();
      connections.replace();
    }
    if (nowTick % TICKS_PER_SECOND == 0) {
      ask();
    }
    nowTick++;
  }

  private void collectScouts() {
    for (Scout scout : scouts.stream().filter(sent -> sent.answer().isDone()).toList()) {
      scouts.remove(scout);
      if (scout.answer().join()) {
        heardTick = nowTick;
        // A member that resumes after a pause answers in any order.
        replaceTick =
            Math.min(replaceTick, nowTick + Math.max(GRACE_TICKS, nowTick - scout.sentTick()));
      }
    }
  }

  private void ask() {
    connections.connect();
    if (probe == null) {
      askedTick = nowTick;
    } else if (nowTick - askedTick >= 2 * roundTripTicks) {
      scouts.add(new Scout(nowTick, connections.scout()));
    }
    if (probe == null || !probe.getNow(true)) {
      probe = connections.probe(answeredProbes);
    }
  }

  private void endCalls() {
    if (probe != null) {
      probe.complete(false);
      probe = null;
    }
    scouts.forEach(scout -> scout.answer().complete(false));
    scouts.clear();
    replaceTick = NEVER;
  }

  @Override
  public void close() {
    endCalls();
  }
}
