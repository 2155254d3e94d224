package io.cairn.backup;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.TimeUnit;

/** The source of all time for backups and restores. Only waits for a node's answer bypass it. */
public interface BackupClock extends InstantSource {

  BackupClock SYSTEM = Instant::now;

  /** Returns a time that never jumps, for periods and retries. */
  default long nanos() {
    return System.nanoTime();
  }

  default void sleep(Duration time) throws InterruptedException {
    TimeUnit.NANOSECONDS.sleep(time.toNanos());
  }
}
