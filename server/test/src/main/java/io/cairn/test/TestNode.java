package io.cairn.test;

import io.cairn.rig.NodeProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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
          "storage.block-cache", "16MiB");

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
  private final Map<String, String> settings;
  private final Path folder;
  private final Path log;
  private @Nullable NodeProcess process;

  /** A process that kills this node if the test's process ends while the node is paused. */
  private @Nullable Process guard;

  /**
   * @param folder for the data of all nodes
   */
  TestNode(int id, Map<String, String> settings, Path folder) {
    this.id = id;
    this.settings = settings;
    this.folder = folder;
    log = folder.resolve("node-" + id + ".log");
  }

  /** Its number in the cluster, from 1. */
  public int id() {
    return id;
  }

  /** The address for clients. */
  public String address() {
    return Objects.requireNonNull(settings.get("listen"));
  }

  /** The process id, for operating system tools. */
  public long pid() {
    return Objects.requireNonNull(process, "the node does not run").handle().pid();
  }

  Path folder() {
    return folder;
  }

  /** True if its process runs and is not paused. */
  public boolean isRunning() {
    return process != null && process.handle().isAlive() && guard == null;
  }

  /** Starts the node, or resumes it if it is paused. Returns when it accepts calls. */
  public void start() {
    launch();
    awaitServing();
  }

  /** Starts the process if there is none; {@link #awaitServing} must follow. */
  void launch() {
    resume();
    if (!isRunning()) {
      process = new NodeProcess(NodeProcess.java(JVM, folder), settings, log);
    }
  }

  /** Waits until the process has printed that it accepts calls. */
  void awaitServing() {
    try {
      Objects.requireNonNull(process).awaitAddress();
    } catch (IllegalStateException ended) {
      throw new IllegalStateException("Cairn node " + id + " did not start:\n" + log(), ended);
    }
  }

  /** Kills the process with SIGKILL. Returns when it is gone. */
  public void kill() {
    if (process != null) {
      process.close();
      process = null;
    }
    endGuard();
  }

  /** Stops the node gracefully: it hands over the leadership first. Returns when it has ended. */
  public void stop() {
    running().stop();
    kill();
  }

  /** Pauses the process with SIGSTOP. It hangs, and its connections stay open. */
  public void pause() {
    NodeProcess running = running();
    String pid = Long.toString(pid());
    try {
      guard =
          new ProcessBuilder(
                  "sh", "-c", "read -r end; kill -KILL $0; rm -rf \"$1\"", pid, folder.toString())
              .start();
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
    running.signal("STOP");
  }

  /** Resumes a paused process with SIGCONT. */
  public void resume() {
    if (guard != null) {
      Objects.requireNonNull(process).signal("CONT");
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

  private NodeProcess running() {
    NodeProcess running = process;
    if (running == null || !isRunning()) {
      throw new IllegalStateException("Cairn node " + id + " does not run.");
    }
    return running;
  }

  /** Returns the log output of all processes of this node. */
  public String log() {
    return NodeProcess.read(log);
  }
}
