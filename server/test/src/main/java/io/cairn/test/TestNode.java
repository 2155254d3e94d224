package io.cairn.test;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A node that a test can kill, pause and start again. It keeps its data and its address. Not
 * thread-safe.
 */
public final class TestNode {
  /** Settings for small files, because several nodes share this disk and preallocate their logs. */
  static final Map<String, String> SMALL =
      Map.of(
          "log.segment-size", "16MiB",
          "limits.max-unapplied", "4MiB",
          "log.disk-reserve", "16MiB",
          "storage.block-cache", "16MiB",
          "metrics-listen", "off");

  /**
   * JVM options for a short-lived process: the quick compiler and the serial collector. Temporary
   * files of libraries go to the cluster's folder, which is deleted afterwards.
   */
  private static final List<String> JVM =
      List.of(
          "-Xmx256m",
          "-XX:TieredStopAtLevel=1",
          "-XX:+UseSerialGC",
          "-XX:-UsePerfData",
          "-Dslf4j.provider=" + NodeLog.class.getName(),
          "-Dslf4j.internal.verbosity=ERROR",
          "-Dio.grpc.netty.shaded.io.netty.transport.noNative=true",
          "-Dio.grpc.netty.shaded.io.netty.handler.ssl.noOpenSsl=true",
          "-Dio.grpc.netty.shaded.io.netty.jfr.enabled=false",
          "-Dproject.build.directory=/dev/null");

  private final int id;
  private final String address;
  private final Map<String, String> settings;
  private final Path folder;
  private final Path data;
  private final Path log;
  private @Nullable Process process;

  /** A process that kills this node if the test's process ends while the node is paused. */
  private @Nullable Process guard;

  /**
   * @param folder for the data of all nodes
   */
  TestNode(int id, String address, Map<String, String> settings, Path folder) {
    this.id = id;
    this.address = address;
    this.settings = settings;
    this.folder = folder;
    data = folder.resolve("node-" + id);
    log = folder.resolve("node-" + id + ".log");
  }

  /** Its number in the cluster, from 1. */
  public int id() {
    return id;
  }

  /** The address for clients. */
  public String address() {
    return address;
  }

  /** The process id, for operating system tools. */
  public long pid() {
    return Objects.requireNonNull(process, "the node does not run").pid();
  }

  Path folder() {
    return folder;
  }

  /** True if its process runs and is not paused. */
  public boolean isRunning() {
    Process running = process;
    return running != null && running.isAlive() && guard == null;
  }

  /** Starts the node, or resumes it if it is paused. Returns when it accepts calls. */
  public void start() {
    launch();
    awaitServing();
  }

  /** Starts the process if there is none; {@link #awaitServing} must follow. */
  void launch() {
    if (guard != null) {
      resume();
    }
    if (isRunning()) {
      return;
    }
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(JVM);
    command.add("-Djava.io.tmpdir=" + folder);
    command.addAll(List.of("-cp", classPath(), NodeMain.class.getName(), folder.toString()));
    command.addAll(List.of("listen=" + address, "data-dir=" + data));
    settings.forEach((name, value) -> command.add(name + "=" + value));
    try {
      process =
          new ProcessBuilder(command)
              .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()))
              .start();
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  /** The class path of this process, followed by its module path. */
  private static String classPath() {
    return Stream.of("java.class.path", "jdk.module.path")
        .map(name -> System.getProperty(name, ""))
        .filter(path -> !path.isEmpty())
        .collect(Collectors.joining(File.pathSeparator));
  }

  /** Waits until the process has printed that it accepts calls. */
  void awaitServing() {
    Process started = Objects.requireNonNull(process);
    // Not closed, because the process needs an open pipe.
    BufferedReader lines = started.inputReader();
    try {
      String line = lines.readLine();
      while (line != null && !line.equals(NodeMain.SERVES)) {
        line = lines.readLine();
      }
      if (line == null) {
        throw new IllegalStateException("Cairn node " + id + " did not start:\n" + log());
      }
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  /** Kills the process with SIGKILL. Returns when it is gone. */
  public void kill() {
    Process running = process;
    if (running != null) {
      running.destroyForcibly();
      running.onExit().join();
      process = null;
    }
    endGuard();
  }

  /** Stops the node gracefully: it hands over the leadership first. Returns when it has ended. */
  public void stop() {
    Process running = running();
    running.destroy();
    running.onExit().join();
    process = null;
  }

  /** Pauses the process with SIGSTOP. It hangs, and its connections stay open. */
  public void pause() {
    Process running = running();
    String pid = Long.toString(running.pid());
    try {
      guard =
          new ProcessBuilder(
                  "sh", "-c", "read -r end; kill -KILL $0; rm -rf \"$1\"", pid, folder.toString())
              .start();
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
    signal("-STOP", running);
  }

  /** Resumes a paused process with SIGCONT. */
  public void resume() {
    if (guard != null) {
      signal("-CONT", Objects.requireNonNull(process));
      endGuard();
    }
  }

  private void endGuard() {
    Process ended = guard;
    if (ended != null) {
      ended.destroyForcibly();
      guard = null;
    }
  }

  private Process running() {
    Process running = process;
    if (running == null || !isRunning()) {
      throw new IllegalStateException("Cairn node " + id + " does not run.");
    }
    return running;
  }

  private static void signal(String name, Process process) {
    try {
      int exitCode =
          new ProcessBuilder("kill", name, Long.toString(process.pid()))
              .start()
              .onExit()
              .join()
              .exitValue();
      if (exitCode != 0) {
        throw new IllegalStateException("kill " + name + " ended with " + exitCode);
      }
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  /** Returns the log output of all processes of this node. */
  public String log() {
    try {
      return Files.exists(log) ? Files.readString(log) : "";
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }
}
