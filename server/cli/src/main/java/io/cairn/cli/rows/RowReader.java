package io.cairn.cli.rows;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** The rows of a file, one after the other. Only one thread may use it. */
public interface RowReader {

  /**
   * Returns the next row, or null at the end. Skips blank lines.
   *
   * @throws BadRowException if the row is not valid; the next call continues after it
   * @throws WrongFileException if the rest of the file cannot be read
   */
  @Nullable Row nextOrNull() throws IOException, BadRowException;

  /** Returns where the last row began, in {@link #unit}s from 1. */
  long number();

  default String unit() {
    return "line";
  }
}
