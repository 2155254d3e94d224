package io.cairn.cli.backup;

import static org.awaitility.Awaitility.await;

import io.cairn.backup.files.DirectoryTarget;
import io.cairn.backup.files.Run;
import io.cairn.backup.files.Run.CutFile;
import io.cairn.cli.TestShell;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;

/** {@code cairn backup follow} on a thread. An interrupt ends it at any point, as a kill does. */
final class FollowThread implements AutoCloseable {

  private final Path directory;
  private final FutureTask<TestShell.Result> result;
  private final Thread thread;

  FollowThread(TestShell shell, Path directory, String... options) {
    this.directory = directory;
    String[] args =
        Stream.concat(
                Stream.of("backup", "follow", directory.toString(), "--cut-every", "100ms"),
                Stream.of(options))
            .toArray(String[]::new);
    result = new FutureTask<>(() -> shell.run(args));
    thread = new Thread(result, "follow");
    thread.start();
  }

  /**
   * Returns a cut that began after this call. The first one to end after it may have begun before.
   */
  CutFile awaitCut() throws Exception {
    return awaitCutAfter(awaitCutAfter(System.currentTimeMillis()).timeMillis());
  }

  private CutFile awaitCutAfter(long timeMillis) throws Exception {
    await()
        .atMost(Duration.ofMinutes(2))
        .pollInterval(Duration.ofMillis(20))
        .until(() -> result.isDone() || !cutsAfter(timeMillis).isEmpty());
    if (result.isDone()) {
      throw new AssertionError(result.get().err());
    }
    return cutsAfter(timeMillis).getFirst();
  }

  private List<CutFile> cutsAfter(long timeMillis) throws IOException {
    return Run.cutsOf(Run.list(new DirectoryTarget(directory))).stream()
        .filter(cut -> cut.timeMillis() > timeMillis)
        .toList();
  }

  /** Returns what the command has printed. */
  String stop() throws Exception {
    close();
    return result.get().err();
  }

  @Override
  public void close() {
    await()
        .atMost(Duration.ofMinutes(2))
        .pollDelay(Duration.ZERO)
        .until(() -> {
          thread.interrupt();
          return result.isDone();
        });
  }
}
