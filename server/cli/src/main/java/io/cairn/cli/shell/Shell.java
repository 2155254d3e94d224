package io.cairn.cli.shell;

import io.cairn.api.Printable;
import io.cairn.rig.WindowsProcesses;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The streams and the environment of a command. Data goes to {@link #out}, messages for people go
 * to {@link #err}.
 *
 * @param out buffered; flushed after the command at the latest
 * @param terminals the numbers of the standard streams that are terminals, for example "012"; set
 *     by the launcher
 */
public record Shell(
    InputStream in,
    DataOut out,
    PrintStream err,
    String terminals,
    Map<String, String> environment) {

  private static final int BUFFER_BYTES = 64 * 1024;
  private static final int LONGEST_ANSWER_BYTES = 100;

  private static final byte[] ERASE_LINE = "\r\033[K".getBytes(StandardCharsets.US_ASCII);

  /** Messages repeat what users and nodes have sent, so their control characters are escaped. */
  public Shell {
    err =
        new PrintStream(err, true, StandardCharsets.UTF_8) {
          @Override // println, printf and append call it
          public void print(@Nullable String text) {
            super.print(Printable.lines(String.valueOf(text)));
          }
        };
  }

  public static Shell ofProcess() {
    return new Shell(
        // Buffered, because readNBytes of a FileInputStream seeks, which a pipe cannot.
        new BufferedInputStream(new FileInputStream(FileDescriptor.in)),
        new DataOut(
            new BufferedOutputStream(new FileOutputStream(FileDescriptor.out), BUFFER_BYTES)),
        new PrintStream(new FileOutputStream(FileDescriptor.err), true, StandardCharsets.UTF_8),
        WindowsProcesses.isWindows()
            ? WindowsConsole.terminals()
            : System.getProperty("cairn.terminals", ""),
        System.getenv());
  }

  /** Replaces the last line of stderr, which must be a terminal. */
  public void redraw(String line) {
    err.writeBytes(ERASE_LINE);
    err.print(line);
    err.flush();
  }

  /** Erases the line of {@link #redraw}, if stderr is a terminal. */
  public void eraseLine() {
    if (errorsAreTerminal()) {
      redraw("");
    }
  }

  /** Prints a warning, and returns true if the user then types yes. */
  public boolean confirms(String warning) throws IOException {
    err.print(warning + " Type yes to continue: ");
    err.flush();
    StringBuilder line = new StringBuilder();
    for (int b = in.read();
        b >= 0 && b != '\n' && line.length() < LONGEST_ANSWER_BYTES;
        b = in.read()) {
      line.append((char) b);
    }
    return line.toString().trim().equals("yes");
  }

  public boolean inputIsTerminal() {
    return terminals.contains("0");
  }

  public boolean outputIsTerminal() {
    return terminals.contains("1");
  }

  public boolean errorsAreTerminal() {
    return terminals.contains("2");
  }

  /** True if stdout is a terminal with colours and the user did not refuse them (no-color.org). */
  public boolean wantsColor() {
    return outputIsTerminal()
        && environment.getOrDefault("NO_COLOR", "").isEmpty()
        && !environment.getOrDefault("TERM", "").equals("dumb");
  }

  public boolean wantsStackTraces() {
    return !environment.getOrDefault("CAIRN_DEBUG", "").isEmpty();
  }
}
