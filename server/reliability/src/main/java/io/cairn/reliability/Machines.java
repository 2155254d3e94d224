package io.cairn.reliability;

import io.cairn.client.CairnClient;
import io.cairn.rig.LocalCluster;
import io.cairn.rig.LocalNode;
import io.cairn.rig.LocalNodes;
import io.cairn.rig.Program;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Machines for the nodes of one cluster, all on this computer. Each has its own network namespace
 * and address, its own disk, and optionally a CPU limit. Needs Linux and root.
 */
final class Machines implements AutoCloseable {
  private static final int FOUNDERS = 3;
  private static final int CLIENT_PORT = 7400;
  private static final int PEER_PORT = 7401;
  private static final int METADATA_PORT = 7402;
  private static final int POLL_MILLIS = 200;

  /** The cgroup's CPU period. It is short, so that a throttled node never pauses for long. */
  private static final int PERIOD_MICROS = 10_000;

  private static final Path CGROUPS = Path.of("/sys/fs/cgroup");
  private static final boolean IS_UNIFIED = Files.exists(CGROUPS.resolve("cgroup.controllers"));

  /** Small log segments and a short retention, because the disks are small. */
  private static final Map<String, String> SETTINGS =
      Map.of(
          "CAIRN_HEAP", "384m",
          "CAIRN_LOG_SEGMENT_SIZE", "8MiB",
          "CAIRN_LOG_MAX_RECORD", "2MiB",
          "CAIRN_LIMITS_MAX_UNAPPLIED", "8MiB",
          "CAIRN_LOG_RETENTION", "32MiB",
          "CAIRN_RETRY_WINDOW_BYTES", "2MiB",
          "CAIRN_STORAGE_FLUSH_AFTER", "16MiB",
          "CAIRN_STORAGE_WRITE_BUFFER", "8MiB",
          "CAIRN_STORAGE_BLOCK_CACHE", "32MiB");

  private final Experiment experiment;
  private final LocalCluster cluster;
  private final Map<String, String> environment = new HashMap<>(SETTINGS);
  private final List<Machine> machines = new ArrayList<>();

  /** A name that is unique to this process and short enough for a network interface. */
  private final String name = "cairn" + Long.toString(ProcessHandle.current().pid(), 36);

  /** The prefix of all IP addresses. RFC 2544 reserves this range for benchmarks. */
  private final String network = "198.18." + ProcessHandle.current().pid() % 256 + ".";

  /** The commands that remove what was set up, in reverse order. */
  private final Deque<String[]> undo = new ArrayDeque<>();

  /**
   * @param splitKeys where the new cluster divides its keys; empty for a single shard
   */
  Machines(Experiment experiment, String splitKeys) throws IOException {
    this.experiment = experiment;
    cluster =
        new LocalCluster(Program.cairn(experiment.cairn()), experiment.directory(), POLL_MILLIS);
    environment.put("CAIRN_SPLIT_KEYS", splitKeys);
    environment.put("CAIRN_INSECURE", "true");
    environment.put("CAIRN_CDS", "use"); // making the archive would keep one machine busy
    // All nodes share a few processors, so they pause for longer than machines of their own would.
    environment.put("CAIRN_CLUSTER_FAILURE_TIMEOUT", "4s");
    environment.put("CAIRN_REPLICATION_LAG_TIMEOUT", "4s");
    environment.put("CAIRN_JAVA_OPTS", "-XX:TieredStopAtLevel=1");
    environment.put("CAIRN_CLUSTER_NAME", name);
    environment.put(
        "CAIRN_CLUSTER_MEMBERS",
        IntStream.rangeClosed(1, FOUNDERS)
            .mapToObj(id -> id + "=" + network + id + ":" + PEER_PORT + "/" + METADATA_PORT)
            .collect(Collectors.joining(",")));
    make("ip link add " + name + " type bridge", "ip link del " + name);
    Shell.run(("ip addr add " + network + "254/24 dev " + name).split(" "));
    Shell.run("ip", "link", "set", name, "up");
  }

  private void make(String command, String undoing) throws IOException {
    Shell.run(command.split(" "));
    undo.push(undoing.split(" "));
  }

  /**
   * Starts the next machine, and Cairn on it. The first three are the cluster's founders.
   *
   * @param diskSize in the format of {@code truncate -s}, for example "2G"
   */
  Machine start(String diskSize) throws IOException {
    Machine machine = new Machine(machines.size() + 1, diskSize);
    machines.add(machine);
    return machine;
  }

  List<Machine> all() {
    return machines;
  }

  LocalCluster cluster() {
    return cluster;
  }

  CairnClient client(Duration deadline) {
    return CairnClient.builder().endpoints(cluster.endpoints()).deadline(deadline).build();
  }

  /** Returns how full the disks are. */
  String disks() {
    return machines.stream()
        .map(machine -> machine.usedPercent() + " %")
        .collect(Collectors.joining(", ", "disks: ", ""));
  }

  @Override
  public void close() throws IOException {
    cluster.close();
    IOException first = null;
    for (String[] command : undo) {
      try {
        Shell.run(command);
      } catch (IOException failed) {
        first = first == null ? failed : first;
      }
    }
    if (first != null) {
      throw first;
    }
  }

  /** One of the machines. */
  final class Machine {
    private final int nodeId;
    private final String ownName;
    private final Path disk;

    private Machine(int nodeId, String diskSize) throws IOException {
      this.nodeId = nodeId;
      ownName = name + "-" + nodeId;
      String address = network + nodeId;
      make("ip netns add " + ownName, "ip netns del " + ownName);
      for (String command :
          List.of(
              "ip link add %1$s type veth peer name eth0 netns %1$s",
              "ip link set %1$s master %2$s up",
              "ip -n %1$s addr add %3$s/24 dev eth0",
              "ip -n %1$s link set eth0 up",
              "ip -n %1$s link set lo up")) {
        Shell.run(String.format(Locale.ROOT, command, ownName, name, address).split(" "));
      }
      Path image = experiment.directory().resolve("disk-" + nodeId + ".img");
      disk = Files.createDirectories(experiment.directory().resolve("disk-" + nodeId));
      Shell.run("truncate", "-s", diskSize, image.toString());
      Shell.run("mkfs.ext4", "-q", "-F", "-m", "0", image.toString());
      make("mount -o loop " + image + " " + disk, "umount " + disk);
      Map<String, String> settings = new HashMap<>(environment);
      if (nodeId > FOUNDERS) {
        settings.put("CAIRN_PEER_LISTEN", address + ":" + PEER_PORT);
      }
      // Java looks for its limits only once, so it must start inside its cgroups. The network's
      // namespace is entered with nsenter, because `ip netns exec` would hide them.
      StringBuilder enter = new StringBuilder();
      for (Path group : groups()) {
        make("mkdir " + group, "rmdir " + group);
        enter.append("echo $$ >").append(group).append("/cgroup.procs && ");
      }
      enter.append("exec nsenter --net=/run/netns/").append(ownName).append(" \"$0\" \"$@\"");
      Program inside =
          () ->
              new ProcessBuilder(
                  "sh", "-c", enter.toString(), experiment.cairn().toString(), "start");
      LocalNode node =
          new LocalNode(
              inside.with(settings),
              LocalNodes.single(nodeId, disk.resolve("data"), address + ":" + CLIENT_PORT),
              experiment.directory().resolve("node-" + nodeId + ".log"));
      cluster.add(node);
      node.launch();
    }

    int nodeId() {
      return nodeId;
    }

    long usedPercent() {
      try {
        long total = Files.getFileStore(disk).getTotalSpace();
        return 100 - 100 * Files.getFileStore(disk).getUsableSpace() / total;
      } catch (IOException gone) {
        throw new UncheckedIOException(gone);
      }
    }

    /** Pulls out the network cable. */
    void unplug() throws IOException {
      Shell.run("ip", "link", "set", ownName, "down");
    }

    void plugIn() throws IOException {
      Shell.run("ip", "link", "set", ownName, "up");
    }

    /** Limits this machine to a part of one processor. */
    void limitProcessor(int percent) throws IOException {
      Path group = groups().get(0);
      int quota = PERIOD_MICROS * percent / 100;
      if (IS_UNIFIED) {
        Files.writeString(group.resolve("cpu.max"), quota + " " + PERIOD_MICROS);
      } else {
        Files.writeString(group.resolve("cpu.cfs_period_us"), Integer.toString(PERIOD_MICROS));
        Files.writeString(group.resolve("cpu.cfs_quota_us"), Integer.toString(quota));
      }
    }

    /** The cgroups that limit and count its processor time. They are one on most systems. */
    private List<Path> groups() throws IOException {
      Set<Path> groups = new LinkedHashSet<>();
      for (String controller : IS_UNIFIED ? List.of("") : List.of("cpu", "cpuacct")) {
        groups.add(CGROUPS.resolve(controller).toRealPath().resolve(ownName));
      }
      return List.copyOf(groups);
    }
  }
}
