package io.cairn.client.internal;

import io.cairn.api.FailureStatus;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The failures of a scan since it last made progress, and the waits between its attempts. */
public final class ScanRetries {

  private final CallState client;
  private final boolean isStrong;

  private int failures;
  private int timeouts;
  private long waitingSinceNanos;

  public ScanRetries(CallState client, boolean isStrong) {
    this.client = client;
    this.isStrong = isStrong;
  }

  public int failures() {
    return failures;
  }

  public void beginWaiting() {
    if (failures == 0) {
      // Counted from now and not from the last chunk, because the caller may have read slowly.
      waitingSinceNanos = client.timer().nanoTime();
    }
  }

  public long attemptNanos() {
    return client.options().attemptNanos(failures + 1, timeouts);
  }

  public long leftNanos() {
    return client.options().deadline().toNanos() - waitedNanos();
  }

  private long waitedNanos() {
    return client.timer().nanoTime() - waitingSinceNanos;
  }

  public void onTimeout() {
    timeouts++;
  }

  /** The timeouts still count, because the next message may be as slow as the last one. */
  public void onProgress() {
    failures = 0;
  }

  /** Learns from a failure, and waits for the next attempt. Returns false if there is none. */
  public boolean awaitNext(@Nullable Node node, FailureStatus failure, boolean mayPass)
      throws InterruptedException {
    failures++;
    if (node != null) {
      client.detours().onFailure(node, failure);
    }
    long pauseNanos = pauseNanos(node, failure);
    if (!mayPass || failures >= client.options().maxAttempts() || pauseNanos >= leftNanos()) {
      return false;
    }
    CountDownLatch over = new CountDownLatch(1);
    client.timer().schedule(over::countDown, pauseNanos);
    // With a limit, because the timer may be closed.
    var _ = over.await(pauseNanos + TimeUnit.SECONDS.toNanos(1), TimeUnit.NANOSECONDS);
    return true;
  }

  public FailureStatus withStory(FailureStatus last) {
    return Failures.withStory(last, failures, waitedNanos(), client.cluster().foreignerOrNull());
  }

  private long pauseNanos(@Nullable Node node, FailureStatus failure) throws InterruptedException {
    int nodes = 1;
    if (Failures.isTheNodes(failure)) {
      if (node != null && (!isStrong || Failures.isLost(failure))) {
        client.nodes().leave(node);
        if (!isStrong) {
          client.nodes().leaveAsReplica(node);
        }
      } else if (failures > 1) { // the node that describes the cluster may be cut off from it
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
