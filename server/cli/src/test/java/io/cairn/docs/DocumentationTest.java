package io.cairn.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class DocumentationTest {
  private final Map<Path, String> sources = Repository.sources();
  private final JavaNames names = new JavaNames(sources);

  DocumentationTest() throws IOException {}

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
    assertThat(found("`([A-Z][a-z]\\w+)`", Stream.of(walk)))
        .hasSizeBetween(10, 25)
        .allMatch(names::hasType);
  }

  @Test
  void everyLinkInTheRepositoryLeadsSomewhere() throws IOException {
    assertThat(Markdown.all()).flatExtracting(Markdown::brokenLinks).isEmpty();
  }

  @Test
  void anIndexLinksEveryPage() throws IOException {
    List<Path> linked = new ArrayList<>(Markdown.read("README.md").linkedFiles());
    linked.addAll(Markdown.read("docs/README.md").linkedFiles());
    linked.addAll(Markdown.read("docs/internals/decisions/README.md").linkedFiles());
    linked.add(Repository.ROOT.resolve("README.md"));

    assertThat(Markdown.all()).extracting(Markdown::path).isSubsetOf(linked);
  }

  @Test
  void everyPageThatCodeOrAMessageNamesExists() throws IOException {
    Markdown readme = Markdown.read("README.md");

    assertThat(found("(docs/[\\w/-]+\\.md(#[\\w-]+)?)", sources.values().stream()))
        .isNotEmpty()
        .filteredOn(page -> !readme.resolves(page))
        .isEmpty();
  }

  @Test
  void everyJavaNameOfEveryPageExists() throws IOException {
    List<String> unknown = new ArrayList<>();
    for (Markdown page : Markdown.all()) {
      for (String code : page.inlineCode()) {
        names
            .unknownIn(code)
            .forEach(name -> unknown.add(Repository.ROOT.relativize(page.path()) + ": " + name));
      }
    }

    assertThat(unknown)
        .as("unknown names; those of other projects go into JavaNames.FOREIGN")
        .isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "client().scan(ScanOptions.prefix(...)), ScanOptions.prefix",
    "store.multiPut, store.multiPut",
    "client().scanAll(), client().scanAll",
    "CairnClient.builder().noSuchOption(1), .noSuchOption",
    "ConsistencyLevel.QUORUM, ConsistencyLevel.QUORUM",
    "NoSuchClass, NoSuchClass",
    "NoSuchClass.get, NoSuchClass.get",
    "noSuchMethod, noSuchMethod",
    "NO_SUCH_CONSTANT, NO_SUCH_CONSTANT",
    "io.cairn.api.CairnClient, io.cairn.api.CairnClient",
    "io.cairn.nowhere, io.cairn.nowhere",
  })
  void aWrongNameIsNoticed(String code, String wrong) {
    assertThat(names.unknownIn(code)).containsExactly(wrong);
  }

  @Test
  void everyInvariantThatTheCodeCitesIsDefined() throws IOException {
    String table = Markdown.read("docs/internals/replica-protocol.md").section("Invariants").text();

    assertThat(found("[\"(]([IFTE]\\d{1,2})(?:: |\\)\\.)", sources.values().stream()))
        .isNotEmpty()
        .isSubsetOf(found("\\| (\\w+) \\|", Stream.of(table)));
  }

  private static Set<String> found(String regex, Stream<String> texts) {
    Pattern pattern = Pattern.compile(regex);
    return texts
        .flatMap(text -> pattern.matcher(text).results())
        .map(match -> match.group(1))
        .collect(Collectors.toSet());
  }
}
