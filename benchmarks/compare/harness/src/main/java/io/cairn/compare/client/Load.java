package io.cairn.compare.client;

import io.cairn.compare.Work;
import io.cairn.rig.load.LoopClock;
import io.cairn.rig.load.Operations;
import io.cairn.rig.load.PacedLoop;
import io.cairn.rig.load.Schedule;
import io.cairn.rig.load.Timeline;
import io.cairn.timing.Lanes;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;

/** Generates load on a store: puts all keys once, or repeats one operation for a given time. */
final class Load {
  private static final int FILL_LANES = 256;
  private static final int FILL_GROUP_LANES = 32;
  private static final int FILL_GROUP_BYTES = 32 << 10;
  private static final int FILL_ATTEMPTS = 10;

  /** The most keys in a group. etcd accepts no more in a transaction. */
  private static final int GROUP_KEYS = 128;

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
   * Puts the keys from one index up to another, in key order and in groups, which is the cheapest
   * way into a store. Begins again after a failure, because a store that is busy with a split or a
   * compaction may refuse writes for a while.
   */
  static void fill(GroupCall put, Dataset data, int from, int to) throws InterruptedException {
    int size = Math.max(1, Math.min(GROUP_KEYS, FILL_GROUP_BYTES / data.valueBytes()));
    for (int attempt = 1; ; attempt++) {
      try {
        Lanes.run(
            FILL_GROUP_LANES,
            (to - from + size - 1) / size,
            (number, answer) -> {
              int first = from + (int) number * size;
              put.start(data.range(first, Math.min(first + size, to)), answer);
            });
        return;
      } catch (IllegalStateException failed) {
        if (attempt == FILL_ATTEMPTS) {
          throw failed;
        }
        System.err.println("loading from key " + from + " again after " + failed.getCause());
      }
    }
  }

  /**
   * Repeats an operation of a store.
   *
   * @param keys draws the index of the next key
   */
  static Measured measure(
      Target target, Operation operation, Dataset data, IntSupplier keys, Work work, long millis)
      throws Exception {
    if (operation == Operation.MULTI_GET) {
      int size = Math.min(Entries.MULTI_GET_KEYS, work.keysOf(data.size()));
      return measure(
          groups(target.groupCall(operation), data, keys, size),
          work.inFlight(),
          work.perSecond(),
          millis);
    }
    if (operation != Operation.PUT_ALL) {
      return measure(
          operations(target, operation, data, keys), work.inFlight(), work.perSecond(), millis);
    }
    int size = Math.min((work.inFlight() + 1) / 2, work.keysOf(data.size()));
    return measure(
            groups(target.groupCall(operation), data, keys, size),
            work.inFlight() / size,
            (work.perSecond() + size - 1) / size,
            millis)
        .times(size);
  }

  private static Operations operations(
      Target target, Operation operation, Dataset data, IntSupplier keys) throws Exception {
    return switch (operation) {
      case YCSB_A, YCSB_B, YCSB_C, YCSB_E ->
          Ycsb.mix(
              operation,
              operation == Operation.YCSB_E
                  ? Ycsb.scans(target.groupCall(operation), data, keys)
                  : operations(target, Operation.STRONG_GET, data, keys),
              operations(target, Operation.STRONG_PUT, data, keys));
      case PUT_TWO, TRANSACT_TWO -> groups(target.groupCall(operation), data, keys, 2);
      default -> {
        Call call = target.call(operation);
        yield (number, answer) -> call.start(data, keys.getAsInt(), answer);
      }
    };
  }

  private static Operations groups(GroupCall call, Dataset data, IntSupplier keys, int size) {
    return (number, answer) -> call.start(data.draw(keys, size), answer);
  }

  /**
   * Repeats operations.
   *
   * @param perSecond 0 for as many as possible. At a fixed rate, a latency counts from the time at
   *     which its operation was due, and all that were due in the window are sent, however late.
   */
  static Measured measure(Operations operations, int inFlight, int perSecond, long windowMillis)
      throws InterruptedException {
    Timeline window;
    if (perSecond == 0) {
      Lanes lanes = new Lanes(inFlight, number -> true, operations);
      window = lanes.measure();
      lanes.start();
      Thread.sleep(windowMillis);
      lanes.stop();
      lanes.awaitEnd();
    } else {
      PacedLoop loop = new PacedLoop(new Schedule.Open(perSecond), inFlight, LoopClock.real());
      long total = Math.max(1, perSecond * windowMillis / 1_000);
      CountDownLatch sent = new CountDownLatch(1);
      window =
          loop.start(
              "load",
              (number, answer) -> {
                if (number + 1 == total) {
                  loop.stop();
                  sent.countDown();
                }
                operations.start(number, answer);
              });
      sent.await();
      loop.finish();
    }
    return end(window);
  }

  /** Repeats a feature's call on so many threads, each of which makes at least one. */
  static Measured measure(Feature feature, ExecutorService pool, int threads, long windowMillis)
      throws InterruptedException {
    Timeline window = new Timeline(System.nanoTime());
    long endNanos = System.nanoTime() + windowMillis * 1_000_000;
    pool.invokeAll(
        IntStream.range(0, threads)
            .mapToObj(thread -> Executors.callable(() -> repeat(feature, thread, window, endNanos)))
            .toList());
    return end(window);
  }

  private static void repeat(Feature feature, int thread, Timeline window, long endNanos) {
    try {
      long nowNanos = System.nanoTime();
      do {
        long beganNanos = nowNanos;
        if (!feature.call(thread)) {
          throw new IllegalStateException("a call has a wrong result");
        }
        nowNanos = System.nanoTime();
        window.onAnswer(nowNanos, nowNanos - beganNanos);
      } while (nowNanos - endNanos < 0);
    } catch (Exception | LinkageError failed) {
      window.onFailure(System.nanoTime(), failed);
    }
  }

  private static Measured end(Timeline window) {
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
