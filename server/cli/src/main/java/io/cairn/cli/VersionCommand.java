package io.cairn.cli;

import io.cairn.cli.shell.BaseCommand;
import io.cairn.cli.shell.ExitCode;
import io.cairn.node.config.CairnVersion;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;

/** {@code cairn version}. */
@Command(
    name = "version",
    description = "Show Cairn's version and commit, and the Java that runs it.",
    footer = "  cairn version")
final class VersionCommand extends BaseCommand {

  /** The lines that {@code cairn version} and {@code cairn --version} print. */
  static final class Lines implements IVersionProvider {
    @Override
    public String[] getVersion() {
      return new String[] {
        "cairn " + CairnVersion.version(),
        "java  %s (%s), %s %s"
            .formatted(
                System.getProperty("java.version"),
                System.getProperty("java.vendor"),
                System.getProperty("os.name"),
                System.getProperty("os.arch"))
      };
    }
  }

  @Override
  public Integer call() {
    List.of(new Lines().getVersion()).forEach(shell().out()::println);
    return ExitCode.OK;
  }
}
