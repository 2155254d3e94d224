package io.cairn.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compiles the README's Java sample unchanged and runs it as a user would: with the jars of the
 * distribution and no JVM flags.
 */
class ReadmeSampleIT {
  /**
   * The API calls that the store was designed around. These lines of the sample must not change.
   */
  private static final String USAGE =
      """
      DistributedKVStore store = new DistributedKVStore();
      store.put("key1", "value1", ConsistencyLevel.STRONG);
      String value = store.get("key1");
      store.delete("key1", ConsistencyLevel.EVENTUAL);
      """;

  private static final Path LIBRARIES = Path.of("target", "cairn", "lib").toAbsolutePath();

  @TempDir private Path directory;

  @Test
  void theSampleCompilesAndRuns() throws Exception {
    List<String> samples = Markdown.read("README.md").blocks("java");
    assertThat(samples).hasSize(1);
    assertThat(samples.getFirst()).contains(USAGE);
    JavaSample.compile(
        samples.getFirst(),
        "public static void main(String[] args) throws Exception",
        "",
        jars(),
        directory);

    String expected = "value1 false [greeting]\n";
    assertThat(JavaSample.run(jars(), directory)).isEqualTo(expected);
    assertThat(JavaSample.run(jars(), directory)).as("again, on the same data").isEqualTo(expected);
  }

  private static String jars() throws IOException {
    try (Stream<Path> jars = Files.list(LIBRARIES)) {
      return jars.map(Path::toString)
          .filter(name -> name.endsWith(".jar"))
          .sorted()
          .collect(Collectors.joining(File.pathSeparator));
    }
  }
}
