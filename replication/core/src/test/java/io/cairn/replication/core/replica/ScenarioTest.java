package io.cairn.replication.core.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the transcripts in src/test/resources. A line with {@code >} is an input, and the indented
 * lines below it are what happens. Each rule of docs/internals/replica-protocol.md has a file in
 * {@code scenarios}, for one replica (see {@link Scenario}). The files in {@code stories} show what
 * a cluster does (see {@link ClusterScenario}).
 *
 * <p>{@code -Dcairn.rewrite=true} regenerates the indented lines. Review the diff before you commit
 * it.
 */
class ScenarioTest {
  private static final Path FOLDER = Path.of("src/test/resources");

  static List<String> scenarios() throws IOException {
    return files("scenarios");
  }

  static List<String> stories() throws IOException {
    return files("stories");
  }

  private static List<String> files(String folder) throws IOException {
    try (Stream<Path> files = Files.list(FOLDER.resolve(folder))) {
      return files.map(file -> folder + "/" + file.getFileName()).sorted().toList();
    }
  }

  @ParameterizedTest
  @MethodSource("scenarios")
  void aReplicaDoesAsWritten(String file) throws IOException {
    check(file, new Scenario()::run);
  }

  @ParameterizedTest
  @MethodSource("stories")
  void aClusterDoesAsWritten(String file) throws IOException {
    check(file, new ClusterScenario()::run);
  }

  private static void check(String file, Function<String, List<String>> player) throws IOException {
    List<String> expected = Files.readAllLines(FOLDER.resolve(file));
    List<String> actual = new ArrayList<>();
    for (String line : expected) {
      if (line.startsWith("> ")) {
        actual.add(line);
        player.apply(line.substring(2)).forEach(answer -> actual.add("    " + answer));
      } else if (!line.startsWith("    ")) {
        actual.add(line);
      }
    }
    if (Boolean.getBoolean("cairn.rewrite")) {
      Files.write(FOLDER.resolve(file), actual);
    } else {
      assertThat(actual).isEqualTo(expected);
    }
  }
}
