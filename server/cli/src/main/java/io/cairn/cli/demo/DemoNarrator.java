package io.cairn.cli.demo;

import io.cairn.cli.shell.DataOut;
import java.time.Duration;
import java.util.Locale;

/** Prints the events of the demo, each line with the seconds since the start. Thread-safe. */
final class DemoNarrator {

  private final DataOut out;
  private final long beginNanos = System.nanoTime();

  DemoNarrator(DataOut out) {
    this.out = out;
  }

  synchronized void tell(String sentence) {
    out.println(
        String.format(Locale.ROOT, "%5.1f s  ", (System.nanoTime() - beginNanos) / 1e9) + sentence);
    out.flush();
  }

  /** Prints a further line below the last one, without a time. */
  synchronized void add(String sentence) {
    out.println(("         " + sentence).stripTrailing());
    out.flush();
  }

  /** Formats a duration, for example "1.23 s". */
  static String seconds(long nanos) {
    return String.format(Locale.ROOT, "%.2f s", Duration.ofNanos(nanos).toMillis() / 1000.0);
  }
}
