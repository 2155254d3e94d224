package io.cairn.cli.rows;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads keys and values from two columns of a TSV or CSV file, for {@code cairn import}. It copes
 * with what spreadsheets put above the data: a {@code sep=} line, a <i>title</i> (rows with a
 * single cell), and a header that names the columns. If files were concatenated, these lines recur
 * after a byte order mark, and are skipped there too.
 */
final class TableRows implements RowReader {

  /** The third cell of a CSV row whose key and value are in {@link Notation#ESCAPED}. */
  static final String MARK = "escaped";

  private final CellReader cells;
  private final ReadOptions options;
  private final String delimiter;
  private final boolean hasSepLine;
  private int keyColumn = 0;
  private int valueColumn = 1;

  /** Receives warnings for the user about lines that are skipped or doubtful. */
  private Consumer<String> notes = note -> {};

  /** The names of the columns as the file spells them, and normalized for comparisons. */
  private List<String> names = List.of();

  private List<String> header = List.of();
  private boolean hasTitle;
  private boolean hasPointedToTuples;

  /** True from a byte order mark, where another file was appended, to that file's first row. */
  private boolean isAtJoin;

  private TableRows(RowInput text, ReadOptions options, String delimiter) throws IOException {
    this.options = options;
    this.delimiter = delimiter;
    this.hasSepLine = CsvCells.SEP_LINE.matcher(text.start()).lookingAt();
    this.cells =
        options.hasQuotes()
            ? new CsvCells(text, delimiter, options.maxRowBytes())
            : CellReader.ofTabs(new LineReader(text, options.maxRowBytes()));
  }

  /**
   * Detects the delimiter if none is given, checks the first rows ({@link TableStart}), reads the
   * header, and chooses the columns.
   */
  static TableRows open(RowInput text, ReadOptions options, Consumer<String> notes)
      throws IOException {
    String delimiter = options.format() == RowFormat.TSV ? "\t" : options.delimiter();
    if (delimiter == null) {
      text.readWholeStart();
      delimiter = CsvCells.delimiterOf(text.start());
    }
    // Reading ahead may block on a pipe, so do it only if the first lines are ambiguous.
    String first = text.start().lines().findFirst().orElse("");
    List<String> firstCells = List.of(first.split("\t", -1));
    if (text.start().contains("\"")
        || TableStart.isTitle(firstCells)
        || TableStart.isHeader(firstCells)
        || !text.startEndsWithLine()) {
      text.readWholeStart();
    }
    int titleRows = 0;
    if (options.notation() == Notation.PLAIN || options.notation() == Notation.ESCAPED) {
      TableStart start =
          new TableStart(
              new TableRows(text.copyOfStart(), options, delimiter), text.startEndsWithLine());
      titleRows = start.titleRows();
      if (!options.hasQuotes() && options.quoted() == null) {
        start.refuseQuotes(options.keyField() == null, notes);
      }
      if (options.header() == null) {
        start.refuseHeader(notes);
      } else if (options.header() && options.columns().isEmpty() && options.keyField() == null) {
        start.checkHeader(notes);
      }
    }
    TableRows table = new TableRows(text, options, delimiter);
    table.notes = notes;
    if (Boolean.TRUE.equals(options.header())) {
      String keyField = options.keyField();
      table.names = keyField == null ? table.readHeader(titleRows) : table.findHeader(keyField);
      table.header = table.names.stream().map(TableStart::title).toList();
    }
    table.isAtJoin = false;
    table.chooseColumns();
    return table;
  }

  private List<String> readHeader(int titleRows) throws IOException {
    try {
      for (int i = 0; i < TableStart.HEADER_ROWS; i++) {
        List<String> row = cellsOrNull();
        if (row == null && i == 0) {
          return List.of();
        }
        if (row != null && i >= titleRows && !TableStart.isTitle(row)) {
          return takeAsHeader(row, i);
        }
      }
    } catch (BadRowException e) {
      throw unreadable(e);
    }
    throw new WrongFileException(
        "has no header with a "
            + CsvCells.shown(delimiter)
            + " between two names; see --format and --delimiter.");
  }

  /** Returns the first row that names this column. */
  private List<String> findHeader(String column) throws IOException {
    List<String> widest = List.of();
    try {
      for (int i = 0; i < TableStart.HEADER_ROWS; i++) {
        List<String> row = cellsOrNull();
        if (row == null) {
          break;
        }
        if (row.stream().map(TableStart::title).anyMatch(TableStart.title(column)::equals)) {
          return takeAsHeader(row, i);
        }
        widest = row.size() > widest.size() ? row : widest;
      }
    } catch (BadRowException e) {
      throw unreadable(e);
    }
    if (widest.isEmpty()) {
      return widest;
    }
    throw new WrongFileException(
        "has no column '%s' for --key; its header seems to be %s%s."
            .formatted(
                column,
                BadRowException.excerpt(widest.toString()),
                widest.size() == 1 ? "; see --format and --delimiter" : ""));
  }

  private List<String> takeAsHeader(List<String> row, int rowsAbove) {
    hasTitle = rowsAbove > 0;
    if (hasTitle) {
      notes.accept("The header is line " + number() + "; the lines above it are skipped.");
    }
    return row;
  }

  private WrongFileException unreadable(BadRowException bad) {
    return new WrongFileException(
        "cannot be read; line " + number() + ": " + bad.getMessage() + ".");
  }

  /** Returns the names in the header, as the file spells them. */
  List<String> names() {
    return names;
  }

  private void chooseColumns() throws WrongFileException {
    if (options.keyField() != null) {
      valueColumn = Math.max(1, header.size() - 1); // so that a row keeps its last empty cells
    } else if (!options.columns().isEmpty()) {
      keyColumn = column(options.columns().get(0), header);
      valueColumn = column(options.columns().get(1), header);
    } else if (header.contains("key") && header.contains("value")) {
      keyColumn = header.indexOf("key");
      valueColumn = header.indexOf("value");
    }
  }

  private static int column(String name, List<String> header) throws WrongFileException {
    int index = header.indexOf(TableStart.title(name));
    if (index < 0 && !name.matches("[1-9]\\d{0,5}")) {
      throw new WrongFileException(
          "has no column '"
              + name
              + "'"
              + (header.isEmpty()
                  ? "; names need --header."
                  : ", only " + BadRowException.excerpt(header.toString()) + "."));
    }
    return index < 0 ? Integer.parseInt(name) - 1 : index;
  }

  /** Returns the next row that is not blank, without empty cells after the second. */
  @Nullable List<String> cellsOrNull() throws IOException, BadRowException {
    for (List<String> row = cells.nextOrNull(); row != null; row = cells.nextOrNull()) {
      if (row.get(0).startsWith(ByteOrderMarks.MARK)) {
        isAtJoin = true;
        row = withoutMark(row);
      }
      int end = row.size();
      while (end > Math.max(keyColumn, valueColumn) + 1 && row.get(end - 1).isEmpty()) {
        end--;
      }
      boolean blank =
          (end == 1 ? row.get(0).isBlank() : row.get(0).isEmpty()) && TableStart.isTitle(row);
      if (!blank && !(hasSepLine && number() == 1)) {
        return row.subList(0, end);
      }
    }
    return null;
  }

  private List<String> withoutMark(List<String> row) throws WrongFileException {
    String first = ByteOrderMarks.strip(row.get(0));
    if (options.hasQuotes() && first.startsWith("\"")) { // the mark hid the quote from the parser
      if (!TableStart.isQuoted(first)) {
        throw joined("a quoted delimiter");
      }
      first = first.substring(1, first.length() - 1).replace("\"\"", "\"");
    }
    List<String> clean = new ArrayList<>(row);
    clean.set(0, first);
    return clean;
  }

  /** True for the lines above the rows of an appended file. */
  private boolean isPreamble(List<String> row) throws WrongFileException {
    boolean isHeader =
        row.size() == header.size()
            && TableStart.title(row.getFirst()).equals(header.getFirst())
            && row.stream().map(TableStart::title).toList().equals(header);
    if (!isAtJoin) {
      if (isHeader && options.keyField() == null) {
        notes.accept("Line " + number() + " repeats the header, but is taken as a row.");
      }
      return false;
    }
    if (TableStart.isTitle(row) && (hasTitle || row.get(0).equalsIgnoreCase("sep="))) {
      return true;
    }
    if (!isHeader && TableStart.isHeader(row) && !Boolean.FALSE.equals(options.header())) {
      throw joined("a header of its own");
    }
    isAtJoin = false;
    return isHeader;
  }

  private WrongFileException joined(String what) {
    return new WrongFileException(
        "has a byte order mark and %s in line %s; import the joined files one by one."
            .formatted(what, number()));
  }

  static boolean isMarked(List<String> row) {
    return row.size() == 3 && row.get(2).equals(MARK);
  }

  /** Returns the cells of the next row of data. */
  @Nullable List<String> dataOrNull() throws IOException, BadRowException {
    List<String> row = cellsOrNull();
    while (row != null && isPreamble(row)) {
      notes.accept("Line " + number() + " is at the top of an appended file, and is skipped.");
      row = cellsOrNull();
    }
    if (row != null && row.size() == 1) {
      RowWriter.refuseFailureMark(row.get(0));
    }
    return row;
  }

  @Override
  public @Nullable Row nextOrNull() throws IOException, BadRowException {
    List<String> row = dataOrNull();
    if (row == null) {
      return null;
    }
    if (row.size() <= Math.max(keyColumn, valueColumn)) {
      throw new BadRowException(
          row.size() == 1 ? noDelimiter(row.get(0)) : "only " + row.size() + " columns");
    }
    boolean marked = options.hasQuotes() && isMarked(row) && keyColumn + valueColumn == 1;
    for (int i = 0; i < row.size() && !marked && options.columns().isEmpty(); i++) {
      if (i != keyColumn && i != valueColumn && !row.get(i).isEmpty()) {
        throw new BadRowException(tooManyCells());
      }
    }
    pointToTuples(row.get(keyColumn));
    Notation notation = marked ? Notation.ESCAPED : options.cellNotation();
    return new Row(
        options.readKey(row.get(keyColumn), notation),
        notation.read(row.get(valueColumn).getBytes(UTF_8)));
  }

  private void pointToTuples(String key) {
    if (!hasPointedToTuples && !options.hasTuples() && TupleKeys.isTuple(key)) {
      hasPointedToTuples = true;
      notes.accept("The key in line " + number() + " is read as text; tuples need --tuple.");
    }
  }

  private String noDelimiter(String line) {
    String hint = "";
    if (line.startsWith("{") || line.startsWith("[")) {
      hint = "; JSON needs --format jsonl";
    } else if (options.format() == RowFormat.CSV) {
      hint = "; --delimiter names another";
    } else if (line.contains(",") || line.contains(";")) {
      hint = "; commas or semicolons need --format csv";
    }
    return "no " + CsvCells.shown(delimiter) + " between key and value" + hint;
  }

  private String tooManyCells() {
    return ("more than one %s; --columns chooses two columns, --key imports whole rows, and a %<s"
            + " inside a key or value %s")
        .formatted(
            CsvCells.shown(delimiter), options.hasQuotes() ? "needs quotes" : "is written \\t");
  }

  @Override
  public long number() {
    return cells.line();
  }
}
