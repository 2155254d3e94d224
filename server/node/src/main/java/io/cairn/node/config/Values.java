package io.cairn.node.config;

import com.google.common.collect.ImmutableMap;
import io.cairn.node.config.Setting.Kind;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads and writes numbers, sizes and durations. */
public final class Values {
  private static final Pattern WITH_UNIT = Pattern.compile("(\\d{1,18})\\s*([A-Za-z]*)");
  // The units, the largest first
  private static final Map<String, Long> SIZES =
      ImmutableMap.of("GiB", 1L << 30, "MiB", 1L << 20, "KiB", 1L << 10, "B", 1L);
  private static final Map<String, Long> DURATIONS =
      ImmutableMap.of("d", 86_400_000L, "h", 3_600_000L, "m", 60_000L, "s", 1_000L, "ms", 1L);

  private Values() {}

  /**
   * Reads a number, size in bytes or duration in milliseconds.
   *
   * @throws IllegalArgumentException whose message names the expected form
   */
  public static long parse(Kind kind, String text) {
    Matcher matcher = WITH_UNIT.matcher(text.trim());
    Long unit = matcher.matches() ? units(kind).get(matcher.group(2)) : null;
    if (unit == null) {
      throw new IllegalArgumentException(
          switch (kind) {
            case SIZE -> "is not a size like 64MiB (units: B, KiB, MiB, GiB)";
            case DURATION -> "is not a duration like 500ms or 10s (units: ms, s, m, h, d)";
            default -> "is not a whole number";
          });
    }
    try {
      return Math.multiplyExact(Long.parseLong(matcher.group(1)), unit);
    } catch (ArithmeticException tooLarge) {
      throw new IllegalArgumentException("is too large", tooLarge);
    }
  }

  /** Formats a value in the largest unit in which it is a whole number. */
  public static String format(Kind kind, long value) {
    for (Map.Entry<String, Long> unit : units(kind).entrySet()) {
      // Days are read but not written, because earlier releases and their scripts know only hours.
      boolean isWritten = !unit.getKey().equals("d");
      if (isWritten && value % unit.getValue() == 0 && (value > 0 || unit.getValue() == 1)) {
        return value / unit.getValue() + unit.getKey();
      }
    }
    return Long.toString(value);
  }

  private static Map<String, Long> units(Kind kind) {
    return switch (kind) {
      case SIZE -> SIZES;
      case DURATION -> DURATIONS;
      default -> Map.of("", 1L);
    };
  }
}
