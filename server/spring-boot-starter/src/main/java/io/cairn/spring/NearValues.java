package io.cairn.spring;

import static java.time.temporal.ChronoUnit.DAYS;
import static java.time.temporal.ChronoUnit.NANOS;

import java.math.BigDecimal;
import java.time.DateTimeException;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.time.temporal.Temporal;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Date;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Values that a lenient {@code equals} might treat as equal to a given one, because it rounds a
 * number or a time, or ignores the punctuation of a text.
 */
final class NearValues {

  private static final List<String> SUFFIXES = List.of("-", "/", ".", "_", "\u0301");

  private NearValues() {}

  /** Returns values that are all unequal to this one. */
  static List<?> of(@Nullable Object value) {
    try {
      return candidates(value).filter(near -> !near.equals(value)).toList();
    } catch (DateTimeException atTheEndOfTime) {
      return List.of();
    }
  }

  @SuppressWarnings("JavaUtilDate")
  private static Stream<?> candidates(@Nullable Object value) {
    return switch (value) {
      case String text ->
          Stream.concat(
              SUFFIXES.stream().map(text::concat), Stream.of("0" + text, withInnerBlank(text)));
      case Integer number -> Stream.of(number - 1, number + 1);
      case Long number -> Stream.of(number - 1, number + 1);
      case Float number -> Stream.of(Math.nextDown(number), Math.nextUp(number));
      case Double number -> Stream.of(Math.nextDown(number), Math.nextUp(number));
      case BigDecimal number -> {
        BigDecimal step = BigDecimal.valueOf(1, number.scale() + 9);
        yield Stream.of(number.subtract(step), number.add(step));
      }
      case Date date when date.getClass() == Date.class ->
          Stream.of(new Date(date.getTime() - 1), new Date(date.getTime() + 1));
      case OffsetDateTime time ->
          Stream.concat(
              ticks(time),
              Stream.of(ZoneOffset.UTC, ZoneOffset.MAX).map(time::withOffsetSameInstant));
      case ZonedDateTime time ->
          Stream.concat(
              ticks(time),
              Stream.of(ZoneOffset.UTC, ZoneOffset.MAX).map(time::withZoneSameInstant));
      case Temporal time -> ticks(time);
      case List<?> list -> withNearFirst(list, copy -> copy);
      case Set<?> set -> withNearFirst(set, LinkedHashSet::new);
      case null, default -> Stream.empty();
    };
  }

  /** Blanks at the ends of a field's text are stripped if they do not count. */
  private static String withInnerBlank(String text) {
    int blank = text.indexOf(' ');
    int at = blank > 0 ? blank : 1;
    return at < text.length() ? text.substring(0, at) + " " + text.substring(at) : text;
  }

  private static Stream<Temporal> ticks(Temporal time) {
    ChronoUnit unit = time.isSupported(NANOS) ? NANOS : DAYS;
    return time.isSupported(unit)
        ? Stream.of(time.minus(1, unit), time.plus(1, unit))
        : Stream.empty();
  }

  /** Case and outer blanks count here too, because only the text of a field is simplified. */
  private static Stream<?> withNearFirst(Collection<?> all, Function<List<?>, Object> collection) {
    Object first = all.isEmpty() ? null : all.iterator().next();
    Stream<?> nearFirst =
        switch (first) {
          case Collection<?> _ -> Stream.empty(); // it may contain itself
          case String text ->
              Stream.concat(
                  candidates(text),
                  Stream.of(
                      text + " ", text.toLowerCase(Locale.ROOT), text.toUpperCase(Locale.ROOT)));
          case null, default -> candidates(first);
        };
    return nearFirst.map(near -> {
      List<@Nullable Object> copy = new ArrayList<>(all);
      copy.set(0, near);
      return collection.apply(copy);
    });
  }
}
