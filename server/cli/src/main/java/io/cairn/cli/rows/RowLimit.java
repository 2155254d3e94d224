package io.cairn.cli.rows;

import io.cairn.v1.Limits;
import java.util.Locale;

/** The limits of one row of a file, which bound the memory of its parser. */
public final class RowLimit {

  /** As many as a spreadsheet has. */
  static final int MAX_COLUMNS = 16_384;

  private RowLimit() {}

  /**
   * Returns the longest row that export can write for the largest key and value of a cluster.
   * Escaping turns one byte into at most six (a control character in JSON).
   */
  public static int maxBytes(Limits limits) {
    return Math.toIntExact(6L * (limits.getMaxKeyBytes() + limits.getMaxValueBytes()) + 1024);
  }

  static String exceeded(long maxBytes) {
    return String.format(
        Locale.ROOT,
        "longer than limits.max-key and limits.max-value allow (%,d bytes with all escapes)",
        maxBytes);
  }

  static void checkColumns(int columns) throws BadRowException {
    if (columns > MAX_COLUMNS) {
      throw new BadRowException(String.format(Locale.ROOT, "more than %,d columns", MAX_COLUMNS));
    }
  }
}
