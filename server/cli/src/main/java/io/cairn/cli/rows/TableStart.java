package io.cairn.cli.rows;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * The first rows of a table. They show if a spreadsheet has added a header or quotes, which must
 * not become data in silence. Such rows may be data too, so the user decides. {@link RowWriter}
 * writes nothing that is refused here.
 */
final class TableStart {

  /** A header is looked for in this many rows. */
  static final int HEADER_ROWS = 10;

  private static final Pattern KEY_TITLE =
      Pattern.compile(
          "keys?|(\\w+[_ ])?id|name|code|word|term|sku|user(name)?|product|item|setting|property"
              + "|parameter|field|path|city|country|schlüssel|clé|clave|chiave");
  private static final Pattern VALUE_TITLE =
      Pattern.compile(
          "values?|val|name|count|amount|price|quantity|description|content|email|score"
              + "|translation|wert|valeur|valor|valore");
  private static final Pattern QUOTED = Pattern.compile("\"[^\"]*+(?:\"\"[^\"]*+)*+\"");
  private static final Pattern WORDS = Pattern.compile("\\p{L}[\\p{L} _()]*");
  private static final Pattern NUMBER = Pattern.compile("-?\\d[\\d.,]*");

  private final List<List<String>> rows = new ArrayList<>();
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

  void refuseQuotes(Consumer<String> notes) throws WrongFileException {
    List<String> withQuotes =
        rows.stream().flatMap(List::stream).filter(cell -> cell.contains("\"")).toList();
    if (withQuotes.isEmpty()) {
      return;
    }
    boolean allWellFormed = withQuotes.stream().allMatch(TableStart::isQuoted);
    if (rows.stream().allMatch(row -> isQuoted(row.get(0)))
        || (allWellFormed && withQuotes.stream().anyMatch(TableStart::hasDoubledQuotes))
        || hasBrokenCell()) {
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
  private boolean hasBrokenCell() {
    boolean open = false;
    for (List<String> row : rows) {
      for (String cell : row) {
        if (cell.chars().filter(c -> c == '"').count() % 2 == 1) {
          if (open && cell.endsWith("\"") && row.size() != 2) {
            return true;
          }
          open = cell.startsWith("\"");
        }
      }
    }
    return false;
  }

  void refuseHeader(Consumer<String> notes) throws WrongFileException {
    int first = 0;
    while (first < rows.size() && first < HEADER_ROWS - 1 && isTitle(rows.get(first))) {
      first++;
    }
    if (rows.size() < 2 || first == rows.size()) {
      return; // a header without rows is more likely a row
    }
    boolean hasTitle = first > 0 && lines.get(first) > lines.get(first - 1) + 1;
    List<String> row = rows.get(first);
    if (isHeader(row)) {
      throw new WrongFileException(
          ("seems to have a header in line %s ('%s', '%s'); give --header to skip it, or"
                  + " --no-header if it is a row.")
              .formatted(lines.get(first), row.get(0), row.get(1)));
    }
    if (hasTitle && rows.get(0).size() > 1) {
      notes.accept(
          "Line "
              + lines.get(0)
              + " looks like a title, but is taken as a key with an empty value.");
    }
    List<List<String>> others = rows.subList(first + 1, Math.min(rows.size(), HEADER_ROWS));
    if (row.size() > 1
        && row.stream().allMatch(WORDS.asMatchPredicate())
        && others.size() > 1
        && others.stream()
            .allMatch(other -> other.size() > 1 && NUMBER.matcher(other.get(1)).matches())) {
      notes.accept(
          "Line " + lines.get(first) + " is taken as a row. If it is a header, give --header.");
    }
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
                && KEY_TITLE.matcher(titles.get(0)).matches()
                && VALUE_TITLE.matcher(titles.get(1)).matches()));
  }

  static String title(String cell) {
    return cell.trim().toLowerCase(Locale.ROOT);
  }
}
