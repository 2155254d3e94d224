package io.cairn.cli.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.cli.TestNode;
import io.cairn.cli.TestShell.Result;
import io.cairn.cli.shell.ExitCode;
import io.cairn.node.CairnNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@DisabledOnOs(OS.WINDOWS)
class LostLockTest {

  @Test
  void aJobWhoseLockWasDeletedFailsEvenIfItEndsBeforeTheNextRenewal(@TempDir Path folder)
      throws Exception {
    try (CairnNode node = TestNode.start(folder.resolve("data"))) {
      TestNode.shell(node).run("lock", "job", "true").ok();
      Path running = folder.resolve("running");
      String script = ": > '%s'; while [ -e '%<s' ]; do sleep 0.05; done".formatted(running);
      FutureTask<Result> job =
          new FutureTask<>(
              () -> TestNode.shell(node).run("lock", "--ttl=1h", "job", "--", "sh", "-c", script));
      Thread.ofPlatform().start(job);
      await().until(() -> Files.exists(running));

      TestNode.shell(node).run("delete", "job").ok();
      Files.delete(running);

      assertThat(job.get().exitCode()).isEqualTo(ExitCode.FAILED);
      assertThat(job.get().err()).contains("was lost");
    }
  }
}
