package io.cairn.compare.client;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/** Generates load on a store: puts all keys once, or repeats one operation for a given time. */
final class Load {
  private static final int FILL_LANES = 256;
  private static final long HIGHEST_NANOS = 60_000_000_000L;
  private static final int DIGITS = 3;

  private Load() {}

  /**
   * Puts each key once.
   *
   * @throws IllegalStateException if a put failed
   */
  static void fill(Call put, Dataset data) throws InterruptedException {
    AtomicInteger next = new AtomicInteger();
    Lanes lanes =
        new Lanes(
            FILL_LANES,
            put,
            data,
            () -> {
              int index = next.getAndIncrement();
              return index < data.size() ? index : -1;
            },
            recorder());
    lanes.start();
    lanes.awaitEnd();
    if (lanes.failures() > 0) {
      throw new IllegalStateException(
          lanes.failures() + " keys could not be put", lanes.firstFailureOrNull());
    }
  }

  /**
   * Repeats an operation.
   *
   * @param keys draws the index of the next key
   * @param onWindow runs when the warm-up ends and the measurement begins
   */
  static Measured measure(
      Call call,
      Dataset data,
      IntSupplier keys,
      int inFlight,
      long warmUpMillis,
      long windowMillis,
      Runnable onWindow)
      throws InterruptedException {
    Stop stop = new Stop();
    Recorder latencies = recorder();
    Lanes lanes =
        new Lanes(inFlight, call, data, () -> stop.asked ? -1 : keys.getAsInt(), latencies);
    lanes.start();
    Thread.sleep(warmUpMillis);
    onWindow.run();
    latencies.getIntervalHistogram();
    long started = System.nanoTime();
    Thread.sleep(windowMillis);
    Histogram window = latencies.getIntervalHistogram();
    double seconds = (System.nanoTime() - started) / 1e9;
    stop.asked = true;
    lanes.awaitEnd();
    Throwable failure = lanes.firstFailureOrNull();
    if (failure != null) {
      System.err.println("first of " + lanes.failures() + " failures: " + failure);
    }
    return new Measured(
        window.getTotalCount(),
        seconds,
        window.getValueAtPercentile(50) / 1e3,
        window.getValueAtPercentile(99) / 1e3,
        lanes.failures());
  }

  private static Recorder recorder() {
    return new Recorder(HIGHEST_NANOS, DIGITS);
  }

  private static final class Stop {
    private volatile boolean asked;
  }
}
