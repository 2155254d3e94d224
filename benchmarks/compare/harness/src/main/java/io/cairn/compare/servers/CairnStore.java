package io.cairn.compare.servers;

import io.cairn.compare.client.Operation;
import io.cairn.compare.process.Hosts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Cairn's distribution with its defaults: one shard, and each write is fsynced before its answer.
 *
 * @param divided true for a second shard, which holds the second key of each transfer
 * @param readLeaseMillis time in which a leader answers STRONG reads without asking the followers;
 *     0, the default, disables this
 * @param splitKeys where the first shards begin, but for the first one
 * @param settings further settings of each node, as NAME=VALUE. A name in capitals is an
 *     environment variable, such as CAIRN_JAVA_OPTS.
 */
public record CairnStore(
    Installation installation,
    boolean divided,
    int readLeaseMillis,
    List<String> splitKeys,
    List<String> settings)
    implements Store {

  public CairnStore(
      Installation installation, boolean divided, int readLeaseMillis, List<String> splitKeys) {
    this(installation, divided, readLeaseMillis, splitKeys, List.of());
  }

  @Override
  public String name() {
    if (!splitKeys.isEmpty()) {
      return "cairn-" + (splitKeys.size() + 1) + "-shards";
    }
    return divided ? "cairn-two-shards" : readLeaseMillis == 0 ? "cairn" : "cairn-lease";
  }

  @Override
  public String module() {
    return "cairn";
  }

  @Override
  public String version() throws IOException {
    if (divided || !splitKeys.isEmpty()) {
      return "in " + (divided ? "two" : splitKeys.size() + 1) + " shards where it says so";
    }
    return readLeaseMillis == 0
        ? Installation.firstLine(launcher(), "version")
        : "with a read lease of " + readLeaseMillis + " ms where it says so";
  }

  private String launcher() {
    return installation.cairn().resolve("bin/cairn").toString();
  }

  @Override
  public List<Server> start(Hosts hosts, Path directory, int nodes) throws IOException {
    List<Integer> ports = Ports.of(directory, 4 * nodes);
    List<String> members = new ArrayList<>();
    for (int i = 0; i < nodes; i++) {
      String peer = Ports.endpoint(ports.get(3 * i + 1));
      members.add((i + 1) + "=" + peer + "/" + ports.get(3 * i + 2));
    }
    List<Server> servers = new ArrayList<>();
    for (int i = 0; i < nodes; i++) {
      String endpoint = Ports.endpoint(ports.get(3 * i));
      String metrics = Ports.endpoint(ports.get(3 * nodes + i));
      Path config = directory.resolve("node-" + (i + 1) + ".yaml");
      List<String> lines = new ArrayList<>();
      lines.add("data-dir: " + directory.resolve("node-" + (i + 1)));
      lines.add("node-id: " + (i + 1));
      lines.add("listen: " + endpoint);
      lines.add("metrics-listen: " + metrics);
      List<String> command = new ArrayList<>(List.of("env"));
      for (String setting : settings) {
        if (setting.matches("[A-Z_]+=.*")) {
          command.add(setting);
        } else {
          lines.add(setting.replaceFirst("=", ": "));
        }
      }
      command.addAll(List.of(launcher(), "start", "--config", config.toString()));
      if (!splitKeys.isEmpty()) {
        lines.add("split-keys: \"" + String.join(",", splitKeys) + "\"");
      }
      if (nodes > 1) {
        lines.add("cluster.name: compare");
        lines.add("cluster.members: " + String.join(",", members));
      }
      Files.write(config, lines);
      servers.add(
          new Server(
              hosts.start("cairn " + (i + 1), command, directory.resolve("node-" + (i + 1))),
              endpoint,
              metrics));
    }
    return servers;
  }

  @Override
  public void prepare(List<Server> servers) throws IOException, InterruptedException {
    if (readLeaseMillis > 0) {
      runCluster(servers, "set", "read-lease", readLeaseMillis + "ms");
    }
    if (divided) {
      runCluster(servers, "split", String.valueOf(Operation.COUNTERPARTS));
    }
  }

  private void runCluster(List<Server> servers, String... words)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of(launcher(), "cluster"));
    command.addAll(List.of(words));
    command.add("--endpoints");
    command.add(servers.stream().map(Server::endpoint).collect(Collectors.joining(",")));
    Installation.run(command.toArray(new String[0]));
  }

  @Override
  public String clientClass() {
    return "io.cairn.compare.cairn.CairnTarget";
  }
}
