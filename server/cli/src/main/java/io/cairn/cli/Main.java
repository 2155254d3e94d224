package io.cairn.cli;

import com.google.common.util.concurrent.Uninterruptibles;
import io.cairn.backup.BackupException;
import io.cairn.cli.node.NodeLogging;
import io.cairn.cli.shell.BaseCommand;
import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.ClientCommand;
import io.cairn.cli.shell.DataOut;
import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.Shell;
import io.cairn.cli.shell.WindowsConsole;
import io.cairn.client.CairnException;
import io.cairn.node.data.NodeStartException;
import io.cairn.rig.WindowsProcesses;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.util.logging.LogManager;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** The entry point of the {@code cairn} command. Reports every failure as a sentence. */
public final class Main {

  private static final int HELP_COLUMNS = 110;

  private Main() {}

  public static void main(String[] args) {
    boolean isNode = args.length > 0 && args[0].equals("start");
    Runnable awaitPrepared = isNode ? () -> {} : prepareCommand();
    String[] typed =
        WindowsProcesses.isWindows() ? WindowsConsole.arguments(Main.class, args) : args;
    Shell shell = Shell.ofProcess();
    CommandLine commandLine = commandLine(shell, firstWord(typed));
    awaitPrepared.run();
    System.exit(execute(shell, commandLine, typed));
  }

  /**
   * Turns logging off, and sets up the libraries of a client. Most of that happens on another
   * thread, while picocli reads the command's annotations, which takes as long.
   *
   * @return waits for that thread
   */
  static Runnable prepareCommand() {
    // Picocli would search all jars for Groovy, and load the classes of JDBC.
    System.setProperty("picocli.disable.closures", "true");
    System.setProperty("picocli.converters.excludes", "java.sql.*");
    NodeLogging.off();
    Thread thread =
        Thread.ofPlatform()
            .name("cairn-prepare")
            .daemon()
            .start(() -> {
              LogManager.getLogManager().reset(); // gRPC logs to java.util.logging
              ClientCommand.loadLibraries();
            });
    return () -> Uninterruptibles.joinUninterruptibly(thread);
  }

  /** Runs one command line in this process and returns its exit code. */
  static int run(Shell shell, String... args) {
    return execute(shell, commandLine(shell, firstWord(args)), args);
  }

  private static String firstWord(String[] args) {
    return args.length == 0 ? "" : args[0];
  }

  private static int execute(Shell shell, CommandLine commandLine, String[] args) {
    // Buffers the output of help and version. Picocli itself would print a stack trace if it could
    // not write to stdout.
    StringWriter printed = new StringWriter();
    commandLine.setOut(new PrintWriter(printed));
    try {
      int exitCode = commandLine.execute(args);
      shell.out().write(printed.toString().getBytes(StandardCharsets.UTF_8)); // with its colours
      shell.out().flush();
      return exitCode;
    } catch (DataOut.Closed e) {
      return onClosed(shell, e);
    }
  }

  private static int onClosed(Shell shell, DataOut.Closed e) {
    if (!e.readerIsGone()) {
      shell.err().println("cairn: cannot write to stdout: " + e.reason() + ".");
    }
    return ExitCode.FAILED;
  }

  /**
   * Returns the parser of a command line.
   *
   * @param first the first word of the command line; empty for all commands
   */
  static CommandLine commandLine(Shell shell, String first) {
    CommandLine commandLine = new CommandLine(new RootCommand(shell));
    RootCommand.addCommands(commandLine, first);
    commandLine.setExpandAtFiles(false); // a key or value may begin with @
    commandLine.setUsageHelpWidth(HELP_COLUMNS);
    commandLine.setColorScheme(
        CommandLine.Help.defaultColorScheme(shell.wantsColor() ? Ansi.ON : Ansi.OFF));
    commandLine.setCaseInsensitiveEnumValuesAllowed(true);
    commandLine.setErr(new PrintWriter(shell.err(), true, StandardCharsets.UTF_8));
    commandLine.setParameterExceptionHandler((e, args) -> onWrongUsage(shell, e));
    commandLine.setExecutionExceptionHandler((e, line, result) -> onFailure(shell, line, e));
    return commandLine;
  }

  private static int onWrongUsage(Shell shell, ParameterException e) {
    // An unknown option may be followed by a secret, as in --token SECRET.
    String problem =
        e instanceof UnmatchedArgumentException unmatched && unmatched.isUnknownOption()
            ? "Unknown option: '" + unmatched.getUnmatched().getFirst().split("=", 2)[0] + "'"
            : e.getMessage();
    shell.err().println("cairn: " + problem);
    CommandLine commandLine = e.getCommandLine();
    UnmatchedArgumentException.printSuggestions(e, commandLine.getErr());
    if (e instanceof MissingParameterException && !commandLine.getUnmatchedArguments().isEmpty()) {
      shell
          .err()
          .println(
              "'%s' is not an option. Put -- before a key or value that begins with a dash."
                  .formatted(commandLine.getUnmatchedArguments().get(0)));
    }
    shell.err().println("Try `" + commandLine.getCommandSpec().qualifiedName() + " --help`.");
    return ExitCode.USAGE;
  }

  private static int onFailure(Shell shell, CommandLine commandLine, Exception e) {
    // Handled here, because picocli prints a stack trace if this method throws.
    if (e instanceof DataOut.Closed closed) {
      return onClosed(shell, closed);
    }
    try {
      shell.out().flush();
    } catch (DataOut.Closed closed) {
      onClosed(shell, closed);
    }
    boolean verbose = commandLine.getCommand() instanceof BaseCommand command && command.verbose;
    boolean stackTrace = verbose || shell.wantsStackTraces();
    String sentence = sentenceOrNull(e);
    shell.err().println("cairn: " + (sentence == null ? "unexpected " + e : sentence));
    if (stackTrace) {
      e.printStackTrace(shell.err());
    } else if (sentence == null) {
      shell.err().println("This is a bug in Cairn; --verbose shows where it happened.");
    }
    return e instanceof CliException cli ? cli.exitCode() : ExitCode.FAILED;
  }

  /** Returns the message, without a stack trace; null if the exception is a bug in Cairn. */
  private static @Nullable String sentenceOrNull(Exception e) {
    if (e instanceof CliException
        || e instanceof NodeStartException
        || e instanceof BackupException) {
      return String.valueOf(e.getMessage());
    }
    if (e instanceof CairnException cairn) {
      return ClientCommand.explain(cairn);
    }
    return e instanceof IOException io ? describe(io) : null;
  }

  /** Returns a full sentence, because file system exceptions often contain only the file's name. */
  private static String describe(IOException e) {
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
