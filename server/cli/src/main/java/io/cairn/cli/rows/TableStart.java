package io.cairn.cli.rows;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * Heuristics on the first rows of a TSV or CSV import, which detect a header or quotes that a
 * spreadsheet has added. Those must not be imported as data silently, but they may also be real
 * data. So a likely case is refused until the user decides with an option, and a doubtful one only
 * gets a warning through {@code notes}. {@link RowWriter} writes nothing that is refused here.
 */
final class TableStart {

  /** A header is looked for in this many rows. */
  static final int HEADER_ROWS = 10;

  private static final Pattern KEY_COLUMN_NAME =
      Pattern.compile(
          "keys?|(\\w+[_ ])?id|name|code|word|term|sku|user(name)?|product|item|setting|property"
              + "|parameter|field|path|city|country|schlüssel|clé|clave|chiave");
  private static final Pattern VALUE_COLUMN_NAME =
      Pattern.compile(
          "values?|val|name|count|amount|price|quantity|description|content|email|score"
              + "|translation|wert|valeur|valor|valore");
  private static final Pattern QUOTED = Pattern.compile("\"[^\"]*+(?:\"\"[^\"]*+)*+\"");
  private static final Pattern WORDS = Pattern.compile("\\p{L}[\\p{L} _()]*");
  private static final Pattern NUMBER = Pattern.compile("-?\\d[\\d.,]*");

  private final List<List<String>> rows = new ArrayList<>();

  /** The line number of each of the {@link #rows}. */
  private final List<Long> lines = new ArrayList<>();

  /**
   * Reads all rows that can be read.
   *
   * @param isWhole false if the last row may be cut off
   */
  TableStart(TableRows table, boolean isWhole) throws IOException {
    while (true) {
      try {
        List<String> cells = table.cellsOrNull();
        if (cells == null) {
          if (!isWhole && !rows.isEmpty()) {
            rows.remove(rows.size() - 1);
          }
          return;
        }
        rows.add(cells);
        lines.add(table.number());
      } catch (BadRowException | WrongFileException cutOffOrReportedLater) {
        return;
      }
    }
  }

  /**
   * @param isOfPairs true if each row should have two cells
   */
  void refuseQuotes(boolean isOfPairs, Consumer<String> notes) throws WrongFileException {
    List<String> withQuotes =
        rows.stream().flatMap(List::stream).filter(cell -> cell.contains("\"")).toList();
    if (withQuotes.isEmpty()) {
      return;
    }
    boolean allWellFormed = withQuotes.stream().allMatch(TableStart::isQuoted);
    if (rows.stream().allMatch(row -> isQuoted(row.get(0)))
        || (allWellFormed && withQuotes.stream().anyMatch(TableStart::hasDoubledQuotes))
        || hasBrokenCell(isOfPairs ? 2 : rows.stream().mapToInt(List::size).max().orElseThrow())) {
      throw new WrongFileException(
          "has cells in quotes, as spreadsheets write them; give --quoted to remove the quotes, or"
              + " --no-quoted if they are part of the text.");
    }
    if (allWellFormed) {
      notes.accept("Quotes are kept as text. If a spreadsheet has added them, give --quoted.");
    }
  }

  static boolean isQuoted(String cell) {
    return cell.startsWith("\"") && QUOTED.matcher(cell).matches();
  }

  static boolean hasDoubledQuotes(String cell) {
    return isQuoted(cell) && cell.substring(1, cell.length() - 1).contains("\"");
  }

  /** True if a tab or a line feed in a quoted cell has made a row of the wrong width. */
  private boolean hasBrokenCell(int width) {
    List<String> opening = null;
    for (List<String> row : rows) {
      for (String cell : row) {
        if (cell.chars().filter(c -> c == '"').count() % 2 == 1) {
          if (opening != null
              && cell.endsWith("\"")
              && (row.size() != width || opening.size() != width)) {
            return true;
          }
          opening = cell.startsWith("\"") ? row : null;
        }
      }
    }
    return false;
  }

  void refuseHeader(Consumer<String> notes) throws WrongFileException {
    int first = titleRows();
    if (rows.size() < 2 || first == rows.size()) {
      return; // a header without rows is more likely a row
    }

    List<String> row = rows.get(first);
    if (isHeader(row)) {
      throw new WrongFileException(
          ("seems to have a header in line %s ('%s', '%s'); give --header to skip it, or"
                  + " --no-header if it is a row.")
              .formatted(lines.get(first), row.get(0), row.get(1)));
    }
    if (beginsWithTitle(first)) {
      notes.accept("Line " + lines.getFirst() + " looks like a title, but is taken as a row.");
    }
    if (isAboveNumbers(first)) {
      notes.accept(
          "Line " + lines.get(first) + " is taken as a row. If it is a header, give --header.");
    }
  }

  /** Reports what is odd about a header that the user has announced. */
  void checkHeader(Consumer<String> notes) {
    int at = titleRows();
    if (at + 1 >= rows.size() || rows.get(at).size() < 2 || isHeader(rows.get(at))) {
      return;
    }
    List<String> header = rows.get(at);
    if (isHeader(rows.get(at + 1))) {
      notes.accept(
          "Line " + lines.get(at + 1) + " looks like a second header, but is taken as a row.");
    } else if (isHeader(List.of(header.get(1), header.get(0)))) {
      notes.accept(
          "The keys are taken from '"
              + title(header.get(0))
              + "'; --columns 2,1 swaps the columns.");
    }
  }

  /** Returns the number of rows above the place of a header. */
  int titleRows() {
    int end = Math.min(rows.size(), HEADER_ROWS - 1);
    int certain = 0;
    while (certain < end && isTitle(rows.get(certain))) {
      certain++;
    }
    // A sentence with a delimiter in it is a title only if a header follows.
    for (int i = certain; i < end; i++) {
      if (isHeader(rows.get(i)) || isAboveNumbers(i)) {
        return i;
      }
      if (!isSentence(rows.get(i))) {
        break;
      }
    }
    return certain;
  }

  private boolean beginsWithTitle(int titleRows) {
    int next = Math.max(1, titleRows);
    List<String> first = rows.getFirst();
    return first.size() > 1
        && isSentence(first)
        && (lines.get(next) > lines.get(next - 1) + 1
            || (String.join("", first).contains(" ")
                && rows.stream().skip(next).noneMatch(TableStart::isSentence)));
  }

  /**
   * True if this row has only words, and the next rows have numbers as values, as under a header.
   */
  private boolean isAboveNumbers(int index) {
    List<String> row = rows.get(index);
    List<List<String>> others = rows.subList(index + 1, Math.min(rows.size(), HEADER_ROWS));
    return row.size() > 1
        && row.stream().allMatch(WORDS.asMatchPredicate())
        && others.size() > 1
        && others.stream()
            .allMatch(other -> other.size() > 1 && NUMBER.matcher(other.get(1)).matches());
  }

  /** True if the cells may be the parts of one sentence, such as "Prices, May". */
  private static boolean isSentence(List<String> row) {
    return row.stream().skip(1).allMatch(cell -> cell.isEmpty() || cell.startsWith(" "));
  }

  /** True for a row with one cell only, such as a title above the header. */
  static boolean isTitle(List<String> row) {
    return row.stream().skip(1).allMatch(String::isEmpty);
  }

  static boolean isHeader(List<String> row) {
    List<String> titles = row.stream().map(TableStart::title).toList();
    return row.size() > 1
        && !TableRows.isMarked(row)
        && (titles.containsAll(List.of("key", "value"))
            || (!titles.get(0).equals(titles.get(1))
                && KEY_COLUMN_NAME.matcher(titles.get(0)).matches()
                && VALUE_COLUMN_NAME.matcher(titles.get(1)).matches()));
  }

  /** Normalizes a cell for the comparison with column names. */
  static String title(String cell) {
    return cell.trim().toLowerCase(Locale.ROOT);
  }
}
