package io.cairn.client.internal;

import java.util.concurrent.TimeUnit;

/**
 * Slows the retries of calls that a node refuses as overloaded, so that they do not keep it
 * overloaded. As in gRPC's retry throttling, a failure costs a token, a success earns a tenth, and
 * the budget is spent while five tokens are missing. Many more can be missing, or each large group
 * commit would allow fast retries again. Only a call that fails <i>in the end</i> counts as a
 * failure, so a burst whose retries succeed costs nothing. Thread-safe.
 */
public final class RetryBudget {
  private static final int FULL_TENTHS = 1_000;
  private static final int RETRY_TENTHS = 950;

  /** An overload is over after this time without a refusal. Longer than any {@link Backoff}. */
  private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(2);

  /**
   * The same period while the budget is spent. It is shorter, because otherwise a part of each
   * later burst would keep the budget spent.
   */
  private static final long QUIET_IF_SPENT_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private static final long SLOW_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private volatile int tenths = FULL_TENTHS; // written under the lock
  private long refusedNanos; // guarded by this

  /** Notes a refusal. Returns true if the call may be retried after the usual pause. */
  public synchronized boolean onRefusal(long nowNanos) {
    if (nowNanos - refusedNanos > (tenths > RETRY_TENTHS ? QUIET_NANOS : QUIET_IF_SPENT_NANOS)) {
      tenths = FULL_TENTHS;
    }
    refusedNanos = nowNanos;
    return !isSpent();
  }

  boolean isSpent() {
    return tenths <= RETRY_TENTHS;
  }

  /**
   * Returns the pause while the budget is spent, or 0 if the call's timeout is too short for it.
   *
   * @param random from 0 to below 1
   */
  static long slowPauseNanos(long timeoutNanos, double random) {
    return timeoutNanos <= SLOW_PAUSE_NANOS ? 0 : (long) (SLOW_PAUSE_NANOS * (1 + random));
  }

  /** A call that was refused has failed for good. */
  public synchronized void onFailure() {
    tenths = Math.max(0, tenths - 10);
  }

  public void onSuccess() {
    if (tenths < FULL_TENTHS) {
      synchronized (this) {
        tenths = Math.min(FULL_TENTHS, tenths + 1);
      }
    }
  }
}
