package io.cairn.compare.process;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A child process of the harness. */
public final class Child {
  private static final int TAIL_LINES = 20;

  private final String name;
  private final ProcessBuilder builder;
  private final Path log;
  private Process process;

  Child(String name, ProcessBuilder builder, Path log) throws IOException {
    this.name = name;
    this.builder = builder;
    this.log = log;
    this.process = builder.start();
  }

  public long pid() {
    return process.pid();
  }

  public ProcessHandle handle() {
    return process.toHandle();
  }

  Process process() {
    return process;
  }

  /** Starts the process again after it has ended. */
  public void restart() throws IOException {
    process = builder.start();
  }

  /** Kills the process and its descendants, like {@code kill -9}. Returns when it has ended. */
  public void kill() {
    process.descendants().forEach(ProcessHandle::destroyForcibly);
    process.destroyForcibly();
    process.onExit().join();
  }

  /**
   * Returns an exception whose message includes the last lines of the process's log.
   *
   * @param happened what went wrong
   */
  public IOException failure(String happened) {
    String tail;
    try {
      List<String> lines = Files.readAllLines(log, StandardCharsets.ISO_8859_1);
      tail = String.join("\n", lines.subList(Math.max(0, lines.size() - TAIL_LINES), lines.size()));
    } catch (IOException unreadable) {
      tail = "(" + unreadable + ")";
    }
    return new IOException(name + " " + happened + "; its log ends with:\n" + tail);
  }

  /**
   * Checks that the process is running.
   *
   * @throws IOException if it has ended by itself
   */
  public void requireAlive() throws IOException {
    if (!process.isAlive()) {
      throw failure("ended with " + process.exitValue());
    }
  }
}
