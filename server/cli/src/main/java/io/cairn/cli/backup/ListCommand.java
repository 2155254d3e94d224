package io.cairn.cli.backup;

import io.cairn.backup.BackupDirectory;
import io.cairn.backup.Times;
import io.cairn.backup.files.Run;
import io.cairn.backup.files.Run.CutFile;
import io.cairn.cli.shell.BaseCommand;
import io.cairn.cli.shell.DurationConverter;
import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.Table;
import io.cairn.cli.shell.Units;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code cairn backup list}. */
@Command(
    name = "list",
    description = {
      "Show the runs of a directory, and the times that can be restored. Needs no node.",
      "The exit code is 3 if there is no cut, a file is missing or bad, or the newest cut is too old."
    },
    footer = {
      "  cairn backup list /backups",
      "  cairn backup list /backups --all               every time that can be restored",
      "  cairn backup list /backups --max-age 2h        for monitoring",
      "  cairn backup list /backups --verify"
    })
final class ListCommand extends BaseCommand {

  @Mixin TargetArgument directory;

  @Option(names = "--all", order = 1, description = "Print the time and the run of each cut.")
  boolean all;

  @Option(names = "--verify", order = 2, description = "Read every file, and check it.")
  boolean verify;

  @Option(
      names = "--max-age",
      order = 3,
      paramLabel = "DURATION",
      converter = DurationConverter.TimeToLive.class,
      description = "The newest cut must not be older: 90s, 2h, 7d.")
  @Nullable Duration maxAge;

  @Override
  public Integer call() throws IOException {
    try (BackupDirectory backups = directory.open(shell())) {
      List<Run> runs = backups.runs();
      List<CutFile> cuts = Run.cutsOf(runs);
      if (all) {
        cuts.forEach(
            cut -> shell().out().println(Times.text(cut.timeMillis()) + "\t" + cut.run().name()));
      } else {
        printRuns(runs);
      }
      shell().out().flush();
      List<String> problems = new ArrayList<>(backups.problems(runs, verify));
      if (maxAge != null) {
        backups
            .ageAbove(maxAge, runs)
            .ifPresent(age -> problems.add("The newest cut is " + Units.duration(age) + " old"));
      }
      problems.forEach(problem -> shell().err().println("cairn: " + problem + "."));
      if (verify && problems.isEmpty()) {
        shell().err().println("All files are intact.");
      }
      return problems.isEmpty() ? ExitCode.OK : ExitCode.UNHEALTHY;
    }
  }

  private void printRuns(List<Run> runs) {
    Table table = new Table("run", "size", "cuts", "first cut", "last cut");
    for (Run run : runs) {
      CutFile last = run.lastCutOrNull();
      table.row(
          run.name(),
          Units.bytes(run.bytes()),
          Units.count(run.cuts().size()),
          last == null ? "-" : Times.text(run.cuts().get(0).timeMillis()),
          last == null ? "-" : Times.text(last.timeMillis()));
    }
    table.print(shell().out());
  }
}
