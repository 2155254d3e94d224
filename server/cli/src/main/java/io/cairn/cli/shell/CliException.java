package io.cairn.cli.shell;

import org.jspecify.annotations.Nullable;

/** Ends a command with one sentence for its user and an exit code. */
public final class CliException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final int exitCode;

  private CliException(int exitCode, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.exitCode = exitCode;
  }

  public static CliException failed(String message) {
    return new CliException(ExitCode.FAILED, message, null);
  }

  public static CliException failed(String message, Throwable cause) {
    return new CliException(ExitCode.FAILED, message, cause);
  }

  public static CliException usage(String message) {
    return new CliException(ExitCode.USAGE, message, null);
  }

  public int exitCode() {
    return exitCode;
  }

  /** The message for the user. */
  public String sentence() {
    return String.valueOf(getMessage());
  }
}
