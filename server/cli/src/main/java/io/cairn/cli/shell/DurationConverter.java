package io.cairn.cli.shell;

import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Reads durations as people write them: {@code 500ms}, {@code 5s}, {@code 2m}, {@code 1h}. */
public final class DurationConverter implements ITypeConverter<Duration> {

  private static final Pattern FORM = Pattern.compile("(\\d{1,9})(ms|s|m|h|d)");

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
    Matcher matcher = FORM.matcher(text);
    if (!matcher.matches()) {
      throw new TypeConversionException(
          "'" + text + "' is not a duration such as 500ms, 5s, 2m or 1h");
    }
    long number = Long.parseLong(matcher.group(1));
    Duration duration =
        switch (matcher.group(2)) {
          case "ms" -> Duration.ofMillis(number);
          case "s" -> Duration.ofSeconds(number);
          case "m" -> Duration.ofMinutes(number);
          case "h" -> Duration.ofHours(number);
          default -> Duration.ofDays(number);
        };
    if (duration.isZero() || duration.compareTo(longest) > 0) {
      throw new TypeConversionException("'" + text + "' is not between 1ms and " + longestText);
    }
    return duration;
  }
}
