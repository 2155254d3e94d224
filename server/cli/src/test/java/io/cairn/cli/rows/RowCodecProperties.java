package io.cairn.cli.rows;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.cairn.api.StrictUtf8;
import io.cairn.client.Tuple;
import java.nio.charset.StandardCharsets;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

class RowCodecProperties {

  @Property(tries = 1500)
  void everyExportComesBack(
      @ForAll("rows") List<Row> rows,
      @ForAll("exported") RowFormat format,
      @ForAll Notation notation,
      @ForAll boolean hasTuples,
      @ForAll boolean escapesFormulas)
      throws Exception {
    byte[] file = TestFiles.write(format, notation, hasTuples, escapesFormulas, rows);

    assertThat(TestFiles.read(format, notation, hasTuples, file))
        .usingRecursiveComparison()
        .isEqualTo(rows);
  }

  @Provide
  Arbitrary<RowFormat> exported() {
    return Arbitraries.of(RowFormat.TSV, RowFormat.CSV, RowFormat.JSONL);
  }

  /** The written lines can be shown on a terminal and sent as text. */
  @Property(tries = 500)
  void linesAreTextWithoutControlCharacters(
      @ForAll("rows") List<Row> rows, @ForAll boolean tsvOrJson) throws Exception {
    byte[] file =
        TestFiles.write(tsvOrJson ? RowFormat.TSV : RowFormat.JSONL, Notation.PLAIN, rows);

    assertThat(StrictUtf8.decodeOrNull(file)).isNotNull();
    for (byte b : file) {
      assertThat(b >= 0 && b < ' ' && b != '\n' && b != '\t').isFalse();
    }
  }

  @Property(tries = 1000)
  void anyFileIsReadOrRefusedWithAReason(@ForAll("lines") byte[] file, @ForAll RowFormat format) {
    Throwable thrown = catchThrowable(() -> TestFiles.read(format, Notation.PLAIN, file));

    if (thrown != null) {
      assertThat(thrown).isInstanceOfAny(BadRowException.class, WrongFileException.class);
    }
  }

  @Provide
  Arbitrary<List<Row>> rows() {
    return Combinators.combine(
            Arbitraries.oneOf(bytes(), tuples()).filter(key -> key.length > 0), bytes())
        .as(Row::new)
        .list()
        .ofMaxSize(8);
  }

  /** Returns tuples, and text that looks like one. */
  private static Arbitrary<byte[]> tuples() {
    Arbitrary<Object> texts = bytes().map(text -> new String(text, StandardCharsets.UTF_8));
    Arbitrary<Tuple> tuples =
        Arbitraries.<Object>oneOf(
                texts, bytes(), Arbitraries.longs(), Arbitraries.of(",=1", ";\"=", ")"))
            .list()
            .ofMaxSize(3)
            .map(parts -> Tuple.of(parts.toArray()));
    return Arbitraries.oneOf(
        tuples.map(Tuple::pack),
        tuples.map(tuple -> tuple.toString().getBytes(StandardCharsets.UTF_8)));
  }

  /** Returns text, control characters, escapes, and bytes that are not text. */
  private static Arbitrary<byte[]> bytes() {
    Arbitrary<byte[]> any = Arbitraries.bytes().array(byte[].class).ofMaxSize(40);
    Arbitrary<byte[]> text =
        Arbitraries.strings()
            .ofMaxLength(20)
            .filter(s -> StrictUtf8.encodeOrNull(s) != null)
            .map(s -> s.getBytes(StandardCharsets.UTF_8));
    Arbitrary<byte[]> tricky =
        Arbitraries.of(
                "\t", "\n", "\r", "\\", "x", "\0", "\u007f", "\"", "\u2028", "\uFEFF", "é", "😀")
            .list()
            .ofMaxSize(8)
            .map(parts -> String.join("", parts).getBytes(StandardCharsets.UTF_8));
    Arbitrary<byte[]> ofSpreadsheets =
        Arbitraries.of(
                "key", "value", "", "sep=", ",", ";", "|", " ", "\"", "\"a\"", "escaped", "=", "-")
            .list()
            .ofMinSize(1)
            .ofMaxSize(3)
            .map(parts -> String.join("", parts).getBytes(StandardCharsets.UTF_8));
    Arbitrary<byte[]> titles =
        Arbitraries.of("key", "value", "").map(title -> title.getBytes(StandardCharsets.UTF_8));
    return Arbitraries.oneOf(any, text, tricky, ofSpreadsheets, titles);
  }

  @Provide
  Arbitrary<byte[]> lines() {
    Arbitrary<byte[]> pieces =
        Arbitraries.of(
                "{",
                "}",
                "\"key\"",
                "\"value\"",
                ":",
                ",",
                "\"",
                "\\",
                "x",
                "4",
                "\t",
                "[",
                "]",
                "\n",
                "1")
            .list()
            .ofMaxSize(12)
            .map(parts -> String.join("", parts).getBytes(StandardCharsets.UTF_8));
    return Arbitraries.oneOf(bytes(), pieces);
  }
}
