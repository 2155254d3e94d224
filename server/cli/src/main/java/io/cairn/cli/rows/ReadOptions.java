package io.cairn.cli.rows;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * How to read a file. Null means that the user did not say; if the file leaves doubt then, it is
 * refused with the name of the option.
 *
 * @param hasTuples true if keys that begin with a parenthesis are tuples, and so are those of
 *     documents
 * @param header true if the first row of a table names its columns
 * @param quoted true if a TSV file has quotes as in CSV, instead of backslashes
 * @param delimiter of a CSV file
 * @param columns names or numbers of the key's and the value's column; may be empty
 * @param maxRowBytes bounds the memory for one row
 * @param keyField the field or column with the key, if whole objects or rows are the values
 */
public record ReadOptions(
    RowFormat format,
    Notation notation,
    boolean hasTuples,
    @Nullable Boolean header,
    @Nullable Boolean quoted,
    @Nullable String delimiter,
    List<String> columns,
    int maxRowBytes,
    @Nullable String keyField) {

  private static final Pattern SPACE_AT_AN_END = Pattern.compile("(^|[\r\n]) | [\r\n]");

  /**
   * @param notes receives remarks about the file that do not stop the import
   * @throws WrongFileException if the file's start shows that it needs other options
   */
  public RowReader open(RowInput text, Consumer<String> notes) throws IOException {
    DocumentKeys keys = keyField == null ? null : new DocumentKeys(keyField, hasTuples, notes);
    JsonDecoder decoder =
        keys == null ? (json, _) -> JsonLinesCodec.decode(json) : new JsonDocuments(keys);
    return switch (format) {
      case TSV, CSV -> {
        TableRows table = TableRows.open(text, this, notes);
        yield keys == null ? table : new TableDocuments(table, cellNotation(), keys, notes);
      }
      case JSONL ->
          JsonStreamRows.isNeededFor(text)
              ? new JsonStreamRows(text, maxRowBytes, decoder)
              : new LineRows(new LineReader(text, maxRowBytes), this, decoder);
      case LINES -> {
        if (SPACE_AT_AN_END.matcher(text.start()).find()) {
          notes.accept("Some lines begin or end with a space, which is part of their keys.");
        }
        yield new LineRows(new LineReader(text, maxRowBytes), this, decoder);
      }
    };
  }

  byte[] readKey(String text, Notation others) throws BadRowException {
    return hasTuples ? TupleKeys.read(text, others) : others.read(text.getBytes(UTF_8));
  }

  /** True if cells are quoted as in CSV. */
  boolean hasQuotes() {
    return format == RowFormat.CSV || Boolean.TRUE.equals(quoted);
  }

  /** Returns the notation of a table's cells. Without quotes, they need escapes. */
  Notation cellNotation() {
    return notation == Notation.PLAIN && !hasQuotes() ? Notation.ESCAPED : notation;
  }
}
