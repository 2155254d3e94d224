package io.cairn.backup;

import io.cairn.backup.BackupListener.Meter;
import io.cairn.backup.BackupListener.Stage;
import io.cairn.backup.files.RunWriter;
import io.cairn.backup.files.StoredCut;
import io.cairn.client.CairnClient;
import io.cairn.v1.ShardStatus;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Makes a backup with one restore point while the cluster serves, as in {@code cairn backup
 * create}.
 */
public final class SingleBackup {

  /** A cut that is stored, and the size of its run. */
  public record Result(
      long timeMillis, String run, long changes, long storedBytes, Duration took) {}

  private static final int RUNS = 3;
  private static final Duration WAIT = Duration.ofMillis(20);

  private final BackupDirectory directory;
  private final SourceCluster source;

  public SingleBackup(
      BackupDirectory directory, CairnClient client, CutCoordinator cutCoordinator) {
    this.directory = directory;
    this.source = new SourceCluster(client, cutCoordinator, directory);
  }

  /**
   * Makes the backup, and then deletes old runs.
   *
   * @param keep null to delete nothing
   * @param onStored is called before the deletion, whose failure is only a warning
   * @throws CutDroppedException with the last obstacle, if cuts have failed for longer than {@code
   *     patience}
   */
  public void run(Duration patience, @Nullable Duration keep, Consumer<Result> onStored)
      throws IOException, InterruptedException, CutDroppedException {
    source.describe();
    for (int ended = 0; ; ) {
      RunWriter run = directory.beginRun();
      try (Recorder recorder = new Recorder(directory, source, null, run, RunWriter.NO_CURSOR)) {
        onStored.accept(recordOneCut(recorder, patience));
        break;
      } catch (RunEndedException lost) {
        directory.discard(run);
        if (++ended == RUNS) {
          throw new BackupException(String.valueOf(lost.getMessage()), lost);
        }
        directory.listener().say("The backup begins again. " + lost.getMessage());
      } catch (IOException | CutDroppedException | RuntimeException failed) {
        directory.discard(run);
        if (!directory.makeRoom(failed, keep, source::runsBeingRestored)) {
          throw failed;
        }
      }
    }
    directory.deleteOldRuns(keep, source::runsBeingRestored);
  }

  private Result recordOneCut(Recorder recorder, Duration patience)
      throws IOException, InterruptedException, CutDroppedException, RunEndedException {
    try (Meter meter = directory.listener().begin(Stage.BACKUP, estimatedKeys(source.client()))) {
      long beganNanos = directory.clock().nanos();
      long hinderedSinceNanos = beganNanos;
      StoredCut cut = null;
      while (cut == null) {
        String obstacle = recorder.obstacleOrNull();
        if (obstacle == null) {
          hinderedSinceNanos = directory.clock().nanos();
        } else if (directory.clock().nanos() - hinderedSinceNanos > patience.toNanos()) {
          throw new CutDroppedException(obstacle, false);
        }
        cut = recorder.step(WAIT);
        meter.update(recorder.changes());
      }
      RunWriter run = recorder.run();
      Duration took = Duration.ofNanos(directory.clock().nanos() - beganNanos);
      return new Result(cut.timeMillis(), run.name(), recorder.changes(), run.storedBytes(), took);
    }
  }

  /**
   * Estimates the number of keys. The node may have only some of the shards, so the rest is
   * extrapolated.
   */
  private static long estimatedKeys(CairnClient client) {
    List<ShardStatus> shards = client.status().getShardsList();
    double keys = shards.stream().mapToLong(ShardStatus::getEstimatedKeys).average().orElse(0);
    return Math.round(keys * client.describe().getShardsCount());
  }
}
