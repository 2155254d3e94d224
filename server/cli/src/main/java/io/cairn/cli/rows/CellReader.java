package io.cairn.cli.rows;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The rows of a table, as cells of text. Only one thread may use it. */
interface CellReader {

  /** Returns the cells of the next row, or null at the end. Throws as a {@link RowReader} does. */
  @Nullable List<String> nextOrNull() throws IOException, BadRowException;

  /** Returns the line in which the last row began, from 1. */
  long line();

  /** Returns a reader of lines with tabs between their cells, where quotes are part of the text. */
  static CellReader ofTabs(LineReader lines) {
    return new CellReader() {
      @Override
      public @Nullable List<String> nextOrNull() throws IOException, BadRowException {
        String line = lines.nextOrNull();
        if (line == null) {
          return null;
        }
        String[] cells = line.split("\t", RowLimit.MAX_COLUMNS + 1);
        RowLimit.checkColumns(cells.length);
        return List.of(cells);
      }

      @Override
      public long line() {
        return lines.number();
      }
    };
  }
}
