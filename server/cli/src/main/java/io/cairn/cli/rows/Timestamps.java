package io.cairn.cli.rows;

import java.time.Instant;
import java.time.OffsetDateTime;

/** Reads times with their zone, as Cairn and other tools print them. */
public final class Timestamps {
  private Timestamps() {}

  /**
   * @throws java.time.DateTimeException if the text is no such time
   */
  public static Instant parse(String text) {
    String iso =
        text.trim()
            .replaceFirst(" ", "T")
            .replaceFirst(" ?UTC$", "Z")
            .replaceFirst(" ?([+-]\\d\\d):?(\\d\\d)$", "$1:$2");
    return OffsetDateTime.parse(iso).toInstant();
  }
}
