package io.cairn.cli.shell;

/** The exit codes of all commands. Scripts rely on them. */
public final class ExitCode {

  /** Done. */
  public static final int OK = 0;

  /** Failed; a sentence on stderr says why. Also the "no" of {@code get} and {@code exists}. */
  public static final int FAILED = 1;

  /** The command line is wrong; nothing was done. */
  public static final int USAGE = 2;

  /** The node does not answer, or it reports a problem. */
  public static final int UNHEALTHY = 3;

  /** The sum of an increment would be outside its bounds; nothing was written. */
  public static final int OUT_OF_BOUNDS = 4;

  private ExitCode() {}
}
