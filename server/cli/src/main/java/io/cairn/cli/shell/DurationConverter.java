package io.cairn.cli.shell;

import io.cairn.node.config.Setting.Kind;
import io.cairn.node.config.Values;
import java.time.Duration;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Reads durations as the settings have them: {@code 500ms}, {@code 5s}, {@code 2m}, {@code 1h}. */
public final class DurationConverter implements ITypeConverter<Duration> {

  /** A time to live, which may be long. */
  public static final class TimeToLive implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      return parse(text, Duration.ofDays(3_650), "3650d");
    }
  }

  /** Like {@link DurationConverter}, but also accepts {@code 0} or {@code 0s} for none. */
  public static final class OrZero implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      return text.equals("0") || text.equals("0s")
          ? Duration.ZERO
          : new DurationConverter().convert(text);
    }
  }

  @Override
  public Duration convert(String text) {
    return parse(text, Duration.ofDays(1), "24h");
  }

  private static Duration parse(String text, Duration longest, String longestText) {
    Duration duration;
    try {
      duration = Duration.ofMillis(Values.parse(Kind.DURATION, text));
    } catch (IllegalArgumentException wrong) {
      throw new TypeConversionException("'" + text + "' " + wrong.getMessage());
    }
    if (duration.isZero() || duration.compareTo(longest) > 0) {
      throw new TypeConversionException("'" + text + "' is not between 1ms and " + longestText);
    }
    return duration;
  }
}
