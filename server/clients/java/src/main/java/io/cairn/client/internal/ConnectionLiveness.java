package io.cairn.client.internal;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Tracks whether a connection is alive, to tell a slow node from a broken network path. If the
 * connection is quiet while calls wait, it gets a {@link Probe}. If it stays silent, a firewall may
 * have dropped it, so later calls get a new one. gRPC's keepalive would need 15 s to notice that.
 *
 * <p>A connection is <i>heard</i> whenever an answer arrives on it. {@link Node#pulse} returns the
 * instance for a node's current connection. Thread-safe.
 */
public final class ConnectionLiveness {
  /** A connection that was heard within this time needs no probe. */
  static final long QUIET_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** A healthy connection on which writes wait is heard more often than this. */
  private static final long BEAT_NANOS = TimeUnit.MILLISECONDS.toNanos(900);

  private static final long PROBE_NANOS = TimeUnit.MILLISECONDS.toNanos(1500);

  /** The time for a first answer, which follows the handshakes of TCP and TLS. */
  static final long CONNECT_NANOS = TimeUnit.SECONDS.toNanos(8);

  /** The most extra time that a slow link gets. See {@link #slackNanos}. */
  private static final long MAX_SLACK_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** The result of a probe counts for this long. */
  private static final long MEMORY_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** The assumed time to upload a byte, which is that of a link of 5 Mbit/s. */
  private static final long NANOS_PER_BYTE = 1_600;

  private final Node node;
  private final long createdNanos = System.nanoTime();
  private final AtomicBoolean isProbing = new AtomicBoolean();
  private volatile long heardNanos = createdNanos - TimeUnit.DAYS.toNanos(1);
  private volatile long probedNanos = heardNanos;
  private volatile long roundTripNanos;

  /** True if the last probe found the node in contact with its cluster. */
  private volatile boolean isInCluster;

  private volatile boolean cannotServe;

  ConnectionLiveness(Node node) {
    this.node = node;
  }

  public void onHeard(long nowNanos) {
    heardNanos = nowNanos;
  }

  void onAnswer(Probe probe) {
    roundTripNanos = probe.tookNanos();
    isInCluster = probe.isInCluster();
    probedNanos = System.nanoTime();
    onHeard(probedNanos);
  }

  boolean wasHeardSince(long nanos) {
    return heardNanos - nanos > 0;
  }

  long silenceNanos() {
    return System.nanoTime() - heardNanos;
  }

  boolean isQuiet() {
    return silenceNanos() >= QUIET_NANOS;
  }

  /** True if the connection was heard as recently as a healthy one would be while writes wait. */
  boolean isBeating() {
    return silenceNanos() < BEAT_NANOS;
  }

  void setCannotServe(boolean cannot) {
    cannotServe = cannot;
  }

  /** True if the node has failed its last {@link HealthCheck} on this connection. */
  public boolean cannotServe() {
    return cannotServe;
  }

  /**
   * True if the node answers, but calls through it will not succeed: it has failed its health
   * check, or it forwards calls and has recently reported that it is cut off from its cluster.
   */
  boolean isDeadEnd() {
    return cannotServe
        || (node.forwards() && !isInCluster && System.nanoTime() - probedNanos < MEMORY_NANOS);
  }

  /**
   * Returns how much longer an unanswered attempt should wait before it calls this again; not
   * positive if the connection has been silent for the attempt's timeout.
   *
   * @param isUrgent true if an early retry does less harm than a late one
   */
  long patienceNanos(long sentNanos, long timeoutNanos, boolean isUrgent) {
    check();
    long waitedNanos = System.nanoTime() - sentNanos;
    long silentNanos = isDeadEnd() ? waitedNanos : Math.min(waitedNanos, silenceNanos());
    long allowedNanos = timeoutNanos + (isUrgent ? 0 : slackNanos());
    return Math.min(allowedNanos - silentNanos, QUIET_NANOS);
  }

  /** Returns the silence that a long link, or large requests ahead of a probe, would explain. */
  private long slackNanos() {
    long linkNanos = System.nanoTime() - probedNanos < MEMORY_NANOS ? 2 * roundTripNanos : 0;
    return Math.min(MAX_SLACK_NANOS, linkNanos + node.uploadingBytes() * NANOS_PER_BYTE);
  }

  /**
   * Probes the connection if it is quiet. A node that forwards is probed even while it answers,
   * because only a probe tells whether it is a dead end.
   */
  public void check() {
    boolean isDue = node.forwards() ? System.nanoTime() - probedNanos >= QUIET_NANOS : isQuiet();
    if (isDue && equals(node.pulse()) && isProbing.compareAndSet(false, true)) {
      long nanos = wasHeardSince(createdNanos) ? PROBE_NANOS + slackNanos() : CONNECT_NANOS;
      Probe.send(node, nanos, this::onChecked);
    }
  }

  private void onChecked(Probe probe) {
    FailureStatus loss = probe.lossOrNull();
    if (loss != null && loss.failure() == Failure.DEADLINE_EXCEEDED && probe.metSilence()) {
      node.onSilent(this);
    }
    isProbing.set(false);
  }
}
