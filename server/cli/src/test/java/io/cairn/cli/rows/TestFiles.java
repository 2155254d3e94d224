package io.cairn.cli.rows;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;

/** Writes and reads files of rows in memory, without options. */
public final class TestFiles {

  private TestFiles() {}

  public static byte[] write(RowFormat format, Notation notation, List<Row> rows)
      throws IOException {
    return write(format, notation, false, false, rows);
  }

  static byte[] write(
      RowFormat format,
      Notation notation,
      boolean hasTuples,
      boolean escapesFormulas,
      List<Row> rows)
      throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    RowWriter writer = new RowWriter(format, notation, hasTuples, ',', escapesFormulas, out);
    for (int i = 0; i < rows.size(); i++) {
      writer.write(rows.get(i), i == rows.size() - 1);
    }
    return out.toByteArray();
  }

  static RowReader open(RowFormat format, Notation notation, InputStream file) throws IOException {
    return open(format, notation, false, file);
  }

  private static RowReader open(
      RowFormat format, Notation notation, boolean hasTuples, InputStream file) throws IOException {
    return new ReadOptions(format, notation, hasTuples, null, null, null, List.of(), 100_000, null)
        .open(RowInput.open(file, null), note -> {});
  }

  static List<Row> read(RowFormat format, Notation notation, byte[] file)
      throws IOException, BadRowException {
    return read(format, notation, false, file);
  }

  static List<Row> read(RowFormat format, Notation notation, boolean hasTuples, byte[] file)
      throws IOException, BadRowException {
    RowReader reader = open(format, notation, hasTuples, new ByteArrayInputStream(file));
    List<Row> rows = new ArrayList<>();
    for (Row row = reader.nextOrNull(); row != null; row = reader.nextOrNull()) {
      rows.add(row);
    }
    return rows;
  }
}
