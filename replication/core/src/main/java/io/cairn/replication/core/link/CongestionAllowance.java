package io.cairn.replication.core.link;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * The delay and packet loss that a link is allowed because the cluster's own traffic has congested
 * the network. Congestion does not hit all links evenly: probes are lost at random, and one queue
 * drains last. So for a while, each link is allowed twice what the better links have suffered. Not
 * thread-safe.
 */
final class CongestionAllowance {

  /**
   * How long congestion is remembered: the period in which losses are counted, plus five seconds
   * for the last queue to drain.
   */
  private static final int MEMORY_TICKS = LinkMeter.LOSS_TICKS + 100;

  /** Chance can give one link this many losses, and another none. */
  private static final int CHANCE_LOSSES = 10;

  private record Sample(long at, long roundTripMicros, long losses) {}

  private final Deque<Sample> samples = new ArrayDeque<>();
  private long now;
  private long allowedMicros;
  private long allowedLosses;

  /** Notes the state of the better links while the network is saturated. */
  void onSaturated(long roundTripMicros, long losses) {
    samples.add(new Sample(now, roundTripMicros, losses));
  }

  void tick(int ticks) {
    now += ticks;
    samples.removeIf(sample -> now - sample.at > MEMORY_TICKS);
    allowedMicros = 0;
    allowedLosses = 0;
    for (Sample sample : samples) {
      allowedMicros = Math.max(allowedMicros, 2 * sample.roundTripMicros);
      allowedLosses = Math.max(allowedLosses, Math.max(CHANCE_LOSSES, 2 * sample.losses));
    }
  }

  /** Returns the part of a round trip that is allowed while records queue at one of its ends. */
  long allowedMicros() {
    return allowedMicros;
  }

  long allowedLosses() {
    return allowedLosses;
  }
}
