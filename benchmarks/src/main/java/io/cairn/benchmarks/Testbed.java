package io.cairn.benchmarks;

import io.cairn.client.CairnClient;
import io.cairn.client.CairnClientBuilder;
import io.cairn.node.CairnNode;
import io.cairn.node.config.Address;
import io.cairn.node.config.NodeConfigLoader;
import io.cairn.rig.LocalCluster;
import io.cairn.rig.LocalNode;
import io.cairn.rig.LocalNodes;
import io.cairn.rig.Program;
import io.cairn.rig.Waits;
import io.cairn.rig.load.Operations;
import io.cairn.rig.load.Timeline;
import io.cairn.timing.Lanes;
import io.cairn.timing.Turn;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The nodes of a benchmark, in a temporary directory. They are a {@link LocalCluster} of processes,
 * or run in this process, where JMH can count what they allocate.
 */
public final class Testbed implements AutoCloseable {
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final long POLL_MILLIS = 50;
  private static final byte[] ANY_KEY = {'k'};

  private final TemporaryDirectory directory = new TemporaryDirectory();
  private final List<CairnNode> embedded = new ArrayList<>();
  private final LocalCluster processes;

  /** Creates a testbed without nodes. */
  Testbed() throws IOException {
    List<String> jvm = new ArrayList<>(JvmFlags.read());
    jvm.addAll(List.of("-Xmx1g", "-XX:+UseParallelGC"));
    String arenas = System.getenv().getOrDefault("MALLOC_ARENA_MAX", "2"); // as bin/cairn does
    Path folder = directory.resolve("");
    Program program = Program.java(jvm, folder).with(Map.of("MALLOC_ARENA_MAX", arenas));
    processes = new LocalCluster(program, folder, POLL_MILLIS);
  }

  public static Testbed start(int size, boolean inProcesses) throws IOException {
    return start(size, inProcesses, Map.of());
  }

  /**
   * Starts nodes and waits until all are in sync.
   *
   * @param more further settings of each node
   */
  static Testbed start(int size, boolean inProcesses, Map<String, String> more) throws IOException {
    Testbed bed = new Testbed();
    try {
      if (inProcesses) {
        bed.processes.start("benchmark", size, more);
      } else {
        for (Map<String, String> own :
            LocalNodes.cluster("benchmark", size, bed.directory.resolve(""), more)) {
          bed.embedded.add(CairnNode.start(NodeConfigLoader.load(own, Map.of(), null).config()));
        }
      }
      bed.leaderPort();
      return bed;
    } catch (RuntimeException failed) {
      bed.close();
      throw failed;
    }
  }

  /**
   * Returns the setting for this many shards. The function gives the first key of shard 1, 2 and so
   * on.
   */
  static Map<String, String> shards(int count, IntFunction<String> firstKey) {
    return Map.of(
        "split-keys",
        IntStream.range(1, count).mapToObj(firstKey).collect(Collectors.joining(",")));
  }

  /** The nodes that have processes of their own. */
  LocalCluster processes() {
    return processes;
  }

  /** Returns the table files of all nodes. */
  List<Path> tableFiles() {
    return tableFiles(directory.resolve("").toFile()).toList();
  }

  /** Unlike {@link Files#walk}, it is not disturbed by files that are deleted meanwhile. */
  private static Stream<Path> tableFiles(File file) {
    if (file.getName().endsWith(".sst")) {
      return Stream.of(file.toPath());
    }
    return Stream.ofNullable(file.listFiles()).flatMap(Stream::of).flatMap(Testbed::tableFiles);
  }

  List<ProcessHandle> handles() {
    return processes.nodes().stream().map(LocalNode::handle).toList();
  }

  List<Integer> clientPorts() {
    return embedded.isEmpty()
        ? processes.nodes().stream().map(node -> Address.parse(node.address()).port()).toList()
        : embedded.stream().map(node -> node.ports().client()).toList();
  }

  /** Returns a builder of clients that know all nodes. */
  CairnClientBuilder client() {
    return CairnClient.builder()
        .endpoints(
            clientPorts().stream()
                .map(port -> "127.0.0.1:" + port)
                .collect(Collectors.joining(",")));
  }

  /** Runs a closed loop for this time, and measures what it costs the nodes' processes. */
  Turn turn(int inFlight, Duration time, Operations operations)
      throws IOException, InterruptedException {
    return Turn.measure(
        handles(),
        () -> {
          Timeline result = Lanes.runFor(inFlight, time, operations);
          if (result.failed() > 0) {
            System.err.println(
                "first of " + result.failed() + " failures: " + result.firstFailureOrNull());
          }
          return result;
        });
  }

  /** Waits until all nodes are in sync. Returns the client port of the first shard's leader. */
  public int leaderPort() {
    List<Integer> ports = clientPorts();
    try (CairnClient client = client().deadline(PATIENCE).build()) {
      // First, because restarted nodes name their former leader until they have elected one.
      client.exists(ANY_KEY);
      if (!Waits.until(
          PATIENCE, POLL_MILLIS, () -> LocalCluster.isInSync(client.describe(), ports.size()))) {
        throw new IllegalStateException("the nodes are not in sync: " + client.describe());
      }
      return ports.get(client.describe().getShards(0).getLeader() - 1);
    }
  }

  /** Returns a number of Linux's {@code /proc/PID/status}, such as Threads. Sizes are in KiB. */
  static long status(ProcessHandle process, String name) {
    try (Stream<String> lines = Files.lines(Path.of("/proc/" + process.pid() + "/status"))) {
      return lines
          .filter(line -> line.startsWith(name + ":"))
          .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
          .sum();
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  @Override
  public void close() {
    // All at the same time, because a leader waits until another node takes over.
    ExecutorService threads = Executors.newCachedThreadPool();
    embedded.forEach(node -> threads.execute(node::close));
    threads.shutdown();
    try {
      threads.awaitTermination(PATIENCE.toSeconds(), TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    processes.close();
    directory.close();
  }
}
