package io.cairn.cli.released;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonElement;
import com.google.gson.JsonStreamParser;
import io.cairn.node.CairnNode;
import io.cairn.node.config.NodeConfigLoader;
import io.cairn.replication.core.AtOnce;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The metrics and JSON fields that programs read, taken from three nodes in this process. */
final class Outputs implements AutoCloseable {
  static final int PORTS = 6;

  /** They run in this order. */
  private static final List<String> COMMANDS =
      List.of(
          "put a 1",
          "put b 2 --ttl 1h",
          "get a -o json",
          "get b -o json",
          "scan -o json",
          "keys -o json",
          "watch --snapshot --limit 1 -o json",
          "status -o json",
          "cluster status --json",
          "config show -o json");

  private static final Pattern SAMPLE = Pattern.compile("(?m)^(cairn_\\w+)(\\{.*})? ");
  private static final Pattern LABEL = Pattern.compile("(\\w+)=\"([^\"]*)\"");

  /** The values of these labels are chosen at run time. */
  private static final Set<String> OPEN_LABELS =
      Set.of("shard", "follower", "le", "quantile", "version");

  private final List<CairnNode> nodes = new ArrayList<>();
  private final Function<List<String>, String> cairn;

  /**
   * @param cairn runs a command, and returns what it has printed
   */
  Outputs(Path directory, List<Integer> ports, Function<List<String>, String> cairn) {
    this.cairn = cairn;
    List<String> members = new ArrayList<>();
    for (int i = 0; i < PORTS; i += 2) {
      members.add((i / 2 + 1) + "=127.0.0.1:" + ports.get(i) + "/" + ports.get(i + 1));
    }
    for (int id = 1; id <= members.size(); id++) {
      Map<String, String> flags =
          Map.of(
              "data-dir", directory.resolve("node-" + id).toString(),
              "node-id", Integer.toString(id),
              "listen", "127.0.0.1:0",
              "metrics-listen", "127.0.0.1:0",
              "cluster.name", "released",
              "cluster.members", String.join(",", members),
              "log.segment-size", "8MiB",
              "log.max-record", "2MiB",
              "limits.max-unapplied", "2MiB",
              "log.disk-reserve", "16MiB");
      nodes.add(CairnNode.start(NodeConfigLoader.load(flags, Map.of(), null).config()));
    }
  }

  /** Returns the promises that the nodes keep now. Some need a cluster that is complete. */
  Set<String> read() throws IOException {
    Set<String> promises = new TreeSet<>();
    for (String command : COMMANDS) {
      String printed = run(command);
      if (printed.startsWith("{")) {
        new JsonStreamParser(printed)
            .forEachRemaining(json -> addFields("cairn " + command + ": ", json, promises));
      }
    }
    // Only a leader has followers, and the node that is asked leads by chance.
    promises.removeIf(
        promise -> promise.startsWith("cairn status -o json: .shards[].followers[]."));
    run("cluster set")
        .lines()
        .skip(1)
        .forEach(row -> promises.add("cairn cluster set: " + row.strip().split(" ", 2)[0]));
    for (CairnNode node : nodes) {
      URI metrics = URI.create("http://127.0.0.1:" + node.ports().metrics() + "/metrics");
      try (InputStream in = metrics.toURL().openStream()) {
        addMetrics(new String(in.readAllBytes(), UTF_8), promises);
      }
    }
    return promises;
  }

  /** Returns what a command prints; nothing if it fails. */
  String run(String command) {
    List<String> words = new ArrayList<>(List.of(command.split(" ", -1)));
    if (!command.startsWith("config")) {
      words.add("--endpoints=127.0.0.1:" + nodes.getFirst().ports().client());
    }
    return cairn.apply(words);
  }

  private static void addFields(String path, JsonElement json, Set<String> promises) {
    if (json.isJsonObject()) {
      json.getAsJsonObject()
          .asMap()
          .forEach((name, value) -> addFields(path + "." + name, value, promises));
    } else if (json.isJsonArray()) {
      promises.add(path + "[]");
      json.getAsJsonArray().forEach(element -> addFields(path + "[]", element, promises));
    } else {
      promises.add(path);
    }
  }

  private static void addMetrics(String scraped, Set<String> promises) {
    for (Matcher sample = SAMPLE.matcher(scraped); sample.find(); ) {
      String owner = sample.group(1) + ": ";
      promises.add(owner + "is a metric");
      for (Matcher label = LABEL.matcher(sample.group()); label.find(); ) {
        promises.add(
            owner + (OPEN_LABELS.contains(label.group(1)) ? label.group(1) : label.group()));
      }
    }
  }

  @Override
  public void close() {
    AtOnce.forEach(nodes, CairnNode::close);
  }
}
