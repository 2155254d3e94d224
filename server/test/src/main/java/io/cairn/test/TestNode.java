package io.cairn.test;

import io.cairn.rig.LocalNode;
import java.util.List;
import java.util.Map;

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
  static final List<String> JVM =
      List.of(
          "-Xmx256m",
          "-XX:TieredStopAtLevel=1",
          "-XX:+UseSerialGC",
          "-XX:-UsePerfData",
          "-XX:+DisplayVMOutputToStderr",
          "--enable-native-access=ALL-UNNAMED",
          "--sun-misc-unsafe-memory-access=allow",
          "-Dcairn.disk.gib=8", // a large disk that is nearly full still has room for shards
          "-Dslf4j.provider=" + NodeLog.class.getName(),
          "-Dslf4j.internal.verbosity=ERROR",
          "-Dio.grpc.netty.shaded.io.netty.transport.noNative=true",
          "-Dio.grpc.netty.shaded.io.netty.handler.ssl.noOpenSsl=true",
          "-Dio.grpc.netty.shaded.io.netty.jfr.enabled=false");

  private final LocalNode node;

  TestNode(LocalNode node) {
    this.node = node;
  }

  /** Its number in the cluster, from 1. */
  public int id() {
    return node.id();
  }

  /** The address for clients. */
  public String address() {
    return node.address();
  }

  /** The process id, for operating system tools. */
  public long pid() {
    return node.handle().pid();
  }

  /** True if its process runs and is not paused. */
  public boolean isRunning() {
    return node.isRunning();
  }

  /** Starts the node, or resumes it if it is paused. Returns when it accepts calls. */
  public void start() {
    node.start();
  }

  /** Kills the process, as SIGKILL does. Returns when it is gone. */
  public void kill() {
    node.kill();
  }

  /** Stops the node gracefully: it hands over the leadership first. Returns when it has ended. */
  public void stop() {
    if (!isRunning()) {
      throw new IllegalStateException("Cairn node " + id() + " does not run.");
    }
    node.stop();
  }

  /** Pauses the process, as SIGSTOP does. It hangs, and its connections stay open. */
  public void pause() {
    node.pause();
  }

  /** Resumes a paused process. */
  public void resume() {
    node.resume();
  }

  /** Returns the log output of all processes of this node. */
  public String log() {
    return node.log();
  }
}
