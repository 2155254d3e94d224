package io.cairn.benchmarks;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Reads from Linux's {@code /proc} what the processes of nodes use. */
final class NodeUsage {
  private static final long NANOS_PER_TICK = 10_000_000;

  private NodeUsage() {}

  /** Returns a number of {@code /proc/PID/status}, such as Threads. Sizes are in KiB. */
  static long status(ProcessHandle process, String name) {
    return read(folder(process).resolve("status"))
        .lines()
        .filter(line -> line.startsWith(name + ":"))
        .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
        .sum();
  }

  /** The processor time of the nodes without that of Java's compilers, which ends with warm-up. */
  static long workNanos(List<ProcessHandle> nodes) throws IOException {
    long ticks = 0;
    for (ProcessHandle node : nodes) {
      ticks += ticks(read(folder(node).resolve("stat")));
      try (DirectoryStream<Path> threads = Files.newDirectoryStream(folder(node).resolve("task"))) {
        for (Path thread : threads) {
          ticks -= compilerTicks(thread);
        }
      }
    }
    return ticks * NANOS_PER_TICK;
  }

  private static long compilerTicks(Path thread) {
    try {
      String stat = Files.readString(thread.resolve("stat"));
      return stat.contains(" CompilerThre") ? ticks(stat) : 0;
    } catch (IOException ended) {
      return 0;
    }
  }

  /** User and system time are the 12th and 13th field after the name. */
  private static long ticks(String stat) {
    String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
    return Long.parseLong(fields[11]) + Long.parseLong(fields[12]);
  }

  private static Path folder(ProcessHandle process) {
    return Path.of("/proc", Long.toString(process.pid()));
  }

  private static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }
}
