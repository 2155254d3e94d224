package io.cairn.cli.rows;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.commons.csv.CSVException;
import org.apache.commons.csv.CSVFormat;
import org.apache.commons.csv.CSVParser;
import org.apache.commons.csv.CSVRecord;
import org.jspecify.annotations.Nullable;

/**
 * Splits the text of an import into rows of cells, with quoting as in RFC 4180. {@link
 * #delimiterOf} guesses the delimiter from the start of a file if the user has named none.
 */
final class CsvCells implements CellReader {

  /** The delimiters that are found without an option. */
  static final String DELIMITERS = ",;\t|";

  /** Excel's first line that names the delimiter. */
  static final Pattern SEP_LINE = Pattern.compile("(?i)\"?sep=([\t -~])\"?[,;\t]*+(\r|\n|\\z)");

  private static final Pattern QUOTED_CELL =
      Pattern.compile("(?<![^,;\t|\r\n]) ?\"[^\"]*+(?:\"\"[^\"]*+)*+(?:\"|\\z)");

  private final RowInput text;
  private final int maxRowBytes;
  private final CSVParser parser;
  private final Iterator<CSVRecord> records;
  private long line;

  /**
   * @param delimiter one character, optionally followed by a space, which means that spaces around
   *     cells are ignored
   */
  CsvCells(RowInput text, String delimiter, int maxRowBytes) throws IOException {
    this.text = text;
    this.maxRowBytes = maxRowBytes;
    CSVFormat format =
        CSVFormat.RFC4180
            .builder()
            .setDelimiter(delimiter.charAt(0))
            .setIgnoreSurroundingSpaces(delimiter.length() > 1)
            .get();
    this.parser = format.parse(text);
    this.records = parser.iterator();
  }

  /**
   * Returns the delimiter that most rows have outside of quotes.
   *
   * @throws WrongFileException if the file can be read in two ways
   */
  static String delimiterOf(String start) throws WrongFileException {
    Matcher named = SEP_LINE.matcher(start);
    if (named.lookingAt() && !named.group(1).equals("\"")) {
      return named.group(1);
    }
    String unmarked = start.replace(ByteOrderMarks.MARK, "");
    List<String> rows =
        QUOTED_CELL.matcher(unmarked).replaceAll(CsvCells::oneLetter).lines().toList();
    List<Candidate> candidates =
        DELIMITERS
            .chars()
            .mapToObj(each -> Candidate.of(Character.toString(each), rows))
            .sorted(Comparator.comparingLong(Candidate::rows).reversed())
            .toList();
    String best = candidates.getFirst().delimiter();
    long most = candidates.getFirst().rows();
    for (Candidate other : candidates.subList(1, candidates.size())) {
      if (other.rivals(candidates.getFirst())) {
        throw new WrongFileException(
            "has both %s and %s in its rows; name the one between key and value with --delimiter."
                .formatted(shown(best), shown(other.delimiter())));
      }
    }
    // Export quotes a value that begins with a space.
    Pattern spaced = Pattern.compile("[^%s]*+%<s ".formatted(Pattern.quote(best)));
    if (2 * rows.stream().filter(row -> spaced.matcher(row).lookingAt()).count() > most) {
      throw new WrongFileException(
          ("has a space after the %s of its rows; give --delimiter '%s ' to ignore it, or --delimiter '%<s' if"
                  + " it is part of the value.")
              .formatted(shown(best), best));
    }
    return best;
  }

  /**
   * A possible delimiter, and the number of rows that have it.
   *
   * @param clearRows those in which it is neither a decimal comma nor followed by a space, as in a
   *     title
   */
  private record Candidate(String delimiter, long rows, long clearRows) {
    static Candidate of(String delimiter, List<String> rows) {
      Pattern clear = Pattern.compile("(?!(?<=\\d),\\d)" + Pattern.quote(delimiter) + "(?! )");
      List<String> with = rows.stream().filter(row -> row.contains(delimiter)).toList();
      return new Candidate(
          delimiter, with.size(), with.stream().filter(clear.asPredicate()).count());
    }

    /** True if this delimiter is so nearly as plausible as the best that the user must choose. */
    boolean rivals(Candidate best) {
      return rows > 0
          && (rows == best.rows || (2 * rows >= best.rows && clearRows >= best.clearRows));
    }
  }

  /** Returns a placeholder for a quoted cell, so that delimiters inside it are not counted. */
  private static String oneLetter(MatchResult quotedCell) {
    return quotedCell.group().startsWith(" ") ? " x" : "x";
  }

  static String shown(String delimiter) {
    return delimiter.startsWith("\t") ? "tab" : "'" + delimiter.charAt(0) + "'";
  }

  @Override
  public @Nullable List<String> nextOrNull() throws IOException, BadRowException {
    line = parser.getCurrentLineNumber() + 1;
    text.allow(maxRowBytes);
    try {
      if (!records.hasNext()) {
        return null;
      }
    } catch (UncheckedIOException e) {
      if (e.getCause() instanceof CSVException) {
        throw new WrongFileException(
            "has a quoted cell in line "
                + line
                + " that does not end at a delimiter; a quote inside it is written \"\".");
      }
      throw Objects.requireNonNull(e.getCause());
    }
    CSVRecord record = records.next();
    RowLimit.checkColumns(record.size());
    return record.toList();
  }

  @Override
  public long line() {
    return line;
  }
}
