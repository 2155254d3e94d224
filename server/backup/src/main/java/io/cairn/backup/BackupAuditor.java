package io.cairn.backup;

import com.google.common.util.concurrent.Uninterruptibles;
import io.cairn.backup.files.BadFileException;
import io.cairn.backup.files.Run;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;

/**
 * The background work of {@code follow} that reads whole backup runs: it verifies the runs that are
 * being continued, and then deletes old runs. It has its own thread.
 */
final class BackupAuditor implements AutoCloseable {
  private final Map<String, BadFileException> damage = new ConcurrentHashMap<>();
  private final CountDownLatch end = new CountDownLatch(1);
  private final FutureTask<Boolean> task;
  private volatile boolean isClosed;

  /**
   * @param continued the runs to verify, as they were listed before they got new files
   * @param recorded the names of the runs that are being written
   */
  BackupAuditor(
      BackupDirectory shared,
      SourceCluster source,
      @Nullable Duration keep,
      List<Run> continued,
      Set<String> recorded) {
    BackupDirectory directory = shared.forAudit(() -> isClosed, recorded);
    task =
        new FutureTask<>(() -> {
          for (Run run : continued) {
            directory.verify(run, bad -> damage.putIfAbsent(run.name(), bad));
          }
          directory.deleteOldRuns(keep, source::runsBeingRestored);
          return true;
        });
  }

  /** Starts the work, and waits for its end, at most for this time. */
  void start(BackupClock clock, Duration wait) throws InterruptedException {
    Runnable work =
        () -> {
          task.run();
          end.countDown();
        };
    Thread thread = new Thread(work, "cairn-backup-audit");
    thread.setDaemon(true);
    thread.start();
    clock.await(end, wait);
  }

  /** True if the work has ended. Throws its failure, if it has one. */
  boolean hasEnded() throws IOException, InterruptedException {
    return task.isDone() && Tasks.result(task);
  }

  /** Returns the first bad file that was found in a continued run so far. */
  @Nullable BadFileException damageOrNull(String run) {
    return damage.get(run);
  }

  /** Stops the work before its next access to a file, and waits for that. */
  @Override
  public void close() {
    isClosed = true;
    Uninterruptibles.awaitUninterruptibly(end);
  }
}
