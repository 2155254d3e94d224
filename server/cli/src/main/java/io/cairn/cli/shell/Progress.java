package io.cairn.cli.shell;

import java.time.Duration;
import java.util.Locale;
import java.util.function.LongSupplier;

/**
 * A line on the terminal with the progress of a long command, its rate and the time left. Prints
 * nothing if stderr is not a terminal. Not thread-safe.
 */
public final class Progress implements AutoCloseable {

  private static final long INTERVAL_NANOS = Duration.ofMillis(100).toNanos();
  private static final int BAR_CELLS = 24;

  private final Shell shell;
  private final String verb;
  private final LongSupplier nanoTime;
  private final long startNanos;
  private long lastNanos;

  /**
   * @param verb the kind of work, for example "import"
   */
  public Progress(Shell shell, String verb) {
    this(shell, verb, System::nanoTime);
  }

  Progress(Shell shell, String verb, LongSupplier nanoTime) {
    this.shell = shell;
    this.verb = verb;
    this.nanoTime = nanoTime;
    this.startNanos = nanoTime.getAsLong();
    this.lastNanos = startNanos;
  }

  /**
   * Updates the line, at most ten times a second.
   *
   * @param done the part of {@code total} that is done, in any unit
   * @param total 0 if it is not known
   */
  public void update(long rows, long done, long total) {
    if (isDue()) {
      long nanos = lastNanos - startNanos;
      shell.redraw(line(Units.count(rows, "row") + "  " + Units.rate(rows, nanos), done, total));
    }
  }

  /** As {@link #update}, for work that has no rows. */
  public void updateBytes(long doneBytes, long totalBytes) {
    if (isDue()) {
      shell.redraw(line(Units.bytes(doneBytes), doneBytes, totalBytes));
    }
  }

  /** As {@link #update}, for a few steps of equal length. */
  public void updateSteps(int done, int total) {
    if (isDue()) {
      shell.redraw(line(done + " of " + total, done, total));
    }
  }

  private boolean isDue() {
    if (!shell.errorsAreTerminal()) {
      return false;
    }
    long now = nanoTime.getAsLong();
    if (now - lastNanos < INTERVAL_NANOS) {
      return false;
    }
    lastNanos = now;
    return true;
  }

  private String line(String counted, long done, long total) {
    long nanos = lastNanos - startNanos;
    if (total <= 0) {
      return verb + "  " + counted;
    }
    double fraction = Math.min(1, (double) done / total);
    int full = (int) (fraction * BAR_CELLS);
    long leftNanos = fraction <= 0 ? 0 : (long) (nanos * (1 - fraction) / fraction);
    return String.format(
        Locale.ROOT,
        "%s [%s%s] %3.0f%%  %s  %s left",
        verb,
        "#".repeat(full),
        ".".repeat(BAR_CELLS - full),
        100 * fraction,
        counted,
        Units.duration(Duration.ofNanos(leftNanos)));
  }

  /** Erases the line, so that a message can be printed. */
  public void erase() {
    shell.eraseLine();
  }

  public long nanos() {
    return nanoTime.getAsLong() - startNanos;
  }

  @Override
  public void close() {
    erase();
  }
}
