package io.cairn.benchmarks;

import com.google.common.util.concurrent.ThreadFactoryBuilder;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/**
 * Deliberately slows down every benchmark that has a {@link Budget}, to show that the budget check
 * notices. The property {@code -Dcairn.benchmarks.planted=copy} switches it on. Otherwise it
 * compiles to nothing.
 */
final class Planted {

  /** Slowdowns that are easily missed when a hot path changes. */
  enum Kind {
    NONE,
    /** Copies the bytes of each operation once more: 160 bytes for key, value and array header. */
    COPY,
    /** Waits for another thread in each operation. */
    HANDOFF,
    /** Allocates one small object in each operation: 24 bytes. */
    ALLOCATION;

    /**
     * The slowdown that the command line asks for.
     *
     * @throws IllegalArgumentException if there is no such slowdown
     */
    static Kind asked() {
      String name = System.getProperty("cairn.benchmarks.planted", "none");
      return Arrays.stream(values())
          .filter(kind -> kind.name().equalsIgnoreCase(name))
          .findFirst()
          .orElseThrow(() ->
              new IllegalArgumentException(
                  "cairn.benchmarks.planted is copy, handoff or allocation, not " + name));
    }
  }

  private static final Kind KIND = Kind.asked();
  private static final byte[] OPERATION = new byte[Dataset.KEY_BYTES + Dataset.VALUE_BYTES];

  /** Volatile, because the compiler would otherwise remove the unused objects. */
  @SuppressWarnings("UnusedVariable")
  private static volatile byte @Nullable [] sink;

  private Planted() {}

  /** Call this first in a benchmark method that has a {@link Budget} and runs one operation. */
  static void maybeSlowDown() {
    maybeSlowDown(1);
  }

  /**
   * Call this first in a benchmark method that has a {@link Budget}.
   *
   * @param operations number of operations in one call of the benchmark
   */
  static void maybeSlowDown(int operations) {
    switch (KIND) {
      case NONE -> {}
      case COPY -> {
        for (int i = 0; i < operations; i++) {
          sink = OPERATION.clone();
        }
      }
      case HANDOFF -> {
        for (int i = 0; i < operations; i++) {
          CompletableFuture.runAsync(() -> {}, OtherThread.EXECUTOR).join();
        }
      }
      case ALLOCATION -> {
        for (int i = 0; i < operations; i++) {
          sink = new byte[8];
        }
      }
    }
  }

  private static final class OtherThread {
    static final Executor EXECUTOR =
        Executors.newSingleThreadExecutor(
            new ThreadFactoryBuilder().setNameFormat("planted-hand-off").setDaemon(true).build());
  }
}
