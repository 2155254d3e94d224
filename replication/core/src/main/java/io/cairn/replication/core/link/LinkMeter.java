package io.cairn.replication.core.link;

import io.cairn.replication.core.Timeouts;
import io.cairn.replication.core.link.LinkReport.Link;
import io.cairn.replication.core.link.LinkReport.State;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;

/**
 * Measures the link from this node to one peer, for this node's {@link LinkReport}. <b>Probes</b>
 * travel with the heartbeats, and show the round trip of the network. A <b>marker</b> travels among
 * the records, and shows whether they queue. The peer echoes both.
 *
 * <p>Time passes only with ticks of 50 ms. A process that is paused or starved ticks less, and so
 * does not blame its links. Not thread-safe.
 */
public final class LinkMeter {

  private static final long TICK_MICROS = 50_000;
  private static final int SAMPLES = 16;

  /** How long a loss is counted: 15 seconds. */
  static final int LOSS_TICKS = 300;

  /** TCP also retransmits needlessly. That counts as a loss only if the echo is this late. */
  private static final long LATE_MICROS = 30_000;

  /** The link is backlogged once a marker has waited for this long. */
  private static final int MARKER_TICKS = 6;

  /** A backlog is remembered for this long, because the replicas need time to recover from it. */
  private static final int BACKLOG_TICKS = 40;

  /**
   * The silence, in timeouts, after which the peer's probes count as missing. It is longer because
   * the peer sends them from a thread that has other work.
   */
  private static final int UNHEARD_TIMEOUTS = 3;

  private static final long NONE = Long.MAX_VALUE;

  private final int peer;

  /** A ring buffer of the most recent round trips, in microseconds. */
  private final long[] samples = new long[SAMPLES];

  private long sampleCount;
  private long sampledAt;
  private long roundTripMicros;

  /** The ticks of the recent losses, oldest first. */
  private final Deque<Long> losses = new ArrayDeque<>();

  /** The peer's incarnation at the last connection. */
  private long incarnation;

  private boolean connected;
  private long now;

  /** The tick of the first probe since the last echo, or {@link #NONE}. */
  private long probedAt = NONE;

  /** The tick at which the unanswered marker was sent, or {@link #NONE}. */
  private long markedAt = NONE;

  /** The tick at which the peer's last probe arrived, or the connection was made. */
  private long heardAt;

  private long backloggedUntil;

  public LinkMeter(int peer) {
    this.peer = peer;
  }

  /**
   * @param peerIncarnation differs if the peer has restarted, so that the network was not at fault
   */
  public void onConnected(long peerIncarnation) {
    connected = true;
    probedAt = NONE;
    markedAt = NONE;
    heardAt = now;
    if (peerIncarnation != incarnation) {
      incarnation = peerIncarnation;
      losses.clear();
      sampleCount = 0;
      roundTripMicros = 0;
    }
  }

  public void onDisconnected() {
    if (connected) {
      connected = false;
      losses.add(now);
    }
  }

  /** The peer's connection to this node has ended, so that messages may be missing. */
  public void onInterrupted() {
    backloggedUntil = now + BACKLOG_TICKS;
  }

  /** Returns true if the caller may send a probe, whose echo is then expected. */
  public boolean maybeProbe() {
    if (!connected) {
      return false;
    }
    probedAt = Math.min(probedAt, now);
    return true;
  }

  /**
   * True if the link should be probed with every tick, to tell a chance loss from a bad cable
   * sooner.
   */
  public boolean hasLosses() {
    return !losses.isEmpty();
  }

  /** Like {@link #maybeProbe}, for a marker. Only one is under way at a time. */
  public boolean maybeMark() {
    if (!connected || markedAt != NONE) {
      return false;
    }
    markedAt = now;
    return true;
  }

  /**
   * Notes the echo of a probe. The round trip is the lower quartile of the last echoes, because a
   * busy processor delays some echoes, and a slow link delays all. Of echoes that arrive together
   * only the last counts, because one outage has held up all of them.
   *
   * @param retransmitted true if TCP has retransmitted anything since the last echo
   */
  public void onEcho(long micros, boolean retransmitted) {
    probedAt = NONE;
    if (retransmitted && micros >= roundTripMicros + LATE_MICROS) {
      losses.add(now);
    }
    if (sampleCount == 0 || sampledAt != now) {
      sampleCount++;
    }
    sampledAt = now;
    samples[(int) ((sampleCount - 1) % SAMPLES)] = micros;
    long[] sorted = Arrays.copyOf(samples, (int) Math.min(sampleCount, SAMPLES));
    Arrays.sort(sorted);
    roundTripMicros = Math.max(1, sorted[(sorted.length - 1) / 4]);
  }

  public void onMarkerEcho() {
    markedAt = NONE;
  }

  /** Notes that a probe of the peer has arrived. */
  public void onHeard() {
    heardAt = now;
  }

  public void tick(int ticks) {
    now += ticks;
    while (!losses.isEmpty() && now - losses.getFirst() > LOSS_TICKS) {
      losses.removeFirst();
    }
    if (!connected || now - markedAt >= MARKER_TICKS) {
      backloggedUntil = now + BACKLOG_TICKS;
    }
  }

  /** True if a message that is queued behind the records now would wait noticeably. */
  public boolean isQueueing() {
    return now - markedAt >= 2 + roundTripMicros / TICK_MICROS;
  }

  /**
   * @param timeoutTicks the silence after which a peer counts as unreachable
   * @param reachesMetadata false if the peer's metadata port does not answer this node
   */
  public Link report(int timeoutTicks, boolean reachesMetadata) {
    State state;
    if (!connected || now - probedAt >= timeoutTicks + 2 * roundTripMicros / TICK_MICROS) {
      state = State.UNREACHABLE;
    } else if (now - heardAt >= Math.max(Timeouts.UNHEARD_TICKS, UNHEARD_TIMEOUTS * timeoutTicks)) {
      state = State.UNHEARD;
    } else {
      state = reachesMetadata ? State.UP : State.METADATA_UNREACHABLE;
    }
    return new Link(peer, state, roundTripMicros, losses.size(), now < backloggedUntil);
  }
}
