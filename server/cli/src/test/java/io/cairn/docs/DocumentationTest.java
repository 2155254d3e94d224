package io.cairn.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class DocumentationTest {

  @Test
  void theReadmeHasTwoCommandsOfOneLineEach() throws IOException {
    List<String> commands = Markdown.read("README.md").blocks("sh");

    assertThat(commands).hasSize(2);
    assertThat(commands.get(0).lines()).hasSize(1);
    assertThat(commands.get(1)).isEqualTo("./mvnw verify\n");
  }

  /** A newcomer should need to open only a few files to follow a put through the code. */
  @Test
  void theWalkOfAPutNamesAtMost25FilesAndAllExist() throws IOException {
    String walk =
        Markdown.read("docs/internals/architecture.md").section("A put in ten steps").text();

    assertThat(walk.lines().filter(line -> line.matches("\\d+\\. .*"))).hasSize(10);
    Set<String> classes =
        Pattern.compile("`([A-Z][a-z]\\w+)`")
            .matcher(walk)
            .results()
            .map(match -> match.group(1))
            .collect(Collectors.toSet());
    assertThat(classes).hasSizeBetween(10, 25);
    assertThat(Markdown.javaFiles()).containsAll(classes);
  }

  @Test
  void everyLinkInTheRepositoryLeadsSomewhere() throws IOException {
    assertThat(Markdown.all()).flatExtracting(Markdown::brokenLinks).isEmpty();
  }
}
