package io.cairn.cli.rows;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.stream.JsonWriter;
import io.cairn.api.StrictUtf8;
import java.io.IOException;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Takes the rows of a TSV or CSV file as values: JSON objects with the header's names. Each cell
 * becomes a string, because a table does not say whether {@code 007} or {@code 1.10} is a number.
 */
final class TableDocuments implements RowReader {

  private static final Pattern TOTAL = Pattern.compile("(?i)(grand |sub)?totals?:?|sum:?");

  private final TableRows table;
  private final Notation notation;
  private final DocumentKeys keys;
  private final Consumer<String> notes;

  /** A column without a name has an empty one, and must be empty. */
  private final List<String> names;

  private final Set<String> titles;
  private final int keyColumn;

  /**
   * @param table has read a header with the key's column, unless the file is empty
   */
  TableDocuments(TableRows table, Notation notation, DocumentKeys keys, Consumer<String> notes)
      throws WrongFileException {
    this.table = table;
    this.notation = notation;
    this.keys = keys;
    this.notes = notes;
    names = table.names().stream().map(String::strip).toList();
    List<String> inOrder = names.stream().map(TableStart::title).toList();
    titles = Set.copyOf(inOrder);
    keyColumn =
        names.contains(keys.field())
            ? names.indexOf(keys.field())
            : inOrder.indexOf(TableStart.title(keys.field()));
    Set<String> seen = new HashSet<>();
    for (String name : names) {
      if (!name.isEmpty() && !seen.add(name)) {
        throw new WrongFileException(
            "has two columns named %s in line %s; rename one."
                .formatted(DocumentKeys.quoted(name), table.number()));
      }
    }
  }

  @Override
  public @Nullable Row nextOrNull() throws IOException, BadRowException {
    List<String> row = table.dataOrNull();
    if (row == null) {
      return null;
    }
    refuseHeader(row);
    List<String> cells = new ArrayList<>();
    for (String cell : row) {
      cells.add(textOf(cell));
    }
    if (cells.size() < names.size() && !names.get(cells.size()).isEmpty()) {
      throw new BadRowException(
          "the row ends before the column " + DocumentKeys.quoted(names.get(cells.size())));
    }
    String document = document(cells);
    String key = keyColumn < cells.size() ? cells.get(keyColumn) : "";
    if (TOTAL.matcher(key).matches()) {
      notes.accept("Line " + number() + " looks like a total, but is taken as a row.");
    }
    return new Row(keys.keyOf(key, false, number()), document.getBytes(UTF_8));
  }

  /** The rows below a header in another order would get the wrong names. */
  private void refuseHeader(List<String> row) throws WrongFileException, BadRowException {
    if (row.size() == names.size()
        && row.stream().map(TableStart::title).allMatch(titles::contains)
        && row.stream().map(TableStart::title).distinct().count() == titles.size()) {
      if (row.stream().map(String::strip).toList().equals(names)) {
        throw new BadRowException("the header is repeated");
      }
      throw new WrongFileException(
          "has another header in line " + number() + "; import the joined files one by one.");
    }
  }

  private String textOf(String cell) throws BadRowException {
    String text =
        notation == Notation.PLAIN
            ? cell
            : StrictUtf8.decodeOrNull(notation.read(cell.getBytes(UTF_8)));
    if (text == null) {
      throw new BadRowException("a cell has bytes that are not text, which JSON cannot hold");
    }
    return text;
  }

  private String document(List<String> cells) throws IOException, BadRowException {
    StringWriter text = new StringWriter();
    JsonWriter json = new JsonWriter(text).beginObject();
    for (int i = 0; i < cells.size(); i++) {
      if (i < names.size() && !names.get(i).isEmpty()) {
        json.name(names.get(i)).value(cells.get(i));
      } else if (!cells.get(i).isEmpty()) {
        throw new BadRowException(
            "column %s has no name in the header; a delimiter inside a cell needs quotes"
                .formatted(i + 1));
      }
    }
    json.endObject();
    return text.toString();
  }

  @Override
  public long number() {
    return table.number();
  }
}
