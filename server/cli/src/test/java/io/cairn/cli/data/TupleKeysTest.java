package io.cairn.cli.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.cli.TestNode;
import io.cairn.cli.TestShell;
import io.cairn.cli.TestShell.Result;
import io.cairn.cli.shell.ExitCode;
import io.cairn.client.CairnClient;
import io.cairn.client.Tuple;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tuples and pages in the commands. In command lines, | divides arguments and ' stands for ". */
class TupleKeysTest {
  private static final List<String> KEYS =
      List.of(
          "(\"a\")",
          "(\"a\", 0x00ff)",
          "(\"a\", -1)",
          "(\"a\", 9)",
          "(\"a\", 10, \"x) \\\"y\")",
          "(\"a\\u0000b\")",
          "(\"ab\\u001b\\u202e\")");

  private static CairnNode node;
  private static CairnClient client;

  @BeforeAll
  static void startNode(@TempDir Path folder) {
    node = TestNode.start(folder, Map.of("split-keys", "m"));
    client = CairnClient.connect(TestNodes.address(node));
  }

  @AfterAll
  static void stopNode() {
    client.close();
    node.close();
  }

  @BeforeEach
  void fill() {
    client.clear();
    KEYS.forEach(key -> client.put(Tuple.parse(key).pack(), new byte[] {'1'}));
  }

  @Test
  void aKeyHasTheSameBytesAsInTheClient() {
    run("put|--tuple|--hex|('b', 7)|1507").ok();

    assertThat(client.exists(Tuple.of("b", 7).pack())).isTrue();
    assertThat(run("scan|--tuple|--from|('b')").ok()).isEqualTo("(\"b\", 7)\t\\x15\\x07\n");
    assertThat(run("increment|--tuple|('a',9)").ok()).isEqualTo("2\n");
    assertThat(run("get|--tuple|-o|json|('a', 9)").ok())
        .startsWith("{\"key_tuple\":\"(\\\"a\\\", 9)\",\"value\":\"2\"");
    run("put|--tuple|('a', 9)|('value')|--if-value|2").ok();
    run("delete|--tuple|('a', 9)|--if-value|('value')").ok();
    assertThat(run("exists|--tuple|('a', 9)").out()).isEqualTo("false\n");
  }

  @Test
  void withoutTheOptionTextStaysText() {
    client.clear();
    Result put = run("put|('a')|text");
    run("put|(draft)|text").ok();
    run("put|--tuple|('a')|tuple").ok();

    assertThat(run(shell().withInput("(\"a\")\ttext"), "import|-|--format|tsv").err())
        .contains("line 1 is read as text", "--tuple");
    assertThat(put.err()).contains("read as text", "--tuple").hasLineCount(1);
    assertThat(run("get|('a')").ok()).isEqualTo("text\n");
    assertThat(run("get|--escaped|('a')").ok()).isEqualTo("text\n");
    assertThat(run("keys").ok()).isEqualTo("\\x02a\\x00\n(\"a\")\n(draft)\n");
    assertThat(run(shell().withTerminals("1"), "keys").ok())
        .isEqualTo("(\"a\")\n\\x28\"a\")\n(draft)\n");
    assertThat(run("keys|--tuple").ok()).isEqualTo("(\"a\")\n\\x28\"a\")\n\\x28draft)\n");
  }

  @Test
  void aPrefixMatchesWholeParts() {
    assertThat(lines("keys|--tuple|--prefix|('a')")).isEqualTo(KEYS.subList(0, 5));
    assertThat(lines("keys|--tuple|--from|('a', 0)|--to|('a', 10)")).containsExactly(KEYS.get(3));
    assertThat(lines("watch|--tuple|--snapshot|--limit|1|--prefix|('a', 9)"))
        .containsExactly("entry\t" + KEYS.get(3) + "\t1");

    run("clear|--tuple|--yes|--prefix|('a')").ok();

    assertThat(lines("keys|--tuple")).isEqualTo(KEYS.subList(5, 7));
  }

  @ParameterizedTest
  @ValueSource(strings = {"keys", "keys|--reverse", "scan", "scan|--reverse"})
  void pagesHaveEachKeyOnce(String command) {
    List.of("(text)", "l\tl", "m", "z").forEach(key -> run("put|" + key + "|1").ok());
    List<String> paged = new ArrayList<>();
    String after = "";
    for (int pages = 0; pages < 6; pages++) {
      List<String> page = lines(command + "|--tuple|--escaped|--limit|2|--after|" + after);
      paged.addAll(page);
      after = page.getLast().split("\t", 2)[0];
    }

    assertThat(paged).hasSize(11).isEqualTo(lines(command + "|--tuple"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "put|--tuple|'b', 7|v",
        "put|--tuple|(b, 7)|v",
        "put|--tuple|--escaped|('b', 1.5)|v",
        "put|--tuple|('b', 9223372036854775808)|v",
        "put|--tuple|('\\ud800')|v",
        "clear|--yes|--tuple|--prefix|()",
        "clear|--yes|--tuple|--from|()",
        "keys|--tuple|--after|('a'"
      })
  void aWrongTupleChangesNothing(String command) {
    Result result = run(command);

    assertThat(result.exitCode()).as(result.err()).isEqualTo(ExitCode.USAGE);
    assertThat(lines("keys|--tuple")).isEqualTo(KEYS);
  }

  @Test
  void aTransactionHasTuplesWithSpaces() {
    String statements =
        """
        if ("a", 10, "x) \\"y") value 1
        get ("a", 9)
        clear ("a")
        put ("b", 7) (two words)
        increment text 3
        """;

    assertThat(run(shell().withInput(statements), "txn|--tuple").ok()).isEqualTo("(\"a\", 9)\t1\n");
    assertThat(lines("scan|--tuple"))
        .containsExactly(
            KEYS.get(5) + "\t1", KEYS.get(6) + "\t1", "(\"b\", 7)\t(two words)", "text\t3");
    assertThat(run(shell().withInput("put (\"b\", 7 x"), "txn|--tuple").err())
        .contains("Line 1: not a tuple");
  }

  @ParameterizedTest
  @ValueSource(strings = {"tsv", "csv", "jsonl"})
  void anExportComesBack(String format) {
    run("put|--escaped|('a')|text").ok();
    List<String> before = lines("scan|--hex");
    String file = run("export|--tuple|--format|" + format).ok();
    client.clear();

    run(shell().withInput(file), "import|-|--tuple|--format|" + format).ok();

    assertThat(file).contains("0x00ff)");
    assertThat(lines("scan|--hex")).isEqualTo(before);
  }

  @Test
  void documentsGetTuplesAsKeys() {
    String file = "{\"id\":10}\n{\"id\":9}\n{\"id\":\"9\"}\n{\"id\":1.5}";
    String command = "import|-|--tuple|--prefix|('user')|--format|";

    assertThat(run(shell().withInput(file), command + "jsonl|--key|id").err())
        .contains("line 4: the key field \"id\" is not an integer");
    assertThat(run(shell().withInput("(1)\nann"), command + "lines").err())
        .contains("line 2: the key is not a tuple");
    assertThat(lines("keys|--tuple|--prefix|('user')"))
        .containsExactly("(\"user\", \"9\")", "(\"user\", 1)", "(\"user\", 9)", "(\"user\", 10)");
  }

  private static List<String> lines(String command) {
    return run(command).ok().lines().toList();
  }

  private static Result run(String command) {
    return run(shell(), command);
  }

  private static Result run(TestShell shell, String command) {
    return shell.run(
        Arrays.stream(command.split("\\|", -1))
            .map(word -> word.replace('\'', '"'))
            .toArray(String[]::new));
  }

  private static TestShell shell() {
    return TestNode.shell(node);
  }
}
