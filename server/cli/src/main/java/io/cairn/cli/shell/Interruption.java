package io.cairn.cli.shell;

import com.google.common.util.concurrent.Uninterruptibles;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;

/**
 * Lets a command finish cleanly after Ctrl-C or SIGTERM. The signal stops the command's work, and
 * the process exits after {@link #end}.
 */
public final class Interruption {

  private final CountDownLatch ended = new CountDownLatch(1);
  private final Thread hook;

  /**
   * @param stop makes the command's work end soon; runs on another thread
   * @param patience the longest time that the process waits for {@link #end}
   */
  public Interruption(Runnable stop, Duration patience) {
    hook =
        new Thread(
            () -> {
              stop.run();
              // The process exits in both cases.
              var _ = Uninterruptibles.awaitUninterruptibly(ended, patience);
            },
            "cairn-interrupted");
    Runtime.getRuntime().addShutdownHook(hook);
  }

  /** Reports that the command has finished. Call it even if no signal came. */
  public void end() {
    ended.countDown();
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException shuttingDown) {
      // The hook is already running, and the countdown above has released it.
    }
  }
}
