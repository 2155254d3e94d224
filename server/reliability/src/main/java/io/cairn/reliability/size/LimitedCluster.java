package io.cairn.reliability.size;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.client.CairnClient;
import io.cairn.reliability.Cgroup;
import io.cairn.rig.LocalCluster;
import io.cairn.rig.LocalNode;
import io.cairn.rig.LocalNodes;
import io.cairn.rig.Program;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.net.URLConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Nodes with default settings, each in a memory limit of its own. Needs cgroups and root. */
final class LimitedCluster implements AutoCloseable {
  static final int MEMORY_MIB = 512;
  static final Duration PATIENCE = Duration.ofMinutes(20);

  private final Path cairn;
  private final LocalCluster cluster;
  private final List<Cgroup> groups = new ArrayList<>();
  private final List<String> metricsAddresses = new ArrayList<>();

  LimitedCluster(Path cairn, Path folder) throws IOException {
    this.cairn = cairn;
    cluster = new LocalCluster(Program.cairn(cairn), Files.createDirectories(folder), 200);
  }

  void start(int nodes, String splitKeys) throws IOException {
    Path folder = cluster.folder();
    for (Map<String, String> settings : LocalNodes.cluster("sized", nodes, folder, Map.of())) {
      Cgroup group = new Cgroup("cairn-" + UUID.randomUUID());
      groups.add(group);
      group.create(MEMORY_MIB, 0);
      metricsAddresses.add(LocalNodes.freeAddress());
      settings.put("metrics-listen", metricsAddresses.get(groups.size() - 1));
      Program limited = group.running(List.of(cairn.toString(), "start"));
      Map<String, String> environment = Map.of("CAIRN_CDS", "use", "CAIRN_SPLIT_KEYS", splitKeys);
      cluster.add(
          new LocalNode(
              limited.with(environment),
              settings,
              folder.resolve("node-" + groups.size() + ".log")));
    }
    cluster.startAll();
    awaitInSync();
  }

  List<LocalNode> nodes() {
    return cluster.nodes();
  }

  CairnClient client() {
    return CairnClient.connect(cluster.endpoints());
  }

  void awaitInSync() {
    cluster.awaitView(
        "all nodes in sync",
        PATIENCE,
        view -> {
          requireAlive();
          return LocalCluster.isInSync(view, nodes().size());
        });
  }

  void requireAlive() {
    for (LocalNode node : nodes()) {
      if (node.hasEndedByItself()) {
        throw new IllegalStateException("node " + node.id() + " has ended by itself: see its log");
      }
    }
  }

  /** Returns when the others go on without it. */
  void kill(int id) {
    cluster.node(id).kill();
    cluster.awaitView(
        "the failover", PATIENCE, view -> LocalCluster.isInSync(view, nodes().size() - 1));
  }

  void wipe(int id) {
    LocalNodes.delete(data(id));
  }

  void rejoin(int id) {
    cluster.node(id).start();
    awaitInSync();
  }

  Path data(int id) {
    return cluster.folder().resolve("node-" + id);
  }

  /** Returns a {@code cairn} command for this cluster. */
  String[] command(Object... words) {
    return Stream.of(
            Stream.of(cairn), Stream.of(words), Stream.of("--endpoints=" + cluster.endpoints()))
        .flatMap(part -> part.map(String::valueOf))
        .toArray(String[]::new);
  }

  /** Returns the values of each metric, over all of its labels. */
  Map<String, DoubleSummaryStatistics> metrics(int id) throws IOException {
    URLConnection page =
        URI.create("http://" + metricsAddresses.get(id - 1) + "/metrics")
            .toURL()
            .openConnection(Proxy.NO_PROXY);
    page.setReadTimeout(30_000);
    try (InputStream text = page.getInputStream()) {
      return new String(text.readAllBytes(), UTF_8)
          .lines()
          .filter(line -> line.startsWith("cairn_") && !line.endsWith("Inf"))
          .collect(
              Collectors.groupingBy(
                  line -> line.split("[{ ]", 2)[0],
                  Collectors.summarizingDouble(
                      line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))));
    }
  }

  /** Returns the memory that the system cannot take back; 0 if the process has ended. */
  static long memoryMib(ProcessHandle process) {
    try {
      return Files.readAllLines(Path.of("/proc/" + process.pid() + "/status")).stream()
          .filter(line -> line.startsWith("RssAnon"))
          .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) >> 10)
          .sum();
    } catch (IOException ended) {
      return 0;
    }
  }

  @Override
  public void close() throws IOException {
    cluster.close();
    for (Cgroup group : groups) {
      group.delete();
    }
  }
}
