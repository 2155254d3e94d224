package io.cairn.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** No public class, method or property of a released starter is gone. */
class ReleasedStarterTest {
  static List<Path> recordings() throws IOException {
    try (Stream<Path> files = Files.walk(Path.of("../reliability/interfaces"))) {
      return files.filter(file -> file.endsWith("spring.txt")).toList();
    }
  }

  /** A recording has the name of each class, and below it the indented members. */
  @ParameterizedTest
  @MethodSource("recordings")
  void signaturesAreKept(Path recording) throws IOException {
    String today = "";
    for (String line : Files.readAllLines(recording)) {
      if (line.startsWith(" ")) {
        assertThat(today).contains(line);
      } else {
        today = signatures(line);
        assertThat(today).contains("\npublic ");
      }
    }
  }

  private static String signatures(String className) {
    StringWriter listing = new StringWriter();
    PrintWriter out = new PrintWriter(listing);
    ToolProvider.findFirst("javap")
        .orElseThrow()
        .run(out, out, "-protected", "-cp", "target/classes", className);
    return listing.toString().replaceAll(" (final|synchronized) ", " ");
  }
}
