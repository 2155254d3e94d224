package io.cairn.compare.process;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;

/** The CPU time of processes, as the kernel counts it. */
public final class CpuTime {
  /** The value of {@code getconf CLK_TCK} on every Linux that runs Java. */
  private static final double TICKS_A_SECOND = 100;

  /**
   * Index of utime among the fields after the process name; see proc(5). It is followed by stime
   * and by the two times of waited-for children.
   */
  private static final int FIRST_FIELD = 11;

  private static final int FIELDS = 4;

  private CpuTime() {}

  /**
   * The CPU seconds that the processes have used so far, user and system, including ended threads.
   */
  public static double seconds(Collection<Child> children) throws IOException {
    long ticks = 0;
    for (Child child : children) {
      try {
        ticks +=
            ticks(
                Files.readString(
                    Path.of("/proc/" + child.pid() + "/stat"), StandardCharsets.ISO_8859_1));
      } catch (NoSuchFileException ended) {
        throw child.failure("has ended");
      }
    }
    return ticks / TICKS_A_SECOND;
  }

  /**
   * Reads the ticks from the text of a {@code stat} file.
   *
   * @throws IllegalArgumentException if the text has another form
   */
  static long ticks(String stat) {
    // The name is in parentheses and may contain spaces and parentheses itself.
    int nameEnd = stat.lastIndexOf(')');
    List<String> fields = List.of(stat.substring(nameEnd + 1).strip().split(" ", -1));
    if (nameEnd < 0 || fields.size() < FIRST_FIELD + FIELDS) {
      throw new IllegalArgumentException("not a stat file: " + stat);
    }
    return fields.subList(FIRST_FIELD, FIRST_FIELD + FIELDS).stream()
        .mapToLong(Long::parseLong)
        .sum();
  }
}
