package io.cairn.replication.simulator.world;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;

/** The events of a run, line by line. {@link #none} keeps no lines and costs nothing. */
public final class Transcript {
  private final boolean kept;
  private final List<String> lines = new ArrayList<>();

  private Transcript(boolean kept) {
    this.kept = kept;
  }

  public static Transcript whole() {
    return new Transcript(true);
  }

  public static Transcript none() {
    return new Transcript(false);
  }

  public void line(long nowMicros, Supplier<String> text) {
    if (kept) {
      lines.add(String.format(Locale.ROOT, "%9d %s", nowMicros, text.get()));
    }
  }

  public String text() {
    return String.join("\n", lines);
  }
}
