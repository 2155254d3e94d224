package io.cairn.compare.interfaces;

import io.cairn.compare.servers.Installation;
import io.cairn.timing.ProcessorTime;
import io.cairn.timing.Turn;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Runs and times the command-line tools of the stores. */
final class Commands {
  private static final long NANOS_IN_A_TICK = 10_000_000;

  /** Runs commands to their end, and returns how many operations they have done. */
  interface Job {
    long run() throws IOException, InterruptedException;
  }

  private Commands() {}

  /** Times a job. Its commands count as the client, with their compilers. */
  static Turn time(List<ProcessHandle> nodes, Job job) throws IOException, InterruptedException {
    ProcessorTime ofNodes = new ProcessorTime(nodes);
    long childrenNanos = endedChildrenNanos();
    long beganNanos = System.nanoTime();
    long operations = job.run();
    long nanos = System.nanoTime() - beganNanos;
    ProcessorTime.Used client = new ProcessorTime.Used(endedChildrenNanos() - childrenNanos, 0);
    return new Turn(operations, 0, nanos, ofNodes.usedSince(), client);
  }

  /** Returns the sum of cutime and cstime; see proc_pid_stat(5). */
  private static long endedChildrenNanos() throws IOException {
    String stat = Files.readString(Path.of("/proc/self/stat"));
    String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
    return (Long.parseLong(fields[13]) + Long.parseLong(fields[14])) * NANOS_IN_A_TICK;
  }

  /**
   * Runs a script of the shell that must succeed, and print this text. The script gets the
   * arguments as $1 and so on.
   */
  static void expect(String text, String script, Object... arguments)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of("sh", "-ec", script, "sh"));
    List.of(arguments).forEach(argument -> command.add(argument.toString()));
    String output = Installation.run(command.toArray(String[]::new));
    if (!output.contains(text)) {
      throw new IOException("%s printed \"%s\" instead of \"%s\"".formatted(script, output, text));
    }
  }
}
