package io.cairn.cli.shell;

import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * The base of {@code cairn} itself and of all its subcommands. {@link #call} returns the exit code.
 */
@Command(
    sortOptions = false,
    abbreviateSynopsis = true,
    synopsisHeading = "Usage: ",
    descriptionHeading = "%n",
    parameterListHeading = "%n",
    optionListHeading = "%nOptions:%n",
    commandListHeading = "%nCommands:%n",
    footerHeading = "%nExamples:%n")
public abstract class CommandWithHelp implements Callable<Integer> {

  @Spec protected CommandSpec spec;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      order = 100,
      description = "Show this help.")
  boolean help;

  /** Returns the command's streams and environment, which are kept by the root command. */
  protected Shell shell() {
    return ((CommandWithHelp) spec.root().userObject()).shell();
  }

  /** Shows the usage. Only a command that is a group of subcommands keeps this method. */
  @Override
  public Integer call() throws Exception {
    spec.commandLine().usage(shell().err());
    return ExitCode.USAGE;
  }
}
