package io.cairn.cli.released;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.cli.TestShell;
import io.cairn.replication.core.TestPorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Nothing that a release has offered is gone. If a test here fails, bring the old form back and
 * deprecate it. The files in {@code server/reliability/interfaces} are recorded once, and never
 * edited.
 */
class ReleasedInterfacesTest {
  private static final Path RELEASES = Path.of("../reliability/interfaces");

  @Test
  void javaSignatures() throws Exception {
    List<String> classes =
        new Baseline(RELEASES, "java.txt")
            .read().keySet().stream().map(Baseline::ownerOf).distinct().toList();

    assertKept("java.txt", JavaSignatures.of(classes)::contains);
  }

  @Test
  void aClassThatCallsItselfInternalIsNotRecorded() throws Exception {
    Set<String> internal = JavaSignatures.internalClasses(Path.of("../client/src"));

    assertThat(JavaSignatures.isSupported("io.cairn.client.Relay", internal)).isFalse();
    assertThat(JavaSignatures.isSupported("io.cairn.client.CairnClient", internal)).isTrue();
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
    Map<String, String> promises = new Baseline(RELEASES, fileName).read();
    assertThat(promises).isNotEmpty();
    assertThat(
            promises.keySet().stream()
                .filter(isKept.negate())
                .map(gone -> gone + " (release " + promises.get(gone) + ")"))
        .as("released and now gone: bring it back, and deprecate it")
        .isEmpty();
  }
}
