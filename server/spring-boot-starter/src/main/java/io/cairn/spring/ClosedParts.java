package io.cairn.spring;

import static io.cairn.spring.KeyForms.tagged;

import io.cairn.client.internal.DecimalText;
import java.io.File;
import java.math.MathContext;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URL;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.time.chrono.ChronoLocalDate;
import java.util.BitSet;
import java.util.Calendar;
import java.util.GregorianCalendar;
import java.util.HexFormat;
import java.util.Locale;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.SimpleTimeZone;
import java.util.TimeZone;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Gives {@link KeyForms} the canonical text (<i>form</i>) of JDK objects in a cache key, such as a
 * {@code Path} or a {@code URI}. Their fields are closed to reflection.
 *
 * <p>A form is built from a class's specified accessors, because its serialized form and the names
 * of its implementations vary with the JDK and its time zone data. Some tags, such as {@code
 * sun.nio.fs.UnixPath}, look like such names, but are constants.
 */
final class ClosedParts {

  /** The scheme, the host and the escapes, whose case a URI ignores. */
  private static final Pattern CASELESS =
      Pattern.compile("^[^:/?#]+:|(?<=^|:)//[^/?#@]*(?![^/?#])|%..");

  private ClosedParts() {}

  /** Returns a text that only equal objects share, or null if none is known. */
  static @Nullable String formOrNull(Object part) {
    return switch (part) {
      case Path path when path.getFileSystem().equals(FileSystems.getDefault()) ->
          tagged("sun.nio.fs.UnixPath", path.toString());
      case Path path -> tagged("path", path.toUri() + " " + path);
      case Charset charset ->
          tagged("sun.nio.cs." + charset.name().replace('-', '_'), charset.name());
      case Object subclass when !KeyForms.isOfJdk(subclass.getClass()) -> null;
      case ByteBuffer buffer -> tagged("java.nio.HeapByteBuffer", remaining(buffer));
      case TimeZone zone -> zoneOrNull(zone);
      case Calendar calendar -> calendarOrNull((Calendar) calendar.clone());
      case ChronoLocalDate date ->
          tagged("chronology date", date.getChronology().getId() + " " + date.toEpochDay());
      case InetAddress address -> tagged("address", hex(address.getAddress()));
      default -> {
        String content = contentOrNull(part);
        yield content == null ? null : tagged(part.getClass().getName(), content);
      }
    };
  }

  /** The content of the classes whose names are part of the JDK's API. */
  private static @Nullable String contentOrNull(Object part) {
    return switch (part) {
      case URI uri -> withoutCase(uri).toString();
      case URL url -> url.toExternalForm();
      case File file -> file.getPath();
      case BitSet bits -> hex(bits.toByteArray());
      case Pattern pattern -> pattern.flags() + " " + pattern.pattern();
      case MathContext context -> context.getPrecision() + " " + context.getRoundingMode().name();
      case InetSocketAddress socket when socket.isUnresolved() ->
          socket.getPort() + " name " + socket.getHostString().toLowerCase(Locale.ROOT);
      case InetSocketAddress socket ->
          socket.getPort() + " " + hex(socket.getAddress().getAddress());
      case OptionalInt number ->
          "OptionalInt" + (number.isEmpty() ? ".empty" : "[" + number.getAsInt() + "]");
      case OptionalLong number ->
          "OptionalLong" + (number.isEmpty() ? ".empty" : "[" + number.getAsLong() + "]");
      case OptionalDouble number ->
          "OptionalDouble"
              + (number.isEmpty() ? ".empty" : "[" + DecimalText.of(number.getAsDouble()) + "]");
      case CharSequence _, Runtime.Version _, AtomicBoolean _, AtomicInteger _, AtomicLong _ ->
          part.toString();
      default -> null;
    };
  }

  private static URI withoutCase(URI uri) {
    URI lower =
        URI.create(
            CASELESS
                .matcher(uri.toString())
                .replaceAll(
                    each -> Matcher.quoteReplacement(each.group().toLowerCase(Locale.ROOT))));
    return lower.equals(uri) ? lower : uri;
  }

  private static String remaining(ByteBuffer buffer) {
    byte[] bytes = new byte[buffer.remaining()];
    buffer.duplicate().get(bytes);
    return hex(bytes);
  }

  private static String hex(byte[] bytes) {
    return HexFormat.of().formatHex(bytes);
  }

  /** An id stands for the rules of its zone, unless the program has set others. */
  private static @Nullable String zoneOrNull(TimeZone zone) {
    if (zone instanceof SimpleTimeZone) {
      return zone.useDaylightTime()
          ? null
          : tagged("fixed time zone", zone.getRawOffset() + " " + zone.getID());
    }
    return zone.equals(TimeZone.getTimeZone(zone.getID()))
        ? tagged("time zone", zone.getID())
        : null;
  }

  /** Takes a copy, because reading a calendar changes it. */
  @SuppressWarnings("JavaUtilDate")
  private static @Nullable String calendarOrNull(Calendar copy) {
    String zone = formOrNull(copy.getTimeZone());
    long cutoverMillis =
        copy instanceof GregorianCalendar gregorian ? gregorian.getGregorianChange().getTime() : 0;
    return zone == null
        ? null
        : tagged(
            "calendar",
            String.format(
                Locale.ROOT,
                "%s %d %b %d %d %d %s",
                copy.getCalendarType(),
                copy.getTimeInMillis(),
                copy.isLenient(),
                copy.getFirstDayOfWeek(),
                copy.getMinimalDaysInFirstWeek(),
                cutoverMillis,
                zone));
  }
}
