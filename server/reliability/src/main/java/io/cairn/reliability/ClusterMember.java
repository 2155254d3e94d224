package io.cairn.reliability;

import io.cairn.node.config.CairnVersion;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.DescribeRequest;
import io.cairn.v1.DescribeResponse;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One node of a cluster. Each restart is a new process with the same data and the same addresses.
 */
final class ClusterMember implements AutoCloseable {
  private static final String STARTED = "=== started at ";
  private static final int REFUSAL_LIMIT_SECONDS = 90;
  private static final String LEVELS = "JAVA_TOOL_OPTIONS";
  private static final String LEVELS_FLAG = "-Dcairn.levels=";

  private final int nodeId;
  private final Path cairn;
  private final Path data;
  private final Path log;
  private final int clientPort;
  private final Map<String, String> environment;
  private final List<String> complaints = new ArrayList<>();
  private @Nullable RunningNode node; // guarded by this
  private @Nullable FaultyDisk disk; // guarded by this

  /**
   * @param environment the node's configuration
   */
  ClusterMember(
      int nodeId,
      Path cairn,
      Path data,
      Path log,
      int clientPort,
      Map<String, String> environment) {
    this.nodeId = nodeId;
    this.cairn = cairn;
    this.data = data;
    this.log = log;
    this.clientPort = clientPort;
    this.environment = new HashMap<>(environment);
    this.environment.put(LEVELS, LEVELS_FLAG + "1-" + CairnVersion.release().newestLevel());
  }

  /** Puts the data on a {@link FaultyDisk}, from the next process on. */
  synchronized void useFaultyDisk() throws IOException, InterruptedException {
    disk = FaultyDisk.create(log.resolveSibling("faulty-disk-" + nodeId), data);
    environment.putAll(disk.environment());
  }

  synchronized FaultyDisk disk() {
    return Objects.requireNonNull(disk, "it has no faulty disk");
  }

  int nodeId() {
    return nodeId;
  }

  /** Changes a setting, from the next process on. */
  synchronized void configure(String name, String value) {
    environment.put(name, value);
  }

  synchronized String configured(String name) {
    return Objects.requireNonNull(environment.get(name), name);
  }

  /**
   * Makes later processes act as another version of Cairn, one that knows these feature levels.
   *
   * @param levels the oldest and the newest, for example "1-2"
   */
  void runAtLevels(String levels) {
    configure(LEVELS, LEVELS_FLAG + levels);
  }

  String levels() {
    return configured(LEVELS).substring(LEVELS_FLAG.length());
  }

  /** Returns the folder that contains the data directory. */
  Path parent() {
    return data.resolveSibling("");
  }

  String clientAddress() {
    return "127.0.0.1:" + clientPort;
  }

  Path data() {
    return data;
  }

  /**
   * Returns the file with the output of all of this node's processes. It is beside the experiment's
   * other files.
   */
  Path log() {
    return log;
  }

  /** Checks the log of the last process and starts the next one. */
  synchronized void start() throws IOException {
    checkLog();
    startAsItIs();
  }

  /** Starts the next process without checking the log, for a data directory that cannot be read. */
  synchronized void startAsItIs() throws IOException {
    if (node != null) {
      throw new IllegalStateException("node " + nodeId + " runs");
    }
    Files.writeString(
        log,
        STARTED + System.nanoTime() + "\n",
        java.nio.file.StandardOpenOption.CREATE,
        java.nio.file.StandardOpenOption.APPEND);
    node = RunningNode.start(cairn, data, log, environment, clientPort);
  }

  /** Checks the log of the node, if it is not running. */
  synchronized void checkLog() throws IOException {
    if (node == null && Files.isDirectory(data.resolve("shards"))) {
      for (String complaint : AppliedOnce.check(data)) {
        complaints.add("node " + nodeId + ": " + complaint);
      }
    }
  }

  /** Returns the problems found in the logs since the last call. */
  synchronized List<String> takeComplaints() {
    List<String> taken = List.copyOf(complaints);
    complaints.clear();
    return taken;
  }

  synchronized boolean isRunning() {
    return node != null;
  }

  /** True if the process has ended without being asked to. */
  synchronized boolean hasEndedByItself() {
    return node != null && !node.process().handle().isAlive();
  }

  private synchronized RunningNode running() {
    RunningNode running = node;
    if (running == null) {
      throw new IllegalStateException("node " + nodeId + " does not run");
    }
    return running;
  }

  ManagedChannel channel() {
    return running().channel();
  }

  void killMinusNine() {
    running().close();
    forget();
  }

  /** Stops the node with SIGTERM. */
  void stop() {
    running().process().stop();
    killMinusNine();
  }

  /**
   * Waits until the process has ended by itself, and checks that it reported the reason.
   *
   * @param reason a part of the expected message
   */
  void awaitRefusal(String reason) throws IOException, InterruptedException {
    if (!running().process().awaitEnd(REFUSAL_LIMIT_SECONDS)) {
      throw new FaultyCluster.NotInTimeException(
          "node " + nodeId + " runs on a directory that it must refuse: " + reason);
    }
    String all = Files.readString(log);
    if (!all.substring(all.lastIndexOf(STARTED)).contains(reason)) {
      throw new FaultyCluster.NotInTimeException(
          "node " + nodeId + " ended, but did not say: " + reason + "; see " + log);
    }
    killMinusNine();
  }

  private synchronized void forget() {
    node = null;
  }

  /** Makes the process hang with SIGSTOP. Its connections stay open. */
  void pause() {
    running().process().signal("STOP");
  }

  void resume() {
    running().process().signal("CONT");
  }

  /** Deletes all data of a stopped node, but not the directory itself. */
  void wipe() throws IOException {
    if (!Files.isDirectory(data)) {
      return;
    }
    try (Stream<Path> files = Files.walk(data)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        if (!file.equals(data) && !file.endsWith("lost+found")) {
          Files.delete(file);
        }
      }
    }
  }

  /** Replaces the data of a stopped node by a copy. */
  void replaceData(Path copy) throws IOException {
    checkLog();
    wipe();
    Shell.run("cp", "-a", copy + "/.", data.toString());
  }

  /** Returns the metadata that this node knows; null if it does not answer. */
  @Nullable DescribeResponse describeOrNull() {
    RunningNode running;
    synchronized (this) {
      running = node;
    }
    if (running == null) {
      return null;
    }
    try {
      return ClusterGrpc.newBlockingStub(running.channel())
          .withDeadlineAfter(1, TimeUnit.SECONDS)
          .describe(DescribeRequest.getDefaultInstance());
    } catch (StatusRuntimeException noAnswer) {
      running.channel().resetConnectBackoff();
      return null;
    }
  }

  @Override
  public synchronized void close() {
    if (node != null) {
      node.close();
      node = null;
    }
  }
}
