package io.cairn.cli.backup;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Prints and reads the times of cuts. What is printed can be given as {@code --to-time}. */
final class Times implements ITypeConverter<Instant> {

  private static final DateTimeFormatter PRINTED =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSS'Z'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  static String text(long millis) {
    return PRINTED.format(Instant.ofEpochMilli(millis));
  }

  /** Insists on a zone, because a guess would restore another hour. */
  @Override
  public Instant convert(String text) {
    String iso =
        text.trim()
            .replaceFirst(" ", "T")
            .replaceFirst(" ?UTC$", "Z")
            .replaceFirst(" ?([+-]\\d\\d):?(\\d\\d)$", "$1:$2");
    try {
      return OffsetDateTime.parse(iso).toInstant();
    } catch (DateTimeException malformed) {
      throw new TypeConversionException(
          "'"
              + text
              + "' is not a time with its zone, such as 2026-12-24T17:30:00Z or"
              + " '2026-12-24 18:30+01:00'");
    }
  }
}
