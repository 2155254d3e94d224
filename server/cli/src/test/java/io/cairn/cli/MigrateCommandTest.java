package io.cairn.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.cli.TestShell.Result;
import io.cairn.cli.shell.ExitCode;
import io.cairn.node.releases.Recording;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class MigrateCommandTest {

  @TempDir Path folder;

  @Test
  void itReportsEachStepAndWhatToDoNext() throws IOException {
    Recording.unpack("149962e", "hashed", folder);
    String[] command = {"migrate", "--data-dir", folder + "/node-1", "--to", folder + "/new"};

    Result result = new TestShell().run(command);
    assertThat(result.exitCode()).as(result.err()).isZero();
    assertThat(result.err()).contains("Copying shard 0 from node 1 (4 of 4).", "Verifying");
    assertThat(result.out()).contains("verified 159 keys", "--data-dir " + folder + "/new");

    if (!OS.WINDOWS.isCurrentOs()) {
      assertThat(Files.getPosixFilePermissions(folder.resolve("new")))
          .isEqualTo(PosixFilePermissions.fromString("rwx------"));
    }

    Result again = new TestShell().run(command);
    assertThat(again.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(again.err()).contains("it has a finished migration");
  }
}
