package io.cairn.backup;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** The source of all time for backups and restores. Only waits for a node's answer bypass it. */
public interface BackupClock extends InstantSource {

  BackupClock SYSTEM = Instant::now;

  /** Returns a time that never jumps, for periods and retries. */
  default long nanos() {
    return System.nanoTime();
  }

  /** Waits for work on another thread to end, at most for this time. */
  default void await(CountDownLatch end, Duration time) throws InterruptedException {
    var _ = end.await(time.toNanos(), TimeUnit.NANOSECONDS);
  }

  default void sleep(Duration time) throws InterruptedException {
    TimeUnit.NANOSECONDS.sleep(time.toNanos());
  }
}
