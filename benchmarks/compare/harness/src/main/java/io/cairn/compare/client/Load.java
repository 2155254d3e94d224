package io.cairn.compare.client;

import io.cairn.rig.load.Lanes;
import io.cairn.rig.load.Timeline;
import java.util.function.IntSupplier;

/** Generates load on a store: puts all keys once, or repeats one operation for a given time. */
final class Load {
  private static final int FILL_LANES = 256;

  private Load() {}

  /**
   * Puts each key once.
   *
   * @throws IllegalStateException if a put failed
   */
  static void fill(Call put, Dataset data) throws InterruptedException {
    Lanes lanes =
        new Lanes(
            FILL_LANES,
            number -> number < data.size(),
            (number, answer) -> put.start(data, (int) number, answer));
    lanes.start().awaitEnd();
    if (lanes.failures() > 0) {
      throw new IllegalStateException(
          lanes.failures() + " keys could not be put", lanes.firstFailureOrNull());
    }
  }

  /**
   * Repeats an operation.
   *
   * @param keys draws the index of the next key
   * @param warmUpMillis 0 measures every operation, until the last has ended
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
    Lanes lanes =
        new Lanes(
            inFlight,
            number -> true,
            (number, answer) -> call.start(data, keys.getAsInt(), answer));
    Timeline whole = lanes.measure(); // so that the warm-up compiles the measuring too
    lanes.start();
    Thread.sleep(warmUpMillis);
    onWindow.run();
    Timeline window = warmUpMillis == 0 ? whole : lanes.measure();
    Thread.sleep(windowMillis);
    if (warmUpMillis > 0) {
      window.end(System.nanoTime());
    }
    lanes.stop();
    lanes.awaitEnd();
    whole.end(System.nanoTime());
    Throwable failure = lanes.firstFailureOrNull();
    if (failure != null) {
      System.err.println("first of " + lanes.failures() + " failures: " + failure);
    }
    return new Measured(
        window.answered(),
        window.nanos() / 1e9,
        window.latencies().percentileNanos(50) / 1e3,
        window.latencies().percentileNanos(99) / 1e3,
        lanes.failures());
  }
}
