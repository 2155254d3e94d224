package io.cairn.backup.year;

import io.cairn.backup.BackupClock;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CountDownLatch;

/** The clock of the machine that makes the backups. It may be wrong. No two readings are equal. */
final class YearClock implements BackupClock {
  private Instant truth = Instant.parse("2030-01-01T00:00:00Z");
  private Duration error = Duration.ZERO;
  private long skippedNanos;

  @Override
  public synchronized Instant instant() {
    truth = truth.plusMillis(1);
    return truth.plus(error);
  }

  @Override
  public synchronized long nanos() {
    return System.nanoTime() + skippedNanos;
  }

  @Override
  public synchronized void sleep(Duration time) {
    truth = truth.plus(time);
    skippedNanos += time.toNanos();
  }

  /** No time passes during work in the background, so a seed always gives the same year. */
  @Override
  public void await(CountDownLatch end, Duration time) throws InterruptedException {
    end.await();
  }

  synchronized Instant truth() {
    return truth;
  }

  synchronized void setError(Duration error) {
    this.error = error;
  }

  synchronized boolean isRight() {
    return error.isZero();
  }
}
