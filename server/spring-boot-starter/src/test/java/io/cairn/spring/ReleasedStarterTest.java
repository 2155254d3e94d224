package io.cairn.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** No class, method or property of the starter is gone that the last release's user docs show. */
class ReleasedStarterTest {
  private static final Path LIST = Path.of("../fault-tests/interfaces");

  static List<String> properties() throws IOException {
    return Files.readAllLines(LIST.resolve("spring-properties.txt"));
  }

  @ParameterizedTest
  @MethodSource("properties")
  void propertyIsKept(String property) throws NoSuchMethodException {
    Class<?> owner = CairnProperties.class;
    for (String name : property.substring("cairn.".length()).split("\\.", -1)) {
      String component =
          Pattern.compile("-(.)")
              .matcher(name)
              .replaceAll(word -> word.group(1).toUpperCase(Locale.ROOT));
      owner = owner.getMethod(component).getReturnType();
    }
  }

  /** The file has the name of each class, and below it the indented members. */
  @Test
  void signaturesAreKept() throws IOException {
    List<String> lines = Files.readAllLines(LIST.resolve("spring.txt"));
    assertThat(lines).isNotEmpty();
    String today = "";
    for (String line : lines) {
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
