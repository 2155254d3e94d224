package io.cairn.rig;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A node in a process of its own. Any thread may end it; one at a time may read what it prints. */
public final class NodeProcess implements AutoCloseable {
  private static final Pattern CLIENT_ADDRESS = Pattern.compile("clients (\\S+:\\d+)");
  private static final int STOP_SECONDS = 120;

  private final Process process;
  private final Path log;
  private final List<String> printed = new ArrayList<>();

  /**
   * Starts the process and returns at once.
   *
   * @param command {@code cairn start} or {@link #java}, with its environment
   * @param settings names and values as in the configuration file
   * @param log the file to which the node's log is appended
   */
  public NodeProcess(ProcessBuilder command, Map<String, String> settings, Path log) {
    this.log = log;
    List<String> words = new ArrayList<>(command.command());
    settings.forEach((name, value) -> words.add("--" + name + "=" + value));
    process =
        start(command.command(words).redirectError(ProcessBuilder.Redirect.appendTo(log.toFile())));
  }

  /**
   * Returns the command for a node with this process's classes. That node ends with this process.
   *
   * @param folder for temporary files. The node deletes it if it outlives this process.
   */
  public static ProcessBuilder java(List<String> jvmOptions, Path folder) {
    String classPath =
        Stream.of("java.class.path", "jdk.module.path")
            .map(name -> System.getProperty(name, ""))
            .filter(path -> !path.isEmpty())
            .collect(Collectors.joining(File.pathSeparator));
    List<String> words = new ArrayList<>();
    words.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    words.addAll(jvmOptions);
    words.addAll(List.of("-Djava.io.tmpdir=" + folder, "-cp", classPath));
    words.addAll(List.of(NodeMain.class.getName(), folder.toString()));
    return new ProcessBuilder(words);
  }

  /**
   * Waits until the node accepts calls, and returns its address for clients.
   *
   * @throws IllegalStateException with the node's log, if the node ends first
   */
  public String awaitAddress() {
    for (int index = 0; ; index++) {
      Matcher address = CLIENT_ADDRESS.matcher(awaitLine(index));
      if (address.find()) {
        return address.group(1);
      }
    }
  }

  /** Returns a line of the node's standard output, counted from 0. */
  public String awaitLine(int index) {
    try {
      while (printed.size() <= index) {
        String line = process.inputReader().readLine();
        if (line == null) {
          throw new IOException("its output has ended");
        }
        printed.add(line);
      }
      return printed.get(index);
    } catch (IOException ended) {
      throw new IllegalStateException("The node did not start:\n" + read(log).strip(), ended);
    }
  }

  /** Returns the text of a node's log; empty before its first start. */
  public static String read(Path log) {
    try {
      return Files.exists(log) ? Files.readString(log) : "";
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  public ProcessHandle handle() {
    return process.toHandle();
  }

  /** Sends a signal such as STOP or CONT. */
  public void signal(String name) {
    Process kill = start(new ProcessBuilder("kill", "-s", name, Long.toString(process.pid())));
    if (kill.onExit().join().exitValue() != 0) {
      throw new IllegalStateException("kill -s " + name + " ended with " + kill.exitValue());
    }
  }

  /** Returns false if the process still runs after that time. */
  public boolean awaitEnd(int seconds) {
    return process
        .onExit()
        .thenApply(ended -> true)
        .completeOnTimeout(false, seconds, TimeUnit.SECONDS)
        .join();
  }

  /** Stops the node with SIGTERM, and returns its exit code. */
  public int stop() {
    // Process.destroy would also close the node's input, which tells NodeMain that its parent died.
    handle().destroy();
    if (!awaitEnd(STOP_SECONDS)) {
      throw new IllegalStateException("The node did not stop within " + STOP_SECONDS + " s.");
    }
    return process.exitValue();
  }

  /** Kills the process with SIGKILL. Returns when it is gone. */
  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }

  private static Process start(ProcessBuilder command) {
    try {
      return command.start();
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }
}
