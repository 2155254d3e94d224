package io.cairn.cli.rows;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Reads the formats in which each line is a JSON object, or a key. */
record LineRows(LineReader lines, ReadOptions options, JsonDecoder decoder) implements RowReader {

  @Override
  public @Nullable Row nextOrNull() throws IOException, BadRowException {
    for (String line = lines.nextOrNull(); line != null; line = lines.nextOrNull()) {
      String text = ByteOrderMarks.strip(line);
      RowWriter.refuseFailureMark(text);
      if (options.format() == RowFormat.JSONL && !text.isBlank()) {
        return decoder.decode(text, number());
      }
      if (options.format() == RowFormat.LINES && !text.isEmpty()) {
        byte[] number = Long.toString(number()).getBytes(StandardCharsets.US_ASCII);
        return new Row(options.readKey(text, options.notation()), number);
      }
    }
    return null;
  }

  @Override
  public long number() {
    return lines.number();
  }
}
