package io.cairn.rig.load;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The result of a load, second by second, because a mean over ten seconds would hide a stall.
 * Thread-safe.
 */
public final class Timeline {
  /**
   * One second of the load.
   *
   * @param longestStopNanos the longest time without an answer that ended in this second
   */
  public record Second(long answered, long failed, long longestStopNanos) {}

  private static final class Counts {
    long answered;
    long failed;
    long longestStopNanos;
  }

  private final long startNanos;

  // Guarded by this. Times count from the start.
  private final List<Counts> seconds = new ArrayList<>();
  private final Latencies latencies = new Latencies();
  private long measuredNanos = Long.MAX_VALUE;
  private long lastAnswerNanos;
  private long failed;
  private @Nullable Throwable firstFailure;

  public Timeline(long startNanos) {
    this.startNanos = startNanos;
  }

  /** Counts a success. After the {@link #end}, only its latency counts. */
  public synchronized void onAnswer(long nowNanos, long latencyNanos) {
    latencies.record(latencyNanos);
    long nanos = nowNanos - startNanos;
    if (nanos < measuredNanos) {
      Counts second = countsAt(nanos);
      second.answered++;
      second.longestStopNanos = Math.max(second.longestStopNanos, nanos - lastAnswerNanos);
      lastAnswerNanos = Math.max(lastAnswerNanos, nanos);
    }
  }

  /** Counts a failure, also after the {@link #end}. */
  public synchronized void onFailure(long nowNanos, Throwable cause) {
    countsAt(nowNanos - startNanos).failed++;
    if (failed++ == 0) {
      firstFailure = cause;
    }
  }

  private Counts countsAt(long nanos) {
    int index = Math.toIntExact(TimeUnit.NANOSECONDS.toSeconds(nanos));
    while (seconds.size() <= index) {
      seconds.add(new Counts());
    }
    return seconds.get(index);
  }

  /** Sets the end of the measured time, which may lie in the future. */
  public synchronized void end(long endNanos) {
    measuredNanos = endNanos - startNanos;
  }

  /** Returns the measured time. The {@link #end} must be set. */
  public synchronized long nanos() {
    return measuredNanos;
  }

  /** Returns the second with this index, from 0. */
  public synchronized Second second(int index) {
    Counts second = countsAt(TimeUnit.SECONDS.toNanos(index));
    return new Second(second.answered, second.failed, second.longestStopNanos);
  }

  /** Returns the successes of each whole second. The {@link #end} must be set. */
  public synchronized List<Long> answersBySecond() {
    return IntStream.range(0, Math.toIntExact(TimeUnit.NANOSECONDS.toSeconds(measuredNanos)))
        .mapToObj(index -> second(index).answered())
        .toList();
  }

  /** Returns the number of successes in the measured time. */
  public synchronized long answered() {
    return seconds.stream().mapToLong(second -> second.answered).sum();
  }

  /** Returns the mean rate of successes. The {@link #end} must be set. */
  public synchronized double perSecond() {
    return answered() * 1e9 / measuredNanos;
  }

  public synchronized long longestStopNanos() {
    return seconds.stream().mapToLong(second -> second.longestStopNanos).max().orElse(0);
  }

  /** Returns the latencies of the successes. Read them only after the last answer. */
  public synchronized Latencies latencies() {
    return latencies;
  }

  public synchronized long failed() {
    return failed;
  }

  public synchronized @Nullable Throwable firstFailureOrNull() {
    return firstFailure;
  }
}
