package io.cairn.cli;

import io.cairn.backup.BackupException;
import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.ClientCommand;
import io.cairn.cli.shell.ExitCode;
import io.cairn.client.CairnException;
import io.cairn.node.data.NodeStartException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;

/**
 * The message and the exit code for an exception.
 *
 * @param sentence the message, without a stack trace
 * @param unexpected true if the exception is a bug in Cairn
 */
record FailureReport(int exitCode, String sentence, boolean unexpected) {

  static FailureReport of(Exception e) {
    if (e instanceof CliException cli) {
      return new FailureReport(cli.exitCode(), cli.sentence(), false);
    }
    if (e instanceof CairnException cairn) {
      return new FailureReport(ExitCode.FAILED, ClientCommand.explain(cairn), false);
    }
    if (e instanceof NodeStartException || e instanceof BackupException) {
      return new FailureReport(ExitCode.FAILED, String.valueOf(e.getMessage()), false);
    }
    if (e instanceof IOException io) {
      return new FailureReport(ExitCode.FAILED, describe(io), false);
    }
    return new FailureReport(ExitCode.FAILED, "unexpected " + e, true);
  }

  /** Returns a full sentence, because file system exceptions often contain only the file's name. */
  static String describe(IOException e) {
    String message = String.valueOf(e.getMessage());
    if (e instanceof NoSuchFileException) {
      return message + " does not exist.";
    }
    if (e instanceof AccessDeniedException) {
      return message + " cannot be accessed: permission denied.";
    }
    if (e instanceof FileAlreadyExistsException) {
      return message + " is in the way.";
    }
    return message + ".";
  }
}
