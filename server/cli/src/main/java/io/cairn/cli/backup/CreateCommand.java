package io.cairn.cli.backup;

import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.Progress;
import io.cairn.cli.shell.Units;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.v1.ShardStatus;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Command;

/** {@code cairn backup create}. */
@Command(
    name = "create",
    description = {
      "Copy all keys as they are at one moment, while the cluster serves.",
      "Prints the time of that moment. A failure or a kill leaves the earlier backups as they are."
    },
    footer = {
      "  cairn backup create /backups",
      "  cairn backup create s3://bucket/cairn --keep 14d      each night"
    })
final class CreateCommand extends RecordingCommand {

  private static final int RUNS = 3;
  private static final Duration WAIT = Duration.ofMillis(20);

  @Override
  void record(CairnClient client, Cutter cutter, Target target)
      throws IOException, InterruptedException {
    Recorder.Source source = new Recorder.Source(client, cutter, null);
    for (int attempt = 1; ; attempt++) {
      RunWriter run = RunWriter.begin(target, System.currentTimeMillis());
      try (Recorder recorder = new Recorder(source, run, RunWriter.NO_CURSOR)) {
        recordOneCut(recorder, estimatedKeys(client));
        break;
      } catch (IOException | CairnException | CliException failed) {
        run.discard();
        if (attempt == RUNS || !(failed instanceof CairnException lost && Recorder.endsRun(lost))) {
          throw failed;
        }
        shell().err().println("The backup begins again. " + failed.getMessage());
      }
    }
    deleteOldRuns(target);
  }

  /** One node may have only some of the shards; they stand for the others. */
  private static long estimatedKeys(CairnClient client) {
    List<ShardStatus> shards = client.status().getShardsList();
    double keys = shards.stream().mapToLong(ShardStatus::getEstimatedKeys).average().orElse(0);
    return Math.round(keys * client.describe().getShardsCount());
  }

  private void recordOneCut(Recorder recorder, long keys) throws IOException, InterruptedException {
    Duration patience = timeout == null ? defaultTimeout() : timeout;
    try (Progress progress = new Progress(shell(), "backup")) {
      StoredCut cut = null;
      long hinderedSinceNanos = 0;
      while (cut == null) {
        String obstacle = recorder.obstacleOrNull();
        if (obstacle == null) {
          hinderedSinceNanos = progress.nanos();
        } else if (progress.nanos() - hinderedSinceNanos > patience.toNanos()) {
          throw CliException.failed(
              "No cut succeeded in " + Units.duration(patience) + ". " + obstacle);
        }
        cut = recorder.step(WAIT);
        progress.update(recorder.changes(), recorder.changes(), keys);
      }
      progress.erase();
      shell().out().println(Times.text(cut.timeMillis()));
      shell().out().flush();
      shell()
          .err()
          .printf(
              "backed up: %s keys and changes (%s stored) in %s, as run %s%n",
              Units.count(recorder.changes()),
              Units.bytes(recorder.run().storedBytes()),
              Units.duration(Duration.ofNanos(progress.nanos())),
              recorder.run().name());
    }
  }
}
