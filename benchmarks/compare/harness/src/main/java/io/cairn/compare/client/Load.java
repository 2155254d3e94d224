package io.cairn.compare.client;

import io.cairn.rig.load.Lanes;
import io.cairn.rig.load.LoopClock;
import io.cairn.rig.load.PacedLoop;
import io.cairn.rig.load.Schedule;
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
   * @param perSecond 0 for as many as possible. At a fixed rate, a latency counts from the time at
   *     which its operation was due.
   */
  static Measured measure(
      Call call, Dataset data, IntSupplier keys, int inFlight, int perSecond, long windowMillis)
      throws InterruptedException {
    Timeline window;
    if (perSecond == 0) {
      Lanes lanes =
          new Lanes(
              inFlight,
              number -> true,
              (number, answer) -> call.start(data, keys.getAsInt(), answer));
      window = lanes.measure();
      lanes.start();
      Thread.sleep(windowMillis);
      lanes.stop();
      lanes.awaitEnd();
    } else {
      PacedLoop loop = new PacedLoop(new Schedule.Open(perSecond), inFlight, LoopClock.real());
      window = loop.start("load", (number, answer) -> call.start(data, keys.getAsInt(), answer));
      Thread.sleep(windowMillis);
      loop.finish();
    }
    window.end(System.nanoTime());
    if (window.failed() > 0) {
      System.err.println(
          "first of " + window.failed() + " failures: " + window.firstFailureOrNull());
    }
    return new Measured(
        window.answered(),
        window.nanos() / 1e9,
        window.latencies().percentileNanos(50) / 1e3,
        window.latencies().percentileNanos(99) / 1e3,
        window.latencies().percentileNanos(99.9) / 1e3,
        window.failed());
  }
}
