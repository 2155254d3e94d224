package io.cairn.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the AOT caches that the build has made with {@code bin/cairn}. */
class AotCacheIT {

  @TempDir static Path folder;
  private static CairnProcess node;

  @BeforeAll
  static void startNode() throws IOException {
    node =
        CairnProcess.startNodeTellingClasses(
            folder, folder.resolve("data"), folder.resolve("node-classes"), "use");
  }

  @AfterAll
  static void stopNode() {
    node.close();
  }

  @Test
  void aNodeTakesNearlyAllItsClassesFromTheArchive() throws IOException {
    List<String> loaded = Files.readAllLines(folder.resolve("node-classes"));

    assertThat(loaded)
        .filteredOn(line -> line.endsWith(".jar"))
        .hasSizeLessThan(loaded.size() / 12);
  }

  /** With the cache of nodes, a get would load twice as many classes. */
  @Test
  void aGetLoadsFewClassesAndReadsHardlyAnyButThoseOfPicocli() throws Exception {
    Path classes = folder.resolve("get-classes");

    CairnProcess.Result get =
        CairnProcess.runTellingClasses(folder, classes, "get", "--endpoints", node.address(), "k");

    assertThat(get.err()).contains("there is no key");
    List<String> loaded = Files.readAllLines(classes);
    assertThat(loaded.size()).isLessThan(7_000);
    assertThat(loaded)
        .filteredOn(line -> line.endsWith(".jar") && !line.startsWith("picocli."))
        .hasSizeLessThan(40);
  }

  @Test
  void theChecksumsSpareJavaItsOwnCheck() {
    String[] arguments = node.handle().info().arguments().orElseThrow();

    assertThat(arguments)
        .anyMatch(argument -> argument.startsWith("-XX:AOTCache="))
        .doesNotContain("-XX:+VerifySharedSpaces");
  }

  /** Only a restore that has written its keys loads this class. */
  @Test
  void theTrainingOfCommandsHasRunToItsEnd() throws Exception {
    Path classes = folder.resolve("version-classes");

    CairnProcess.runTellingClasses(folder, classes, "version");

    assertThat(Files.readAllLines(classes))
        .anyMatch(line -> line.startsWith("io.cairn.backup.RestoreWriter$Change source: shared"));
  }
}
