package io.cairn.cli.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.cli.TestNode;
import io.cairn.cli.TestShell;
import io.cairn.cli.TestShell.Result;
import io.cairn.node.CairnNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code cairn log} on read-only data. */
class StoppedLogsTest {

  @TempDir Path folder;

  /** Uses a read-only mount, because root may write to files in spite of their permissions. */
  @Test
  @Tag("system")
  void aReadOnlyCopyIsReadable() throws Exception {
    Path data = folder.resolve("data");
    try (CairnNode node = TestNode.start(data)) {
      assertThat(TestNode.shell(node).run("put", "a", "1").exitCode()).isZero();
    }
    Path copy = Files.createDirectory(folder.resolve("copy"));
    assertThat(ends("mount", "--bind", data.toString(), copy.toString()))
        .as("only root can mount a folder")
        .isTrue();
    try {
      assertThat(ends("mount", "-o", "remount,bind,ro", copy.toString())).isTrue();

      Result verified = new TestShell().run("log", "verify", "--data-dir", copy.toString());
      Result dumped = new TestShell().run("log", "dump", "--data-dir", copy.toString());

      assertThat(verified.err()).isEmpty();
      assertThat(verified.out()).contains("intact");
      assertThat(dumped.exitCode()).isZero();
    } finally {
      assertThat(ends("umount", copy.toString())).isTrue();
    }
  }

  private static boolean ends(String... command) throws InterruptedException {
    try {
      Process process =
          new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD).start();
      return process.waitFor(20, TimeUnit.SECONDS) && process.exitValue() == 0;
    } catch (IOException notThere) {
      return false;
    }
  }
}
