package io.cairn.cli.released;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.cli.TestShell;
import io.cairn.replication.core.TestPorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Nothing is gone that the user docs of the last release show. Break such a program only where
 * users gain: then delete the entry from {@code server/fault-tests/interfaces}, and put the upgrade
 * step into the changelog.
 */
class ReleasedInterfacesTest {
  private static final Path LIST = Path.of("../fault-tests/interfaces");

  @Test
  void javaSignatures() throws Exception {
    List<String> classes =
        new Baseline(LIST.resolve("java.txt"))
            .read().stream().map(Baseline::ownerOf).distinct().toList();

    assertKept("java.txt", JavaSignatures.of(classes)::contains);
  }

  @Test
  void aClassIsRecordedIfTheManualNamesItOrASignatureLeadsToIt() throws Exception {
    ShownClasses classes =
        new ShownClasses(
            Stream.of("CairnClient", "AsyncCairnClient", "Relay", "MicrometerListener")
                .map("io.cairn.client."::concat)
                .toList(),
            Path.of("../clients/java/src"));

    assertThat(classes.promises("`CairnClient` and the internal `Relay`", _ -> false))
        .map(Baseline::ownerOf)
        .containsOnly("io.cairn.client.CairnClient", "io.cairn.client.AsyncCairnClient");
  }

  @Test
  void commandsAndFlags() throws Exception {
    assertKept("commands.txt", Inputs.commands()::contains);
  }

  @Test
  void settings() throws Exception {
    Set<String> present = Inputs.settings();

    assertKept("settings.txt", promise -> present.contains(promise) || Inputs.isInRange(promise));
  }

  @Test
  @Tag("cluster")
  void metricsAndJsonFields(@TempDir Path directory) throws Exception {
    try (Outputs outputs =
        new Outputs(directory, TestPorts.take(Outputs.PORTS), ReleasedInterfacesTest::run)) {
      await().until(() -> !outputs.run("cluster status").isEmpty());
      // On a slow machine a node may be out of sync for a moment, and its fields are missing then.
      await()
          .pollDelay(Duration.ZERO)
          .pollInterval(Duration.ofSeconds(2))
          .untilAsserted(() -> assertKept("outputs.txt", outputs.read()::contains));
    }
  }

  private static String run(List<String> words) {
    TestShell.Result result = new TestShell().run(words.toArray(String[]::new));
    return result.exitCode() == 0 ? result.out() : "";
  }

  private static void assertKept(String fileName, Predicate<String> isKept) throws IOException {
    assertThat(new Baseline(LIST.resolve(fileName)).read())
        .isNotEmpty()
        .filteredOn(isKept.negate())
        .as("shown by the user docs of the last release, and now gone")
        .isEmpty();
  }
}
