package io.cairn.cli.rows;

import static io.cairn.replication.core.Utf8.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RowCodecTest {

  @Test
  void tsvLooksAsDocumented() throws Exception {
    assertThat(encode(RowFormat.TSV, "a\tb", "c\\d\n")).isEqualTo("a\\tb\tc\\\\d\\n\n");
    assertThat(encode(RowFormat.TSV, new byte[] {(byte) 0xff, 'a', 0}, bytes("é")))
        .isEqualTo("\\xffa\\x00\té\n");
  }

  @Test
  void jsonLooksAsDocumented() throws Exception {
    assertThat(encode(RowFormat.JSONL, "a", "b\""))
        .isEqualTo("{\"key\":\"a\",\"value\":\"b\\\"\"}\n");
    assertThat(encode(RowFormat.JSONL, new byte[] {(byte) 0xff}, bytes("")))
        .isEqualTo("{\"key_base64\":\"/w==\",\"value\":\"\"}\n");
  }

  @ParameterizedTest
  @CsvSource({"1970-01-01T00:00:01Z", "1970-01-01 00:00:01Z", "1970-01-01T01:00:01+0100"})
  void aTimeOfExpiryIsReadAsOtherToolsPrintIt(String time) throws Exception {
    byte[] file = bytes("{\"key\":\"a\",\"value\":\"\",\"expires\":\"" + time + "\"}");

    assertThat(TestFiles.read(RowFormat.JSONL, Notation.PLAIN, file).get(0).expiresMillis())
        .isEqualTo(1000);
  }

  @Test
  void linesAreKeysWithTheirNumber() throws Exception {
    Row row =
        TestFiles.read(RowFormat.LINES, Notation.PLAIN, bytes("\n".repeat(16) + "a\\b\r")).get(0);

    assertThat(row.key()).asString(StandardCharsets.UTF_8).isEqualTo("a\\b");
    assertThat(row.value()).asString(StandardCharsets.UTF_8).isEqualTo("17");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "TSV   | no-tab                            | no tab",
        "TSV   | a\tb\tc                           | more than one tab",
        "TSV   | a\\q\tb                           | backslash",
        "TSV   | a\tb\\                            | backslash",
        "TSV   | a\\x4\tb                          | two hex digits",
        "TSV   | a\\xg0\tb                         | two hex digits",
        "JSONL | {\"key\":\"a\"}                   | no \"value\"",
        "JSONL | {\"value\":\"a\"}                 | no \"key\"",
        "JSONL | {\"key\":\"a\",\"value\":1}       | not a string",
        "JSONL | {\"key\":\"a\",\"value\":null}    | not a string",
        "JSONL | {\"key\":\"a\",\"key_base64\":\"\",\"value\":\"\"} | two fields",
        "JSONL | {\"key_base64\":\"?\",\"value\":\"\"} | not base64",
        "JSONL | {\"key\":\"a\",\"value\":\"b\",\"ttl\":1} | unknown field \"ttl\"",
        "JSONL | {\"key\":\"a\",\"value\":\"b\"} {} | JSON",
        "JSONL | {\"key\":\"a\",\"value\":\"b\"    | does not end",
        "JSONL | {\"key\":\"\\ud800\",\"value\":\"b\"} | surrogate",
        "JSONL | {key:\"a\"}                       | not a JSON object",
        "JSONL | {\"expires\":\"2027-01-01\"}     | not a time with its zone",
        "JSONL | {\"expires\":[]}                  | not a time with its zone",
        "JSONL | [1]                               | not a JSON object",
      })
  void badRowsSayWhy(RowFormat format, String line, String why) {
    assertThatThrownBy(() -> TestFiles.read(format, Notation.PLAIN, bytes(line)))
        .isInstanceOf(BadRowException.class)
        .hasMessageContaining(why);
  }

  @ParameterizedTest
  @CsvSource({
    "1f8b08, gzip",
    "504b03041400, spreadsheet",
    "53514c000001, binary",
    "fffe00d86100, UTF-16"
  })
  void whatIsNoTextIsCalledByItsName(String hex, String name) {
    assertThatThrownBy(
            () -> TestFiles.read(RowFormat.TSV, Notation.PLAIN, HexFormat.of().parseHex(hex)))
        .isInstanceOf(WrongFileException.class)
        .hasMessageContaining(name);
  }

  @ParameterizedTest
  @CsvSource({"TSV, 0", "TSV, 3", "TSV, 40000", "CSV, 40000", "LINES, 40000", "JSONL, 9000"})
  void bytesThatAreNotTextAreFoundByTheirLine(RowFormat format, int rowsBefore) throws Exception {
    String row = format == RowFormat.JSONL ? "{\"key\":\"%s\",\"value\":\"\"}\n" : "%s\t1\n";
    String good = row.replace("%s", "a");
    String text = good.repeat(rowsBefore) + row.replace("%s", "ä") + good.repeat(9);

    assertThat(TestFiles.read(format, Notation.PLAIN, bytes(text))).hasSize(rowsBefore + 10);
    assertThatThrownBy(() ->
            TestFiles.read(format, Notation.PLAIN, text.getBytes(StandardCharsets.ISO_8859_1)))
        .isInstanceOf(WrongFileException.class)
        .hasMessageContainingAll("UTF-8 text in line " + (rowsBefore + 1) + ";", "--encoding");
  }

  @Test
  void aQuoteThatNeverEndsDoesNotFillTheMemory() {
    byte[] file = bytes("a,\"" + "x".repeat(300_000));

    assertThatThrownBy(() -> TestFiles.read(RowFormat.CSV, Notation.PLAIN, file))
        .hasMessageContaining("a closing quote may be missing");
  }

  @Test
  void aRowOfAPipeIsReadBeforeTheNextArrives() throws Exception {
    InputStream silent =
        new InputStream() {
          @Override
          public int read() {
            throw new AssertionError("would wait");
          }

          @Override
          public int read(byte[] buffer, int offset, int length) {
            return read();
          }
        };
    InputStream pipe = new SequenceInputStream(new ByteArrayInputStream(bytes("a\t1\n")), silent);

    assertThat(TestFiles.open(RowFormat.TSV, Notation.PLAIN, pipe).nextOrNull()).isNotNull();
  }

  @Test
  void aLineTooLongIsSkippedAndCounted() throws Exception {
    String longLine = "x".repeat(200_000);
    LineReader reader = reader("short\n" + longLine + "\nnext\n", 100_000);

    assertThat(next(reader)).hasSize(5);
    assertThatThrownBy(reader::nextOrNull)
        .isInstanceOf(BadRowException.class)
        .hasMessageContaining("100,000");
    assertThat(reader.number()).isEqualTo(2);
    assertThat(next(reader)).isEqualTo("next");
    assertThat(reader.number()).isEqualTo(3);
    assertThat(reader.nextOrNull()).isNull();
  }

  @Test
  void aLineOfTheLimitIsRead() throws Exception {
    LineReader reader = reader("x".repeat(100_000) + "\n", 100_000);

    assertThat(next(reader)).hasSize(100_000);
  }

  private static String next(LineReader reader) throws Exception {
    String line = reader.nextOrNull();
    assertThat(line).isNotNull();
    return line;
  }

  private static LineReader reader(String text, int maxLineBytes) throws Exception {
    return new LineReader(RowInput.open(new ByteArrayInputStream(bytes(text)), null), maxLineBytes);
  }

  private static String encode(RowFormat format, String key, String value) throws Exception {
    return encode(format, bytes(key), bytes(value));
  }

  private static String encode(RowFormat format, byte[] key, byte[] value) throws Exception {
    byte[] file = TestFiles.write(format, Notation.PLAIN, List.of(new Row(key, value)));
    return new String(file, StandardCharsets.UTF_8);
  }
}
