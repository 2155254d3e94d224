package io.cairn.cli.backup;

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

  Target open(Shell shell) throws IOException {
    return Target.open(address, shell.environment());
  }
}
