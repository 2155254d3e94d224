package io.cairn.cli.data;

import io.cairn.cli.rows.RowFormat;
import io.cairn.cli.shell.CliException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option for the character between the cells of a CSV file. */
final class DelimiterOption {

  @Option(
      names = "--delimiter",
      order = 5,
      paramLabel = "CHAR",
      description =
          "The character between the cells of a CSV file, or tab. Export writes commas by default;"
              + " import finds , ; | and tab by itself.")
  @Nullable String text;

  /** Returns the character, perhaps with a space after it; null if the option is not given. */
  @Nullable String orNull(RowFormat format) {
    if (text == null) {
      return null;
    }
    if (format != RowFormat.CSV) {
      throw CliException.usage("--delimiter is for csv only; add --format csv.");
    }
    String delimiter = text.equals("tab") || text.equals("\\t") ? "\t" : text;
    if (!delimiter.matches("[\t \\p{Punct}&&[^\"]] ?")) {
      throw CliException.usage(
          "--delimiter must be tab or one punctuation mark, not '" + text + "'.");
    }
    return delimiter;
  }
}
