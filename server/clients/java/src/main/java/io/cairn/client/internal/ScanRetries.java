package io.cairn.client.internal;

import io.cairn.api.FailureStatus;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a broken scan is tried again, and waits between its attempts. The thread that
 * reads the scan calls it.
 *
 * <p>A scan may rightly take longer than the client's deadline. So the deadline and the limit of
 * attempts apply only to the time since the scan last made <i>progress</i>, which means that it
 * received items, or reached the end of a stream.
 */
public final class ScanRetries {

  private final CallState client;

  /** True if only leaders may answer the scan; otherwise any replica may. */
  private final boolean isStrong;

  /** The number of failed attempts since the last progress. */
  private int failures;

  /**
   * The number of timeouts during the whole scan. Each doubles the time for an attempt, up to the
   * request timeout.
   */
  private int timeouts;

  /** The time from which the deadline is measured. */
  private long waitingSinceNanos;

  public ScanRetries(CallState client, boolean isStrong) {
    this.client = client;
    this.isStrong = isStrong;
  }

  public int failures() {
    return failures;
  }

  /** Called before each wait for a node. Restarts the deadline, unless the scan is retrying. */
  public void beginWaiting() {
    if (failures == 0) {
      // Counted from now and not from the last chunk, because the caller may have read slowly.
      waitingSinceNanos = client.timer().nanoTime();
    }
  }

  /** Returns how long the current attempt may wait for the node's next message. */
  public long attemptNanos() {
    return client.options().attemptNanos(failures + 1, timeouts);
  }

  /** Returns the time until the deadline. */
  public long leftNanos() {
    return client.options().deadline().toNanos() - waitedNanos();
  }

  private long waitedNanos() {
    return client.timer().nanoTime() - waitingSinceNanos;
  }

  public void onTimeout() {
    timeouts++;
  }

  /**
   * Resets the failures. The timeouts still count, because the next message may be as slow as the
   * last one.
   */
  public void onProgress() {
    failures = 0;
  }

  /**
   * Learns from a failure, and waits until the next attempt is due. Returns false if the scan must
   * fail instead.
   *
   * @param node the node that has failed; null if there was none to ask
   * @param isTemporary true if another attempt may overcome this kind of failure
   */
  public boolean awaitNext(@Nullable Node node, FailureStatus failure, boolean isTemporary)
      throws InterruptedException {
    failures++;
    if (node != null) {
      client.detours().onFailure(node, failure);
    }
    long pauseNanos = pauseNanos(node, failure);
    if (!isTemporary || failures >= client.options().maxAttempts() || pauseNanos >= leftNanos()) {
      return false;
    }
    CountDownLatch over = new CountDownLatch(1);
    client.timer().schedule(over::countDown, pauseNanos);
    // With a limit, because the timer may be closed.
    var _ = over.await(pauseNanos + TimeUnit.SECONDS.toNanos(1), TimeUnit.NANOSECONDS);
    return true;
  }

  /** Returns the last failure, with the number of attempts and their duration in its message. */
  public FailureStatus withStory(FailureStatus last) {
    return Failures.withStory(last, failures, waitedNanos(), client.cluster().foreignerOrNull());
  }

  /**
   * Returns the pause before the next attempt. If the failure was the node's, it first steers the
   * client to another node.
   *
   * <p>A scan that any replica may answer tries the nodes in turn, and pauses only after each full
   * round: with three nodes, after the third failure, the sixth, and so on. A scan that needs the
   * leader fetches the shard map, and pauses after every failure.
   */
  private long pauseNanos(@Nullable Node node, FailureStatus failure) throws InterruptedException {
    int nodes = 1;
    if (Failures.isTheNodes(failure)) {
      if (node != null && (!isStrong || Failures.isLost(failure))) {
        client.nodes().leave(node);
        if (!isStrong) {
          client.nodes().leaveAsReplica(node);
        }
      } else if (failures > 1) {
        // The preferred node supplies the shard map. It may be cut off from the cluster, and keep
        // naming a former leader, so the next map comes from another node.
        client.nodes().leave(client.nodes().preferred(), Set.of());
      }
      if (isStrong) {
        client
            .cluster()
            .awaitRefresh(); // so that the scan moves from a hung leader to its successor
      } else {
        nodes = client.nodes().size();
      }
    }
    return failures % nodes != 0
        ? 0
        : Backoff.delayNanos(
            (failures - 1) / nodes, failure.retryDelay().toNanos(), client.random());
  }
}
