package io.cairn.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the Java samples of the last release's manual with today's classes. Recorded signatures show
 * that a program still links; this shows that it still gets its results.
 */
class ReleasedSamplesTest {
  private static final String CLASS_PATH = System.getProperty("java.class.path");

  /** Samples that need other machines, fixed ports or the working directory are only compiled. */
  private static final Pattern NOT_RUN =
      Pattern.compile("CairnClient\\.builder|CairnMember|Files\\.");

  @TempDir private Path directory;

  @Test
  void theSamplesCompileAndPrintWhatTheyDid() throws IOException {
    List<String> samples = new ArrayList<>();
    for (String page : List.of("README.md", "java-client.md", "watching.md", "coming-from.md")) {
      samples.addAll(Markdown.read("server/fault-tests/interfaces/samples/" + page).blocks("java"));
    }
    String program =
        """
        import java.util.*;
        import java.util.concurrent.*;
        import java.util.stream.*;
        """
            + samples.stream().map(ReleasedSamplesTest::statement).collect(Collectors.joining());

    JavaSample.compile(
        JavaSample.IMPORTS + program,
        """
        static final DistributedKVStore store = new DistributedKVStore();
        static final CairnClient client = store.client();
        public static void main(String[] args) throws Exception
        """,
        "",
        CLASS_PATH,
        directory);

    assertThat(JavaSample.run(CLASS_PATH, directory).lines())
        .containsSubsequence(
            "value1 false [greeting]",
            "done",
            "ordered",
            "sending welcome ann",
            "cart/7: 4 apples",
            "mine: true",
            "ann true 1",
            "4");
  }

  /** Gives a sample its own scope and an embedded store with only the key that it expects. */
  private static String statement(String sample) {
    return "if (%s) {\nSample.store.clear();\n%s}\n"
        .formatted(
            !NOT_RUN.matcher(sample).find(),
            sample
                .replaceAll(
                    "DistributedKVStore\\.connect\\(\"[^\"]*\"\\)", "new DistributedKVStore()")
                .replace("byte[] stock = {1};", "byte[] stock = {1}; client.put(stock, stock);")
                .replace("10_000_000", "1_000"));
  }
}
