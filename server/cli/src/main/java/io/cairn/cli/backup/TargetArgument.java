package io.cairn.cli.backup;

import io.cairn.backup.BackupClock;
import io.cairn.backup.BackupDirectory;
import io.cairn.backup.files.BadAddressException;
import io.cairn.backup.files.Target;
import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.Shell;
import java.io.IOException;
import picocli.CommandLine.Parameters;

/** The argument that names where the backups are. */
final class TargetArgument {

  @Parameters(
      index = "0",
      paramLabel = "DIR",
      description =
          "The directory of the backups, or s3://BUCKET/PREFIX[?endpoint=URL&region=NAME].")
  String address;

  BackupDirectory open(Shell shell) throws IOException {
    try {
      return new BackupDirectory(
          Target.open(address, shell.environment()), BackupClock.SYSTEM, new Printer(shell));
    } catch (BadAddressException wrong) {
      throw CliException.usage(String.valueOf(wrong.getMessage()));
    }
  }
}
