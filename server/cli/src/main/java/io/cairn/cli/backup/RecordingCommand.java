package io.cairn.cli.backup;

import io.cairn.backup.BackupDirectory;
import io.cairn.backup.CutCoordinator;
import io.cairn.cli.shell.BulkCommand;
import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.DurationConverter;
import io.cairn.cli.shell.ExitCode;
import io.cairn.client.CairnClient;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The base of {@code create} and {@code follow}: a command that adds runs to a target. */
abstract class RecordingCommand extends BulkCommand {

  @Mixin TargetArgument directory;

  @Option(
      names = "--keep",
      order = 10,
      paramLabel = "DURATION",
      converter = DurationConverter.TimeToLive.class,
      description =
          "Retention period: delete runs whose last restore point is older, except for"
              + " --keep-runs. Default: delete nothing.")
  @Nullable Duration keep;

  @Option(
      names = "--keep-runs",
      order = 11,
      paramLabel = "N",
      description = "Number of intact runs that --keep retains regardless of age. Default: 2.")
  int keepRuns = BackupDirectory.DEFAULT_LEAST_RUNS;

  @Override
  protected final void checkArguments() {
    if (keepRuns < 1) {
      throw CliException.usage("--keep-runs must be at least 1.");
    }
  }

  @Override
  protected final int run(CairnClient client) throws IOException, InterruptedException {
    try (BackupDirectory backups = directory.open(shell());
        CutCoordinator cutCoordinator = new CutCoordinator(this::channelTo)) {
      backups.keepAtLeast(keepRuns);
      record(backups, client, cutCoordinator);
      return ExitCode.OK;
    }
  }

  abstract void record(BackupDirectory backups, CairnClient client, CutCoordinator cutCoordinator)
      throws IOException, InterruptedException;
}
