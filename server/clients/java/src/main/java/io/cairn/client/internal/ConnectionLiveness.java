package io.cairn.client.internal;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Tracks whether a connection is alive, to tell a slow node from a broken network path. If the
 * connection is quiet while calls wait, it gets a {@link Probe}, a small request that the node
 * answers from memory. If it stays silent, a firewall may have dropped it, so later calls get a new
 * one. gRPC's keepalive would need 15 s to notice that.
 *
 * <p>A connection is <i>heard</i> whenever an answer arrives on it, and its <i>silence</i> is the
 * time since then. It is <i>quiet</i> after 250 ms of silence. It is <i>beating</i>, as a pulse is,
 * until the silence reaches 900 ms: waiting writes keep probing a quiet connection, so a healthy
 * one is heard sooner even if the writes themselves are slow.
 *
 * <p>Some nodes <i>forward</i>: the client asks them to pass its calls on to the leaders. Such a
 * node is of no use while it is cut off from its cluster, however promptly it answers ({@link
 * #isDeadEnd}).
 *
 * <p>{@link Node#pulse} returns the instance for a node's current connection. Thread-safe.
 */
public final class ConnectionLiveness {
  /** A connection that was heard within this time needs no probe. */
  static final long QUIET_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** A healthy connection on which writes wait is heard more often than this. */
  private static final long BEAT_NANOS = TimeUnit.MILLISECONDS.toNanos(900);

  /** The timeout of a probe on a connection that has been heard before, without the slack. */
  private static final long PROBE_NANOS = TimeUnit.MILLISECONDS.toNanos(1500);

  /** The time for a first answer, which follows the handshakes of TCP and TLS. */
  static final long CONNECT_NANOS = TimeUnit.SECONDS.toNanos(8);

  /** The most extra time that a slow link gets. See {@link #slackNanos}. */
  private static final long MAX_SLACK_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** How long a probe's results, the round trip and {@link #isInCluster}, remain in use. */
  private static final long MEMORY_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** The assumed time to upload a byte, which is that of a link of 5 Mbit/s. */
  private static final long NANOS_PER_BYTE = 1_600;

  private final Node node;
  private final long createdNanos = System.nanoTime();
  private final AtomicBoolean isProbing = new AtomicBoolean();

  /** When the connection was last heard. It starts a day in the past, which stands for never. */
  private volatile long heardNanos = createdNanos - TimeUnit.DAYS.toNanos(1);

  /** When a probe was last answered. */
  private volatile long probedNanos = heardNanos;

  /** The time that the last answered probe took. */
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
   * positive if the attempt should time out. The result is at most {@link #QUIET_NANOS}, and each
   * call probes the connection if that is due.
   *
   * <p>Only silence counts against the attempt's timeout. With a timeout of 1 s, for example, an
   * attempt that has waited for 3 s goes on waiting if the node answered a probe 200 ms ago. At a
   * dead end the whole wait counts, because that node's answers do not mean that the attempt can
   * succeed.
   *
   * @param isUrgent true if an early retry does less harm than a late one, so that the attempt gets
   *     no slack
   */
  long patienceNanos(long sentNanos, long timeoutNanos, boolean isUrgent) {
    check();
    long waitedNanos = System.nanoTime() - sentNanos;
    long silentNanos = isDeadEnd() ? waitedNanos : Math.min(waitedNanos, silenceNanos());
    long allowedNanos = timeoutNanos + (isUrgent ? 0 : slackNanos());
    return Math.min(allowedNanos - silentNanos, QUIET_NANOS);
  }

  /**
   * Returns the <i>slack</i>: the extra silence that a healthy connection may have. It allows for
   * two round trips of a long link, and for uploading the large requests that are ahead of a probe.
   */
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
