package io.cairn.cli.rows;

import java.io.IOException;
import java.io.OutputStream;
import java.util.Arrays;

/**
 * One row per line: key, tab, value. Key and value are encoded so that they contain no tab or line
 * feed. A carriage return before the line feed is ignored, for files made on Windows.
 */
public final class TsvCodec implements RowCodec {

  private final Notation notation;

  TsvCodec(Notation notation) {
    this.notation = notation;
  }

  @Override
  public Row decode(byte[] line, long number) throws BadRowException {
    byte[] row = Text.withoutCarriageReturn(Text.checked(line));
    int tab = indexOfTab(row, 0);
    if (tab == row.length) {
      throw new BadRowException("no tab between key and value");
    }
    if (indexOfTab(row, tab + 1) != row.length) {
      throw new BadRowException("more than one tab; a tab inside a key or value is written \\t");
    }
    return new Row(
        notation.read(Arrays.copyOf(row, tab)),
        notation.read(Arrays.copyOfRange(row, tab + 1, row.length)));
  }

  private static int indexOfTab(byte[] row, int from) {
    int at = from;
    while (at < row.length && row[at] != '\t') {
      at++;
    }
    return at;
  }

  @Override
  public void encode(Row row, OutputStream out) throws IOException {
    out.write(notation.write(row.key()));
    out.write('\t');
    out.write(notation.write(row.value()));
    out.write('\n');
  }
}
