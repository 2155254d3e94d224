package io.cairn.reliability;

import io.cairn.node.config.CairnVersion;
import io.cairn.rig.LocalNode;
import io.cairn.rig.LocalNodes;
import io.cairn.rig.NotInTimeException;
import io.cairn.rig.Program;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.StatusRequest;
import io.cairn.v1.StatusResponse;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A node of the {@link FaultyCluster}, with its environment and its disk. Its log is checked
 * between two processes.
 */
final class ClusterMember implements AutoCloseable {
  private static final String STARTED = "=== started at ";
  private static final int REFUSAL_LIMIT_SECONDS = 90;
  private static final String LEVELS = "JAVA_TOOL_OPTIONS";
  private static final String LEVELS_FLAG = "-Dcairn.levels=";

  private final LocalNode node;
  private final Path data;
  private final Path log;
  private final Map<String, String> environment;
  private final List<String> complaints = new ArrayList<>();
  private final Set<Alarm> caused = EnumSet.noneOf(Alarm.class); // guarded by this
  private @Nullable FaultyDisk disk; // guarded by this

  /**
   * @param environment the node's configuration
   */
  ClusterMember(int nodeId, Path cairn, Path data, Path log, Map<String, String> environment) {

    this.data = data;
    this.log = log;

    this.environment = new HashMap<>(environment);
    this.environment.put(LEVELS, LEVELS_FLAG + "1-" + CairnVersion.release().newestLevel());
    String address = LocalNodes.freeAddress();
    this.environment.put("CAIRN_ADVERTISE", address);
    node =
        new LocalNode(
            Program.cairn(cairn).with(this.environment),
            LocalNodes.single(nodeId, data, address),
            log);
  }

  /** Puts the data on a {@link FaultyDisk}, from the next process on. */
  synchronized void useFaultyDisk() throws IOException, InterruptedException {
    disk = FaultyDisk.create(log.resolveSibling("faulty-disk-" + nodeId()), data);
    environment.putAll(disk.environment());
  }

  synchronized FaultyDisk disk() {
    return Objects.requireNonNull(disk, "it has no faulty disk");
  }

  int nodeId() {
    return node.id();
  }

  /** The node itself. Start it only through this class. */
  LocalNode node() {
    return node;
  }

  void killMinusNine() {
    node.kill();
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
    if (node.isStarted()) {
      throw new IllegalStateException("node " + nodeId() + " runs");
    }
    Files.writeString(
        log,
        STARTED + System.nanoTime() + "\n",
        java.nio.file.StandardOpenOption.CREATE,
        java.nio.file.StandardOpenOption.APPEND);
    node.launch();
  }

  /** Checks the log of the node, if it is not running. */
  synchronized void checkLog() throws IOException {
    if (!node.isStarted() && Files.isDirectory(data.resolve("shards"))) {
      for (String complaint : AppliedOnce.check(data)) {
        complaints.add("node " + nodeId() + ": " + complaint);
      }
    }
  }

  /** Notes that a fault of the run makes this alarm true for this node. */
  synchronized void cause(Alarm alarm) {
    caused.add(alarm);
  }

  /** Complains of each alarm in the node's status that the run has not caused. */
  synchronized void checkAlarms() {
    if (!node.isRunning()) {
      return;
    }
    try {
      StatusResponse status =
          ClusterGrpc.newBlockingStub(node.channel())
              .withDeadlineAfter(1, TimeUnit.SECONDS)
              .status(StatusRequest.getDefaultInstance());
      for (String alarm : Alarm.falseOnes(status, caused)) {
        complaints.add("node " + nodeId() + " raises a false alarm: " + alarm);
      }
    } catch (StatusRuntimeException silent) {
      // It is still starting, and is asked again before the next fault.
    }
  }

  /** Returns the problems found in the logs and the status since the last call. */
  synchronized List<String> takeComplaints() {
    List<String> taken = List.copyOf(complaints);
    complaints.clear();
    return taken;
  }

  /**
   * Waits until the process has ended by itself, and checks that it reported the reason.
   *
   * @param reason a part of the expected message
   */
  void awaitRefusal(String reason) throws IOException, InterruptedException {
    if (!node.awaitEnd(REFUSAL_LIMIT_SECONDS)) {
      throw new NotInTimeException(
          "node " + nodeId() + " runs on a directory that it must refuse: " + reason);
    }
    String all = Files.readString(log);
    if (!all.substring(all.lastIndexOf(STARTED)).contains(reason)) {
      throw new NotInTimeException(
          "node " + nodeId() + " ended, but did not say: " + reason + "; see " + log);
    }
    killMinusNine();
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

  @Override
  public void close() {
    node.close();
  }
}
