package io.cairn.cli.log;

import io.cairn.cli.shell.BaseCommand;
import io.cairn.replication.journal.LogInspector;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code cairn log verify}. */
@Command(
    name = "verify",
    description = {
      "Read every record of a stopped node's log and check it: checksums, order, offsets.",
      "A torn tail is normal after a crash. Exit code 1 if there is corruption."
    },
    footer = {"  cairn log verify", "  cairn log verify --data-dir /var/lib/cairn/data --shard 0"})
final class LogVerifyCommand extends BaseCommand {

  @Mixin StoppedLogs logs;

  @Override
  public Integer call() throws IOException {
    LogInspector.Visitor problems =
        new LogInspector.Visitor() {
          @Override
          public void onProblem(LogInspector.Problem problem) {
            println(LogDumpCommand.line(problem));
          }
        };
    return logs.inspect(shell().out(), (shard, log) -> problems);
  }
}
