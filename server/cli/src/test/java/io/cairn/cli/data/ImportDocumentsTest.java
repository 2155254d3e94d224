package io.cairn.cli.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.cli.TestNode;
import io.cairn.cli.TestShell.Result;
import io.cairn.cli.shell.ExitCode;
import io.cairn.node.CairnNode;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code cairn import} with --key, --prefix and --ttl. */
class ImportDocumentsTest {
  private static final String ANN =
      "{\"id\": 12345678901234567890, \"n\": [1.10, -0, 1E400], \"s\": \"\\u00e9é\\/ {\\\"} \\ud83d\"}";
  private static final String BOB = "{\"tags\":{\"id\":1},\"id\":\"b\\u006fb\"}";

  private static CairnNode node;

  @BeforeAll
  static void startNode(@TempDir Path folder) {
    node = TestNode.start(folder);
  }

  @AfterAll
  static void stopNode() {
    node.close();
  }

  @BeforeEach
  void clear() {
    run("clear --yes").ok();
  }

  @ParameterizedTest
  @ValueSource(strings = {"%s\n%s\n", " %s \r\n\r\n%s", "[%s,%s]", "[\n  %s,\n  %s\n]\n[]"})
  void anObjectIsStoredAsTheFileHasIt(String file) {
    importing(file.formatted(ANN, BOB), "jsonl --key id --prefix user/").ok();

    assertThat(run("keys").ok()).isEqualTo("user/12345678901234567890\nuser/bob\n");
    assertThat(run("get --raw user/12345678901234567890").ok()).isEqualTo(ANN);
    assertThat(run("get --raw user/bob").ok()).isEqualTo(BOB);
  }

  @Test
  void anIndentedObjectLosesOnlyTheSpaceBetweenItsTokens() {
    importing("{\r\n  \"id\": 1.50,\r\n  \"s\": [\"a \\\" b\\\\\", 2]\r\n}", "jsonl --key id").ok();

    assertThat(run("get --raw 1.50").ok()).isEqualTo("{\"id\":1.50,\"s\":[\"a \\\" b\\\\\",2]}");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"user": {"id": 2}, "n": 1} | is missing; --key names a top-level field, and the object has "user", "n"
          {}                          | is missing
          {"id": null}                | is null
          {"id": {"$oid": "a"}}       | is a nested object
          {"id": [2]}                 | is an array
          {"id": true}                | is true or false
          {"id": ""}                  | is empty
          {"id": "\\ud800"}           | holds half a surrogate pair
          {"id": 2, "id": 4}          | occurs twice
          {"id": "1"}                 | repeats "1" from line 1
          """)
  void aBadKeyFieldIsReportedWithItsLine(String object, String why) {
    for (String file :
        new String[] {"{\"id\":1}\n\n%s\n{\"id\":3}", "[{\"id\":1},\n\n%s,{\"id\":3}]"}) {
      Result result = importing(file.formatted(object), "jsonl --key id --prefix p/");

      assertThat(result.exitCode()).isEqualTo(ExitCode.FAILED);
      assertThat(result.err()).contains("line 3", "the key field \"id\" " + why, "1 bad row");
      assertThat(run("scan").ok()).isEqualTo("p/1\t{\"id\":1}\np/3\t{\"id\":3}\n");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "Price,SKU,note\n1.10,007,\"a \"\"b\"\"\nc\"\n,8,\n",
        "Prices, May\n\nPrice;SKU;note;;\n1.10;007;\"a \"\"b\"\"\nc\";;\n;;;;\n;8;;;\n",
        "\uFEFFPrice,SKU,note\n1.10,007,\"a \"\"b\"\"\nc\"\n\uFEFFPrice,SKU,note\n,8,\n"
      })
  void aRowBecomesAnObjectOfStrings(String file) {
    importing(file, "csv --key sku").ok();

    assertThat(run("keys").ok()).isEqualTo("007\n8\n");
    assertThat(run("get --raw 007").ok())
        .isEqualTo("{\"Price\":\"1.10\",\"SKU\":\"007\",\"note\":\"a \\\"b\\\"\\nc\"}");
    assertThat(run("get --raw 8").ok()).isEqualTo("{\"Price\":\"\",\"SKU\":\"8\",\"note\":\"\"}");
  }

  @Test
  void badRowsOfATableAreReportedWithTheirLines() {
    Result result =
        importing("id\tn\n1\ta\\tb\n\tb\n1\tc\n2\n3\td\te\nid\tn\nn\tid\nf\t4\n", "tsv --key id");

    assertThat(result.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(result.err())
        .contains(
            "line 3: the key field \"id\" is empty",
            "line 4: the key field \"id\" repeats \"1\" from line 2",
            "line 5: the row ends before the column \"n\"",
            "line 6: column 3 has no name",
            "line 7: the header is repeated",
            "another header in line 8");
    assertThat(run("keys").ok()).isEqualTo("1\n");
    assertThat(run("get --raw 1").ok()).isEqualTo("{\"id\":\"1\",\"n\":\"a\\tb\"}");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          a,b\\n1,2     | csv --key id               | no column 'id' for --key; its header seems to be [a, b]
          id,a,a\\n1,2,3 | csv --key id              | two columns named "a" in line 1
          id,a\\n1,2    | csv --key id --columns 1,2 | leave out
          id,a\\n1,2    | csv --key id --no-header   | leave out
          id,a\\n1,2    | csv --key id --hex         | leave out
          id\\n1        | lines --key id             | for tsv, csv and jsonl only
          a,1           | csv --ttl 0s               | between 1ms and
          {"id": NaN}   | jsonl --key id             | line 1: not a JSON object: it is malformed at column 8
          id\\ta\\tb\\n1\\t"x\\ny"\\t2 | tsv --key id   | --quoted
          {"id": 7}     | jsonl                      | --key FIELD
          ,1            | csv --prefix p/            | the key is empty
          """)
  void aWrongFileOrOptionWritesNothing(String file, String options, String why) {
    Result result = importing(file.translateEscapes(), options);

    assertThat(result.exitCode()).isNotZero();
    assertThat(result.err()).contains(why);
    assertThat(run("keys").ok()).isEmpty();
  }

  @Test
  void aRowOfTotalsIsPointedOut() {
    assertThat(importing("id,n\n1,2\nTotal,2\n", "csv --key id").err())
        .contains("Line 3 looks like a total");
  }

  @Test
  void theTtlIsForRowsWithoutAnExpiryOfTheirOwn() {
    importing("{\"id\":1}", "jsonl --key id --ttl 10d").ok();
    importing(
            """
            {"key":"a","value":""}
            {"key":"b","value":"","ttl_millis":7200000}
            {"key":"c","value":"","expires":"%s"}
            """
                .formatted(Instant.now().plus(Duration.ofDays(500))),
            "jsonl --prefix p/ --ttl 10d")
        .ok();

    assertThat(run("get -o json 1").ok()).containsPattern("\"ttl_millis\":86\\d{7},");
    assertThat(run("get -o json p/a").ok()).containsPattern("\"ttl_millis\":86\\d{7},");
    assertThat(run("get -o json p/b").ok()).containsPattern("\"ttl_millis\":\\d{7},");
    assertThat(run("get -o json p/c").ok()).containsPattern("\"ttl_millis\":\\d{11},");
  }

  private static Result importing(String file, String formatAndOptions) {
    return TestNode.shell(node)
        .withInput(file)
        .run(("import - --format " + formatAndOptions).split(" ", -1));
  }

  private static Result run(String words) {
    return TestNode.shell(node).run(words.split(" ", -1));
  }
}
