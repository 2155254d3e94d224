package io.cairn.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the sample programs of docs/use/coming-from.md. */
class ComingFromTest {
  @TempDir private Path directory;

  @ParameterizedTest
  @CsvSource({
    "etcd, 'mine: true'",
    "Redis, 'ann true 1'",
    "Hazelcast, '4'",
  })
  void theSameProgramIsShorterAndWorks(String store, String printed) throws Exception {
    Markdown page = Markdown.read("docs/use/coming-from.md").section(store);
    List<String> ours = page.blocks("java");
    List<String> theirs = page.blocks("Java");
    assertThat(ours).hasSize(1);
    assertThat(theirs).hasSize(1);
    assertThat(ours.getFirst().lines().count())
        .isLessThanOrEqualTo(theirs.getFirst().lines().count());

    String classPath = System.getProperty("java.class.path");
    JavaSample.compile(
        JavaSample.IMPORTS
            + ours.getFirst()
                .replace(
                    "DistributedKVStore.connect(\"localhost:7400\")", "new DistributedKVStore()"),
        "public static void main(String[] args) throws Exception",
        "",
        classPath,
        directory);
    assertThat(JavaSample.run(classPath, directory).lines()).contains(printed);
  }
}
