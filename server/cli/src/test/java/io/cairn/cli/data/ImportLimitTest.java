package io.cairn.cli.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.cli.rows.Notation;
import io.cairn.cli.rows.Row;
import io.cairn.cli.rows.RowFormat;
import io.cairn.cli.rows.RowLimit;
import io.cairn.cli.rows.TestFiles;
import io.cairn.node.config.Settings;
import io.cairn.v1.Limits;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ImportLimitTest {

  /**
   * Fills the row with control characters, which are each escaped, or with bytes that are invalid
   * UTF-8.
   */
  @ParameterizedTest
  @CsvSource({"TSV, 1", "TSV, -1", "CSV, 1", "JSONL, 1", "JSONL, -1"})
  void importReadsTheLongestLineThatExportWrites(RowFormat format, byte b) throws IOException {
    int scale = 1024; // the test uses smaller keys and values, to be quick
    Row row =
        new Row(
            filled(Settings.MAX_KEY.max() / scale, b), filled(Settings.MAX_VALUE.max() / scale, b));

    byte[] line = TestFiles.write(format, Notation.PLAIN, List.of(row));

    Limits limits =
        Limits.newBuilder()
            .setMaxKeyBytes(row.key().length)
            .setMaxValueBytes(row.value().length)
            .build();
    assertThat(line.length).isLessThan(RowLimit.maxBytes(limits));
  }

  private static byte[] filled(long length, byte b) {
    byte[] bytes = new byte[Math.toIntExact(length)];
    Arrays.fill(bytes, b);
    return bytes;
  }
}
