package io.cairn.cli.backup;

import io.cairn.cli.backup.Run.CutFile;
import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.ClientCommand;
import io.cairn.cli.shell.DurationConverter;
import io.cairn.cli.shell.ExitCode;
import io.cairn.client.CairnClient;
import io.cairn.v1.DescribeResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The base of {@code create} and {@code follow}: a command that adds runs to a target. */
abstract class RecordingCommand extends ClientCommand {

  @Mixin TargetArgument directory;

  @Option(
      names = "--keep",
      order = 10,
      paramLabel = "DURATION",
      converter = DurationConverter.TimeToLive.class,
      description =
          "Delete the runs whose last cut is older, but never the newest backup. Default: delete"
              + " nothing.")
  @Nullable Duration keep;

  @Override
  protected final Duration defaultTimeout() {
    return Duration.ofSeconds(60);
  }

  @Override
  protected final boolean sendsMuch() {
    return true;
  }

  @Override
  protected final int run(CairnClient client) throws IOException, InterruptedException {
    try (Target target = directory.open(shell());
        Cutter cutter = new Cutter(this::channelTo)) {
      refuseOtherCluster(target, client.describe());
      record(client, cutter, target);
      return ExitCode.OK;
    }
  }

  abstract void record(CairnClient client, Cutter cutter, Target target)
      throws IOException, InterruptedException;

  /**
   * After a disaster, a job that still runs would make the new, empty cluster the newest backup,
   * and later delete the good ones.
   */
  private void refuseOtherCluster(Target target, DescribeResponse cluster) throws IOException {
    List<CutFile> cuts = Run.cutsOf(Run.list(target));
    for (int i = cuts.size() - 1; i >= 0; i--) {
      try {
        if (new RunReader(target, cuts.get(i).run()).cut(cuts.get(i)).isOf(cluster)) {
          return;
        }
        throw CliException.failed(
            target.place("")
                + " has the backups of another cluster: give this cluster a directory of its own.");
      } catch (BadFileException bad) {
        shell().err().println("Warning: " + bad.getMessage() + ".");
      }
    }
  }

  /** Applies {@code --keep}. Only a run that began before that of the newest cut may go. */
  final void deleteOldRuns(Target target) throws IOException {
    if (keep == null) {
      return;
    }
    List<Run> runs = Run.list(target);
    List<CutFile> cuts = Run.cutsOf(runs);
    int newest = cuts.isEmpty() ? 0 : runs.indexOf(cuts.get(cuts.size() - 1).run());
    for (Run run : runs.subList(0, newest)) {
      CutFile last = run.lastCutOrNull();
      long lastMillis = last == null ? Run.startMillis(run.name()) : last.timeMillis();
      if (System.currentTimeMillis() - lastMillis > keep.toMillis()) {
        run.delete(target);
        shell().err().println("Deleted the run " + run.name() + ".");
      }
    }
  }
}
