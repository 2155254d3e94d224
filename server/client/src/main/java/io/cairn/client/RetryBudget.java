package io.cairn.client;

import java.util.concurrent.TimeUnit;

/**
 * Stops the retries of calls that a node refuses as overloaded, so that they do not keep it
 * overloaded. As in gRPC's retry throttling, a failure costs a token, a success earns a tenth, and
 * retries stop while five tokens are missing. Many more can be missing, or each large group commit
 * would allow retries again. Only a call that fails <i>in the end</i> counts as a failure, so a
 * burst whose retries succeed costs nothing. Thread-safe.
 */
final class RetryBudget {
  private static final int FULL_TENTHS = 1_000;
  private static final int RETRY_TENTHS = 950;

  /** An overload is over after this time without a refusal. Longer than any {@link Backoff}. */
  private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** Without retries, only new calls are refused, and in an overload they leave no such gap. */
  private static final long QUIET_IF_SPENT_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private volatile int tenths = FULL_TENTHS; // written under the lock
  private long refusedNanos; // guarded by this

  /** Notes a refusal. Returns true if the call may be retried. */
  synchronized boolean onRefusal(long nowNanos) {
    if (nowNanos - refusedNanos > (tenths > RETRY_TENTHS ? QUIET_NANOS : QUIET_IF_SPENT_NANOS)) {
      tenths = FULL_TENTHS;
    }
    refusedNanos = nowNanos;
    return tenths > RETRY_TENTHS;
  }

  /** A call that was refused has failed for good. */
  synchronized void onFailure() {
    tenths = Math.max(0, tenths - 10);
  }

  void onSuccess() {
    if (tenths < FULL_TENTHS) {
      synchronized (this) {
        tenths = Math.min(FULL_TENTHS, tenths + 1);
      }
    }
  }
}
