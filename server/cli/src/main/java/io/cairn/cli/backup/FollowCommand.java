package io.cairn.cli.backup;

import io.cairn.backup.BackupDirectory;
import io.cairn.backup.ContinuousBackup;
import io.cairn.backup.CutCoordinator;
import io.cairn.cli.shell.DurationConverter;
import io.cairn.cli.shell.Interruption;
import io.cairn.client.CairnClient;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code cairn backup follow}. */
@Command(
    name = "follow",
    description = {
      "Back up continuously, for point-in-time recovery.",
      "Takes a full backup, then records every change and creates a restore point (cut)"
          + " each minute. Waits if the cluster is down, and resumes after a restart. On"
          + " SIGTERM it creates a final restore point and exits."
    },
    footer = {
      "  cairn backup follow /backups --keep 14d",
      "  cairn backup follow s3://bucket/cairn --cut-every 10s --copy-every 7d --keep 30d"
    })
final class FollowCommand extends RecordingCommand {

  @Option(
      names = "--cut-every",
      order = 1,
      paramLabel = "DURATION",
      defaultValue = "1m",
      converter = DurationConverter.class,
      description =
          "Interval between restore points, and so the most that a restore loses. Default: 1m.")
  Duration cutEvery;

  @Option(
      names = "--copy-every",
      order = 2,
      paramLabel = "DURATION",
      defaultValue = "24h",
      converter = DurationConverter.TimeToLive.class,
      description =
          "Interval between full backups. Each starts a new run, which a restore reads from"
              + " its beginning. Default: 24h.")
  Duration copyEvery;

  @Override
  void record(BackupDirectory backups, CairnClient client, CutCoordinator cutCoordinator)
      throws IOException, InterruptedException {
    ContinuousBackup.Schedule schedule = new ContinuousBackup.Schedule(cutEvery, copyEvery, keep);
    AtomicBoolean stops = new AtomicBoolean();
    Interruption signal =
        new Interruption(() -> stops.set(true), ContinuousBackup.LAST_CUT.plusSeconds(5));
    try (ContinuousBackup backup =
        new ContinuousBackup(backups, client, cutCoordinator, schedule)) {
      while (!Thread.interrupted()) {
        if (stops.get()) {
          backup.finish();
          return;
        }
        backup.step();
      }
    } finally {
      shell().err().flush();
      signal.end();
    }
  }
}
