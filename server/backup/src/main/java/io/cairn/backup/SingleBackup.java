package io.cairn.backup;

import io.cairn.backup.BackupListener.Meter;
import io.cairn.backup.BackupListener.Stage;
import io.cairn.backup.files.RunWriter;
import io.cairn.backup.files.StoredCut;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.v1.ShardStatus;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Makes one run with one cut, while the cluster serves: {@code cairn backup create}. */
public final class SingleBackup {

  /** A cut that is stored, and the size of its run. */
  public record Result(
      long timeMillis, String run, long changes, long storedBytes, Duration took) {}

  private static final int RUNS = 3;
  private static final Duration WAIT = Duration.ofMillis(20);

  private final BackupDirectory directory;
  private final Recorder.Source source;

  public SingleBackup(BackupDirectory directory, CairnClient client, Cutter cutter) {
    this.directory = directory;
    this.source = new Recorder.Source(client, cutter, directory.clock(), null);
  }

  /**
   * Makes the backup, and then deletes old runs.
   *
   * @param keep null to delete nothing
   * @param onStored is called before the deletion, which may still fail
   * @throws CutDroppedException with the last obstacle, if cuts have failed for longer than {@code
   *     patience}
   */
  public void run(Duration patience, @Nullable Duration keep, Consumer<Result> onStored)
      throws IOException, InterruptedException, CutDroppedException {
    directory.refuseOtherCluster(source.client().describe());
    for (int attempt = 1; ; attempt++) {
      RunWriter run = directory.beginRun();
      try (Recorder recorder = new Recorder(source, run, RunWriter.NO_CURSOR)) {
        onStored.accept(recordOneCut(recorder, patience));
        break;
      } catch (IOException | CutDroppedException | RuntimeException failed) {
        directory.discard(run);
        if (attempt == RUNS || !(failed instanceof CairnException lost && Recorder.endsRun(lost))) {
          throw failed;
        }
        directory.listener().say("The backup begins again. " + failed.getMessage());
      }
    }
    directory.deleteOldRuns(keep);
  }

  private Result recordOneCut(Recorder recorder, Duration patience)
      throws IOException, InterruptedException, CutDroppedException {
    try (Meter meter = directory.listener().begin(Stage.BACKUP, estimatedKeys(source.client()))) {
      long beganNanos = System.nanoTime();
      long hinderedSinceNanos = beganNanos;
      StoredCut cut = null;
      while (cut == null) {
        String obstacle = recorder.obstacleOrNull();
        if (obstacle == null) {
          hinderedSinceNanos = System.nanoTime();
        } else if (System.nanoTime() - hinderedSinceNanos > patience.toNanos()) {
          throw new CutDroppedException(obstacle, false);
        }
        cut = recorder.step(WAIT);
        meter.update(recorder.changes());
      }
      RunWriter run = recorder.run();
      Duration took = Duration.ofNanos(System.nanoTime() - beganNanos);
      return new Result(cut.timeMillis(), run.name(), recorder.changes(), run.storedBytes(), took);
    }
  }

  /** One node may have only some of the shards; they stand for the others. */
  private static long estimatedKeys(CairnClient client) {
    List<ShardStatus> shards = client.status().getShardsList();
    double keys = shards.stream().mapToLong(ShardStatus::getEstimatedKeys).average().orElse(0);
    return Math.round(keys * client.describe().getShardsCount());
  }
}
