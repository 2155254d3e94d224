package io.cairn.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.cairn.cli.TestShell.Result;
import io.cairn.cli.shell.ExitCode;
import io.cairn.client.CairnClient;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Imports the same two rows from files as people and spreadsheets save them. */
class SavedFilesTest {

  private static final String ROWS = "brot\t1\nkäse\t2\n";
  private static final String BROT = "{\"key\": \"brot\", \"value\": \"1\"}";
  private static final String KAESE = "{\"key\": \"käse\", \"value\": \"2\"}";

  private static CairnNode node;
  private static CairnClient client;

  @BeforeAll
  static void startNode(@TempDir Path folder) {
    node = TestNode.start(folder);
    client = CairnClient.connect(TestNodes.address(node));
  }

  @AfterAll
  static void stopNode() {
    client.close();
    node.close();
  }

  @BeforeEach
  void clear() {
    client.clear();
  }

  static List<Arguments> plainFiles() {
    return List.of(
        arguments("tsv", ("\uFEFF" + ROWS).getBytes(Charset.forName("UTF-16LE"))),
        arguments("tsv", ROWS.getBytes(Charset.forName("UTF-16"))),
        arguments("tsv", "brot\t1\rkäse\t2\r"),
        arguments("tsv", "sep=\t\r\nbrot\t1\t\t\r\n\t\t\r\n  \r\nkäse\t2\t"),
        arguments("csv", "\uFEFFbrot,1\r\n\r\nkäse,2"),
        arguments("csv", "\"brot\";\"1\";\n;;\n \n\"käse\";2;\n"),
        arguments("csv", "sep=:\rbrot:1\rkäse:2\r"),
        arguments("csv", ROWS),
        arguments("csv", "\uFEFFsep=;\nbrot;1\n\uFEFF\"käse\";2\n"),
        arguments("tsv", "\uFEFFbrot\t1\n\uFEFFkäse\t2\n".getBytes(Charset.forName("UTF-16LE"))),
        arguments("jsonl", BROT + "\n\uFEFF" + KAESE),
        arguments("lines", "brot\n\uFEFFkäse\n\uFEFF"),
        arguments("jsonl", BROT + "\r\n \r\n" + KAESE.replace("}", ", \"ttl_millis\": null}")),
        arguments("jsonl", "\n[" + BROT + ",\n" + KAESE + "]\n"),
        arguments("jsonl", (BROT + "\n" + KAESE).replace("{", "{\n  ")),
        arguments("lines", "\uFEFFbrot\r\nkäse\r\n\r\n"));
  }

  @ParameterizedTest
  @MethodSource("plainFiles")
  void aFileWithOneMeaningNeedsNoOption(String format, Object file) {
    Result result = importing(file, format);

    assertThat(result.err()).startsWith("imported: 2 rows").contains("0 bad rows");
    assertThat(scan()).isEqualTo(ROWS);
  }

  static List<Arguments> doubtfulFiles() {
    return List.of(
        arguments("tsv", ROWS.getBytes(Charset.forName("windows-1252")), "--encoding windows-1252"),
        arguments("tsv", ROWS.getBytes(Charset.forName("UTF-16LE")), "--encoding UTF-16LE"),
        arguments("tsv", "\"brot\"\t\"1\"\n\"käse\"\t2\n", "--quoted"),
        arguments("tsv", "Key\tValue\n" + ROWS, "--header"),
        arguments("tsv", "Prices\t\n\nsku\tprice\n" + ROWS, "--header"),
        arguments("csv", "\"value\",\"key\"\n1,brot\n2,käse\n", "--header"),
        arguments("csv", "Prices, May\nsku,price\nbrot,1\nkäse,2\n", "--header"),
        arguments("csv", "\uFEFFsku;price\nbrot;1\n\uFEFFsep=;\nsku;price\nkäse;2\n", "--header"),
        arguments("csv", "brot,1,x\nkäse,2,y\n", "--columns=1,2"),
        arguments("csv", "brot;1;a,b\nkäse;2;c,d\n", "--delimiter=; --columns=1,2"),
        arguments("csv", "brot, 1\nkäse, \"2\"\n", "--delimiter=,\\s"));
  }

  @ParameterizedTest
  @MethodSource("doubtfulFiles")
  void aFileThatLeavesDoubtIsRefusedWithTheOptionThatReadsIt(
      String format, Object file, String options) {
    Result refused = importing(file, format);

    assertThat(refused.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(refused.err()).contains(options.replaceFirst("=.*", "")).hasLineCount(1);
    assertThat(scan()).isEmpty();

    assertThat(importing(file, format + " " + options).exitCode()).isZero();
    assertThat(scan()).isEqualTo(ROWS);
  }

  @Test
  void whatIsOddButValidIsImportedWithARemark() {
    assertThat(importing("Report,\n,\na,1\n", "csv").err()).contains("Line 1 looks like a title");
    assertThat(importing("Obst,Zahl\nb,2\nc,3\n", "csv").err()).contains("give --header");
    assertThat(importing("d \n", "lines").err()).contains("part of their keys");

    assertThat(scan()).isEqualTo("Obst\tZahl\nReport\t\na\t1\nb\t2\nc\t3\nd \t1\n");
  }

  @Test
  void anOddHeaderIsReported() {
    assertThat(importing("price,sku\n1,a\n", "csv --header").err()).contains("--columns 2,1");
    assertThat(importing("A,B\nsku,price\n", "csv --header").err()).contains("second header");
  }

  @Test
  void aDecimalCommaNeverDividesARow() {
    for (String file :
        List.of("tea|3,50\n", "Prices, May\ntea;3,50\nmilk;1,20\n", "A,B\ntea\t3,50\n")) {
      assertThat(importing(file, "csv").err()).contains("has both ',' and", "--delimiter");
    }
    importing("sku|price\ntea|3,50\n", "csv --header");
    importing("a,1\nb,x|y\n", "csv");

    assertThat(scan()).isEqualTo("a\t1\nb\tx|y\ntea\t3,50\n");
  }

  @Test
  void anAppendedFileWithOtherColumnsStopsTheImport() {
    Result result = importing("key,value\na,1\n\uFEFFvalue,key\n2,b\n", "csv --header");

    assertThat(result.err()).contains("byte order mark", "line 3");
    assertThat(scan()).isEqualTo("a\t1\n");
  }

  @Test
  void formulasStayTextUnlessTheUserWantsThem() {
    String rows = "@a\t=1+1\nb\t-3.5\nc\t -A1;=A2\nd\t＝1\n";
    importing(rows, "tsv");
    for (String format : List.of("csv", "tsv")) {
      Result plain = TestNode.shell(node).run("export", "--format", format, "--no-escape-formulas");
      Result escaped = TestNode.shell(node).run("export", "--format", format);
      assertThat(escaped.out()).doesNotContain("=1+1", "＝");
      assertThat(TestNode.shell(node).run("export", "--format", format, "--escape-formulas").ok())
          .isEqualTo(escaped.out());
      clear();
      importing(escaped.outBytes(), format);

      assertThat(plain.out()).contains("=1+1");
      assertThat(escaped.out()).contains("\\x3d1+1", "-3.5").doesNotContain("=", "@", "-A");
      assertThat(scan()).isEqualTo(rows);
    }
  }

  @Test
  void aHeaderAndQuotesMayBeData() {
    String rows = "\"a\"\t\"b\"\"c\"\n";
    importing(rows, "tsv --no-quoted");
    importing("key\tvalue\nname\tvalue\n", "tsv --no-header");
    importing("q\t\"hello\"\nr\t5\" disk\n", "tsv");

    assertThat(scan()).isEqualTo(rows + "key\tvalue\nname\tvalue\nq\t\"hello\"\nr\t5\" disk\n");
  }

  @Test
  void quotedCellsHoldDelimitersQuotesAndLineFeeds() {
    String tsv = "a\t\"one\ntwo\"\nb\tC:\\temp\n";
    assertThat(importing(tsv, "tsv").err()).contains("--quoted");
    assertThat(importing("\"one\ntwo\"\t1\n", "tsv").err()).contains("--quoted");
    importing(tsv, "tsv --quoted");
    Result result =
        importing("x,y,z\n1,c,\"1,5; \"\"x\"\"\r\n\"\nshort\n", "csv --header --columns y,Z");

    assertThat(result.err()).contains("line 4: no ','");
    assertThat(scan()).isEqualTo("a\tone\\ntwo\nb\tC:\\\\temp\nc\t1,5; \"x\"\\r\\n\n");
  }

  @Test
  void aFileThatBreaksHalfwaySaysWhereAndHowFarItCame() {
    Result csv = importing("a,1\nb,\"2\nc,3\n", "csv");
    Result json = importing("[{\"key\":[1],\"x\":2},\n" + BROT + ",\n{\"key\"", "jsonl");

    assertThat(List.of(csv.exitCode(), json.exitCode())).containsOnly(ExitCode.FAILED);
    assertThat(csv.err()).contains("quoted cell in line 2", "stopped after: 1 row (");
    assertThat(json.err())
        .contains("object 1: \"key\" is not a string", "not valid JSON at line 3");
    assertThat(scan()).isEqualTo("a\t1\nbrot\t1\n");
  }

  @ParameterizedTest
  @ValueSource(strings = {"tsv", "csv", "jsonl", "array"})
  void allRowsBeforeABadByteAreWritten(String format) {
    String row =
        switch (format) {
          case "tsv" -> "%s\t%s\n";
          case "csv" -> "%s,%s\n";
          case "jsonl" -> "{\"key\":\"%s\",\"value\":\"%s\"}\n";
          default -> "\n{\"key\":\"%s\",\"value\":\"%s\"},";
        };
    StringBuilder file = new StringBuilder(format.equals("array") ? "[" : "");
    for (int i = 0; i < 900; i++) {
      file.append(row.formatted(i, "x".repeat(100)));
    }
    file.append(row.formatted("cut", "käse"));

    Result result =
        importing(file.toString().getBytes(ISO_8859_1), format.replace("array", "jsonl"));

    assertThat(result.err()).contains("not UTF-8 text in line 90", "stopped after: 900 rows");
    assertThat(scan()).hasLineCount(900).doesNotContain("cut");
  }

  @Test
  void anExportWithAHeaderAndSemicolonsComesBack() {
    importing("a\t1,5\nb\t\\xff\n", "tsv");
    Result export =
        TestNode.shell(node).run("export", "--format", "csv", "--header", "--delimiter", ";");
    clear();
    importing(export.outBytes(), "csv --header");

    assertThat(export.out()).isEqualTo("key;value\n\"a\";\"1,5\"\nb;\\xff;escaped\n");
    assertThat(scan()).isEqualTo("a\t1,5\nb\t\\xff\n");
  }

  /** In the options, \s is a space inside an argument. */
  private static Result importing(Object file, String formatAndOptions) {
    String[] words = ("import - --format " + formatAndOptions).split(" ", -1);
    for (int i = 0; i < words.length; i++) {
      words[i] = words[i].replace("\\s", " ");
    }
    byte[] bytes = file instanceof String text ? text.getBytes(UTF_8) : (byte[]) file;
    return TestNode.shell(node).withInput(bytes).run(words);
  }

  private static String scan() {
    return TestNode.shell(node).run("scan").out();
  }
}
