package io.cairn.cli.data;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.ByteSource;
import com.google.common.io.CountingInputStream;
import io.cairn.cli.TestNode;
import io.cairn.cli.TestShell.Result;
import io.cairn.cli.shell.ExitCode;
import io.cairn.node.CairnNode;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that commands refuse oversized input by the limit's name, without keeping it in memory. */
class LargeInputTest {

  private static final int MIB = 1 << 20;

  @AutoClose private static CairnNode node;

  @BeforeAll
  static void startNode(@TempDir Path data) {
    node = TestNode.start(data);
  }

  /** Returns a head, about this many mebibytes of a repeated text, and a tail. */
  private static InputStream stream(String head, String repeated, int mebibytes, String tail)
      throws IOException {
    ByteSource piece = source(repeated.repeat(MIB / repeated.length()));
    return ByteSource.concat(
            source(head), ByteSource.concat(Collections.nCopies(mebibytes, piece)), source(tail))
        .openStream();
  }

  private static ByteSource source(String text) {
    return ByteSource.wrap(text.translateEscapes().getBytes(UTF_8));
  }

  private static void assertRefused(Result result, String limit) {
    assertThat(result.exitCode()).isIn(ExitCode.FAILED, ExitCode.USAGE);
    assertThat(result.err().length()).isLessThan(10_000);
    assertThat(result.err()).contains(limit);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          jsonl | {"key":"k","value":"    | x   | 90  | "}  | longer than limits.max-key and limits.max-value
          jsonl | [{"key":"k","value":"   | x   | 90  | "}] | longer than limits.max-key and limits.max-value
          tsv   | a\\tb\\nk\\t            | x   | 200 | ''  | longer than limits.max-key and limits.max-value
          lines | a\\n                    | x   | 90  | ''  | longer than limits.max-key and limits.max-value
          csv   | a,b\\nk,"x\\n           | k,v | 200 | ''  | longer than limits.max-key and limits.max-value
          csv   | a,b\\n                  | x,  | 100 | ''  | longer than limits.max-key and limits.max-value
          csv   | a,b\\n                  | x,  | 1   | ''  | more than 16,384 columns
          tsv   | a\\tb\\n                | \\t | 1   | ''  | more than 16,384 columns
          jsonl | {"                      | x   | 1   | ":1}| unknown field
          jsonl | ''                      | [   | 1   | ''  | nested more than 255
          """)
  void importNamesTheLimit(
      String format, String head, String repeated, int mebibytes, String tail, String limit)
      throws IOException {
    InputStream in = stream(head, repeated, mebibytes, tail);

    assertRefused(TestNode.shell(node).withInput(in).run("import", "--format", format, "-"), limit);
  }

  @Test
  void notesAboutRowsAreShownButNotAll() {
    Result result =
        TestNode.shell(node)
            .withInput("key,value\n".repeat(1000))
            .run("import", "--format", "csv", "--header", "-");

    assertThat(result.err()).contains("Line 2 repeats the header");
    assertThat(result.err().lines()).hasSizeLessThan(25);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          put k - | ''       | x        | limits.max-value
          txn     | 'put k ' | x        | limits.max-value
          txn     | ''       | get a\\n | limits.max-keys
          """)
  void stdinIsNotReadToItsEnd(String command, String head, String repeated, String limit)
      throws IOException {
    CountingInputStream in = new CountingInputStream(stream(head, repeated, 24, ""));

    Result result = TestNode.shell(node).withInput(in).run(command.split(" ", -1));

    assertThat(in.getCount()).isLessThan(17 * MIB);
    assertRefused(result, limit);
  }

  @Test
  void aTransactionIsCountedWhileItIsRead() throws IOException {
    String put = "put k " + "x".repeat(500_000) + "\n";
    CountingInputStream in = new CountingInputStream(stream("", put, 24, ""));

    Result result = TestNode.shell(node).withInput(in).run("txn");

    assertThat(in.getCount()).isLessThan(5 * MIB);
    assertRefused(result, "limits.max-message");
  }

  @Test
  void theLargestValueWithTheMostEscapesIsRead() {
    String value = "\\u0001".repeat(MIB);

    TestNode.shell(node)
        .withInput("{\"key\":\"k\",\"value\":\"" + value + "\"}")
        .run("import", "--format", "jsonl", "-")
        .ok();
    TestNode.shell(node).withInput("put k " + "\\x01".repeat(MIB)).run("txn").ok();
    TestNode.shell(node).withInput(new byte[MIB]).run("put", "k", "-").ok();
  }

  @Test
  void otherFilesAreNoCursorFiles(@TempDir Path folder) throws IOException {
    Path file = Files.write(folder.resolve("place"), new byte[] {-1});
    String[] watch = {"watch", "--cursor-file=" + file};
    assertRefused(TestNode.shell(node).run(watch), "is not a cursor file");

    try (RandomAccessFile sparse = new RandomAccessFile(file.toFile(), "rw")) {
      sparse.setLength(300 * MIB);
    }
    assertRefused(TestNode.shell(node).run(watch), "limits.max-message");
  }
}
