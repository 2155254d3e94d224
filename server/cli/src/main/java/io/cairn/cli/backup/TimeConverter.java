package io.cairn.cli.backup;

import io.cairn.cli.rows.Timestamps;
import java.time.DateTimeException;
import java.time.Instant;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Reads the time of a cut, as Cairn and other tools print times. */
final class TimeConverter implements ITypeConverter<Instant> {

  /** Requires a time zone, because a wrong guess would restore the wrong hour. */
  @Override
  public Instant convert(String text) {
    try {
      return Timestamps.parse(text);
    } catch (DateTimeException malformed) {
      throw new TypeConversionException(
          "'"
              + text
              + "' is not a time with its zone, such as 2026-12-24T17:30:00Z or"
              + " '2026-12-24 18:30+01:00'");
    }
  }
}
