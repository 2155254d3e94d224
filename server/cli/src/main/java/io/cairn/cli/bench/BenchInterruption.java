package io.cairn.cli.bench;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Lets Ctrl-C end a run early and still print its result. The process then exits after {@link
 * #end}.
 */
final class BenchInterruption {

  private final CountDownLatch ended = new CountDownLatch(1);
  private final Thread hook;

  /**
   * @param patience the longest time that the process waits for the result
   */
  BenchInterruption(BenchRun run, Duration patience) {
    hook =
        new Thread(
            () -> {
              run.stop();
              awaitEnd(patience);
            },
            "cairn-bench-interrupted");
    Runtime.getRuntime().addShutdownHook(hook);
  }

  private void awaitEnd(Duration patience) {
    try {
      // The process exits in both cases.
      var unused = ended.await(patience.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  void end() {
    ended.countDown();
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException shuttingDown) {
      // The hook is already running, and the countdown above has released it.
    }
  }
}
