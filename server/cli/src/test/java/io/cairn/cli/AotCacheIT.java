package io.cairn.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the AOT cache that the build has made with {@code bin/cairn}. */
class AotCacheIT {

  @TempDir Path folder;

  @Test
  void aNodeTakesNearlyAllItsClassesFromTheArchive() throws Exception {
    Path classes = folder.resolve("classes");
    CairnProcess.startNodeTellingClasses(folder, folder.resolve("data"), classes, "use").close();

    List<String> loaded = Files.readAllLines(classes);
    assertThat(loaded)
        .filteredOn(line -> line.endsWith(".jar"))
        .hasSizeLessThan(loaded.size() / 12);
  }
}
