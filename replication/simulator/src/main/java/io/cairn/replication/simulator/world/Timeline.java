package io.cairn.replication.simulator.world;

import java.util.PriorityQueue;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The simulated clock and the queue of scheduled events. */
public final class Timeline {
  private static final int MAX_EVENTS = 3_000_000;

  /** A run must finish within this time after the faults have ended. */
  private static final long LIVENESS_MICROS = 60_000_000;

  /**
   * How long the cluster must stay settled before a run ends. No stall or message takes longer, so
   * a request that is still open then stays open.
   */
  private static final long REST_MICROS = 1_000_000;

  /** An action at some time. Events with the same time run in the order of their numbers. */
  private record Entry(long micros, long number, Runnable action) implements Comparable<Entry> {
    @Override
    public int compareTo(Entry other) {
      int byTime = Long.compare(micros, other.micros);
      return byTime != 0 ? byTime : Long.compare(number, other.number);
    }
  }

  private final PriorityQueue<Entry> events = new PriorityQueue<>();
  private long nowMicros;
  private long scheduled;
  private long handled;

  public long nowMicros() {
    return nowMicros;
  }

  public void schedule(long afterMicros, Runnable action) {
    events.add(new Entry(nowMicros + afterMicros, scheduled++, action));
  }

  public void handleOne() {
    Entry event = events.poll();
    Failure.require(
        event != null && handled++ < MAX_EVENTS,
        "the run does not end: {} events were handled",
        handled);
    nowMicros = event.micros;
    event.action.run();
  }

  /** Handles the events of this much time. The limit on events applies to each call. */
  public void pass(long micros, Runnable afterEach) {
    handled = 0;
    for (long end = nowMicros + micros; nowMicros < end; afterEach.run()) {
      handleOne();
    }
  }

  /**
   * Lets time pass until everything is done and at rest.
   *
   * @param step handles an event
   * @param missing describes what is not done yet, or returns null; polled periodically
   * @throws Failure if it takes too long
   */
  public void runToRest(Runnable step, Supplier<@Nullable String> missing) {
    long end = nowMicros + LIVENESS_MICROS;
    long nextLook = nowMicros;
    long inOrderSince = Long.MAX_VALUE;
    while (inOrderSince > nowMicros - REST_MICROS) {
      step.run();
      if (nowMicros >= nextLook) {
        nextLook = nowMicros + 50_000;
        String open = missing.get();
        inOrderSince = open == null ? Math.min(inOrderSince, nowMicros) : Long.MAX_VALUE;
        if (open != null && nowMicros >= end) {
          throw new Failure(LIVENESS_MICROS / 1_000_000 + " s after the last fault: " + open);
        }
      }
    }
  }
}
