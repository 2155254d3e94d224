package io.cairn.cli.rows;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.api.StrictUtf8;
import java.io.IOException;
import java.io.OutputStream;
import java.util.HexFormat;
import java.util.List;
import org.apache.commons.csv.CSVFormat;
import org.apache.commons.csv.QuoteMode;
import org.jspecify.annotations.Nullable;

/**
 * Writes the rows of {@code cairn export} as TSV, CSV or JSON Lines. An import must read the same
 * bytes back without any option but the notation. So a row is escaped if the import's heuristics
 * ({@link TableStart}) would mistake it for a spreadsheet's header or quoting. An escaped CSV row
 * is <i>marked</i> with {@link TableRows#MARK} in a third cell. Only one thread may use it.
 */
public final class RowWriter {

  /**
   * The last line of a stream whose export has failed. It is not a valid row in any of the formats,
   * so other programs stop too.
   */
  public static final String FAILURE_MARK = "CAIRN_EXPORT_FAILED";

  private final RowFormat format;
  private final Notation notation;
  private final boolean hasTuples;
  private final boolean escapesFormulas;
  private final OutputStream out;
  private final CSVFormat csv;
  private final CSVFormat quotedCsv;
  private long rows;
  private long markedRows;

  /**
   * @param hasTuples true to write keys that are tuples as such
   * @param delimiter for CSV
   * @param escapesFormulas true to escape cells that a spreadsheet would evaluate as formulas
   */
  public RowWriter(
      RowFormat format,
      Notation notation,
      boolean hasTuples,
      char delimiter,
      boolean escapesFormulas,
      OutputStream out) {
    this.escapesFormulas = escapesFormulas;
    this.format = format;
    this.notation = notation;
    this.hasTuples = hasTuples;
    this.out = out;
    this.csv = CSVFormat.RFC4180.builder().setDelimiter(delimiter).setRecordSeparator('\n').get();
    this.quotedCsv = csv.builder().setQuoteMode(QuoteMode.ALL).get();
  }

  public void writeHeader() throws IOException {
    print("key" + (format == RowFormat.CSV ? csv.getDelimiterString() : "\t") + "value\n");
  }

  public void write(Row row, boolean isLast) throws IOException {
    switch (format) {
      case TSV -> writeTsv(row, isLast);
      case CSV -> writeCsv(row, isLast);
      case JSONL -> print(JsonLinesCodec.encode(row, hasTuples) + "\n");
      case LINES -> throw new UnsupportedOperationException("lines hold no values");
    }
    rows++;
  }

  private void writeTsv(Row row, boolean isLast) throws IOException {
    Notation cells = notation == Notation.PLAIN ? Notation.ESCAPED : notation;
    String key = keyText(row.key(), cells);
    String value = cells.text(row.value());
    if (escapesFormula(key, value)) {
      key = Formulas.escape(key);
      value = Formulas.escape(value);
    }
    if (TableStart.isQuoted(key) || looksLikeNoRow(key, value, isLast)) {
      key = escapeFirst(key);
    }
    print(key + "\t" + (TableStart.hasDoubledQuotes(value) ? escapeFirst(value) : value) + "\n");
  }

  private String keyText(byte[] key, Notation others) {
    String tuple = tupleOrNull(key);
    if (tuple != null) {
      return tuple;
    }
    String text = others.text(key);
    return hasTuples && others == Notation.ESCAPED ? TupleKeys.unlikeTuple(text) : text;
  }

  /** A tuple with a formula in it is written as bytes, because its text has no such escapes. */
  private @Nullable String tupleOrNull(byte[] key) {
    String tuple = hasTuples ? TupleKeys.textOrNull(key) : null;
    return tuple != null && escapesFormulas && Formulas.isFormula(tuple) ? null : tuple;
  }

  private boolean escapesFormula(String key, String value) {
    return escapesFormulas
        && notation != Notation.BASE64
        && (Formulas.isFormula(key) || Formulas.isFormula(value));
  }

  private static String escapeFirst(String cell) {
    return "\\x" + HexFormat.of().toHexDigits((byte) cell.charAt(0)) + cell.substring(1);
  }

  private void writeCsv(Row row, boolean isLast) throws IOException {
    List<String> cells = List.of(keyText(row.key(), notation), notation.text(row.value()));
    if (escapesFormula(cells.get(0), cells.get(1))
        || (notation == Notation.PLAIN && !(isPlainKey(row.key()) && isPlain(row.value())))
        || looksLikeNoRow(cells.get(0), cells.get(1), isLast)) {
      String key = keyText(row.key(), Notation.ESCAPED);
      cells =
          List.of(
              isSep(key) ? escapeFirst(key) : key,
              Notation.ESCAPED.text(row.value()),
              TableRows.MARK);
      if (escapesFormulas) {
        cells = cells.stream().map(Formulas::escape).toList();
      }
      markedRows++;
    }
    // Other delimiters are quoted too, so that import finds the right one.
    boolean quoted =
        cells.stream()
            .flatMapToInt(String::chars)
            .anyMatch(c -> CsvCells.DELIMITERS.indexOf(c) >= 0);
    StringBuilder line = new StringBuilder();
    (quoted ? quotedCsv : csv).printRecord(line, cells.toArray());
    print(line.toString());
  }

  private boolean isPlainKey(byte[] key) {
    return tupleOrNull(key) != null
        || (isPlain(key) && !(hasTuples && TupleKeys.isMeant(Notation.PLAIN.text(key))));
  }

  /** True if CSV can hold the bytes as they are. */
  private static boolean isPlain(byte[] bytes) {
    String text = StrictUtf8.decodeOrNull(bytes);
    return text != null
        && !ByteOrderMarks.isAtStartOf(bytes)
        && text.chars().noneMatch(c -> Character.isISOControl(c) && "\t\r\n".indexOf(c) < 0);
  }

  /** True if an import could mistake the row for a header, or for Excel's {@code sep=} line. */
  private boolean looksLikeNoRow(String key, String value, boolean isLast) {
    if (notation == Notation.HEX || notation == Notation.BASE64 || rows >= TableStart.HEADER_ROWS) {
      return false;
    }
    return isSep(key) || (!(rows == 0 && isLast) && TableStart.isHeader(List.of(key, value)));
  }

  private boolean isSep(String key) {
    return rows == 0 && key.matches("(?is)\"?sep=.*");
  }

  static void refuseFailureMark(String line) throws WrongFileException {
    if (line.equals(FAILURE_MARK)) {
      throw new WrongFileException("is incomplete, because the export that wrote it has failed.");
    }
  }

  private void print(String text) throws IOException {
    out.write(text.getBytes(UTF_8));
  }

  /** Returns the number of CSV rows that had to be escaped. */
  public long markedRows() {
    return markedRows;
  }
}
