package io.cairn.cli.backup;

import io.cairn.backup.BackupDirectory;
import io.cairn.backup.CutCoordinator;
import io.cairn.backup.CutDroppedException;
import io.cairn.backup.SingleBackup;
import io.cairn.backup.Times;
import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.Units;
import io.cairn.client.CairnClient;
import java.io.IOException;
import java.time.Duration;
import picocli.CommandLine.Command;

/** {@code cairn backup create}. */
@Command(
    name = "create",
    description = {
      "Take a consistent full backup while the cluster keeps serving.",
      "Prints the time of the restore point (cut). A failed or killed backup does not"
          + " affect earlier backups."
    },
    footer = {
      "  cairn backup create /backups",
      "  cairn backup create s3://bucket/cairn --keep 14d      each night"
    })
final class CreateCommand extends RecordingCommand {

  @Override
  void record(BackupDirectory backups, CairnClient client, CutCoordinator cutCoordinator)
      throws IOException, InterruptedException {
    Duration patience = timeout == null ? defaultTimeout() : timeout;
    try {
      new SingleBackup(backups, client, cutCoordinator).run(patience, keep, this::print);
    } catch (CutDroppedException last) {
      throw CliException.failed(
          "No restore point could be created in "
              + Units.duration(patience)
              + ". "
              + last.getMessage(),
          last);
    }
  }

  private void print(SingleBackup.Result backup) {
    println(Times.text(backup.timeMillis()));
    shell().out().flush();
    say(
        "backed up: %s (%s stored) in %s, as run %s"
            .formatted(
                backup.changes() == 1
                    ? "1 key or change"
                    : Units.count(backup.changes()) + " keys and changes",
                Units.bytes(backup.storedBytes()),
                Units.duration(backup.took()),
                backup.run()));
  }
}
