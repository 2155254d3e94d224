package io.cairn.reliability;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Set;

/** Runs commands of the system. */
public final class Shell {
  private Shell() {}

  /**
   * @return what the command printed
   * @throws IOException when its exit code is not 0
   */
  public static String run(String... command) throws IOException {
    return run(Set.of(0), command);
  }

  /** Like {@link #run(String...)}, for a command that may end with any of these exit codes. */
  public static String run(Set<Integer> exitCodes, String... command) throws IOException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    process.getOutputStream().close();
    String output =
        new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
    int exitCode = process.onExit().join().exitValue();
    if (!exitCodes.contains(exitCode)) {
      throw new IOException(String.join(" ", command) + " ended with " + exitCode + ": " + output);
    }
    return output;
  }
}
