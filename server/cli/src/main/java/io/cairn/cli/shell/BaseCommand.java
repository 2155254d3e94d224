package io.cairn.cli.shell;

import picocli.CommandLine.Option;

/** The base of all subcommands. */
public abstract class BaseCommand extends CommandWithHelp {

  @Option(
      names = "--verbose",
      order = 99,
      description = "When something fails, show the stack trace too (as CAIRN_DEBUG=1).")
  public boolean verbose;

  /** Prints a line of data to stdout. */
  protected final void println(String line) {
    shell().out().println(line);
  }

  /** Prints a message to stderr. */
  protected final void say(String message) {
    shell().err().println(message);
  }
}
