package io.cairn.cli.bench;

import com.google.common.util.concurrent.ThreadFactoryBuilder;
import io.cairn.cli.shell.Shell;
import io.cairn.cli.shell.Units;
import java.util.Locale;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Prints a line each second about a running benchmark, if stderr is a terminal. */
final class BenchProgress implements AutoCloseable {

  private final Shell shell;
  private final BenchRun run;
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(
          new ThreadFactoryBuilder().setNameFormat("cairn-bench-progress").setDaemon(true).build());

  // Used only by the timer's thread.
  private long second;
  private long answeredBefore;

  BenchProgress(Shell shell, BenchRun run) {
    this.shell = shell;
    this.run = run;
  }

  void start() {
    if (shell.errorsAreTerminal()) {
      // The future is not needed, because show() does not throw.
      var _ = timer.scheduleAtFixedRate(this::show, 1, 1, TimeUnit.SECONDS);
    }
  }

  /** Prints the line for the last second. */
  void show() {
    Recording.SoFar now = run.soFar();
    second++;
    shell
        .err()
        .println(
            String.format(
                Locale.ROOT,
                "%4d s  %s/s  %s failed",
                second,
                Units.count(now.answered() - answeredBefore),
                Units.count(now.failed())));
    answeredBefore = now.answered();
  }

  @Override
  public void close() {
    timer.shutdownNow();
  }
}
