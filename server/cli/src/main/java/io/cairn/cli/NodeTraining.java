package io.cairn.cli;

import io.cairn.cli.demo.DemoNodes;
import io.cairn.cli.node.NodeLogging;
import io.cairn.client.CairnClient;
import io.cairn.node.CairnNode;
import io.cairn.node.config.NodeConfigLoader;
import io.cairn.rig.LocalNodes;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The training run of the nodes' AOT cache. The cache keeps the classes that this run loads, and
 * the profiles from which the JIT compiler optimises their methods. A node must compile a method
 * again when it takes a path that the profile lacks, so the run has each common kind of traffic.
 */
final class NodeTraining {
  private static final String CONCURRENT_LOAD =
      "bench --mix put=50,get=50 --key-count 50000 --warm-up 0s";

  /** Enough calls for the code that runs once in each to be profiled. */
  private static final int SINGLE_CALLS = 8_000;

  private NodeTraining() {}

  /**
   * Runs a standalone node and then a cluster.
   *
   * @param args a folder for the nodes' data
   */
  public static void main(String[] args) throws IOException {
    TrainingShell.haltOnFailure();
    Path folder = Path.of(args[0]);
    NodeLogging.on();
    new TrainingShell("").run("start --help");
    try (CairnNode node = start(folder.resolve("data"), Map.of("metrics-listen", "127.0.0.1:0"))) {
      TrainingShell shell = shellOf(node);
      shell.runShortCommands();
      callOneByOne(shell.endpoints(), true);
      callOneByOne(shell.endpoints(), false);
      shell.runBulkCommands(folder);
      shell.run(CONCURRENT_LOAD + " --in-flight 64 --duration 5s");
    }
    start(folder.resolve("data"), Map.of()).close(); // recovers
    runCluster(folder);
    System.exit(0);
  }

  /**
   * Waits for each answer before the next call, as most programs do.
   *
   * @param pipelining false for a gRPC call of its own for each request
   */
  private static void callOneByOne(String endpoints, boolean pipelining) {
    try (CairnClient client =
        CairnClient.builder().endpoints(endpoints).pipelining(pipelining).build()) {
      for (int i = 0; i < SINGLE_CALLS; i++) {
        byte[] key = ("single/" + i / 20).getBytes(StandardCharsets.UTF_8);
        if (i % 10 == 1) {
          client.put(key, new byte[100]);
        } else {
          client.get(key);
        }
      }
    }
  }

  /** Runs a cluster of two nodes. Only the first is a member of the metadata quorum. */
  private static void runCluster(Path folder) throws IOException {
    List<Integer> ports = LocalNodes.freePorts(2);
    String members = "1=127.0.0.1:" + ports.get(0) + "/" + ports.get(1);
    try (CairnNode first = startMember(folder, 1, members, "");
        CairnNode second = startMember(folder, 2, members, "127.0.0.1:0")) {
      TrainingShell shell = shellOf(first);
      shell.run("put key value");
      shell.run("cluster add 2");
      shell.run("put key value");
      shell.run("cluster status");
      shell.run(CONCURRENT_LOAD + " --in-flight 256 --duration 8s");
      shell.run("cluster transfer --to 2");
      shellOf(second).run("get key");
    }
  }

  private static TrainingShell shellOf(CairnNode node) {
    return new TrainingShell("127.0.0.1:" + node.ports().client());
  }

  private static CairnNode startMember(Path folder, int nodeId, String members, String peerListen) {
    return start(
        folder.resolve("node-" + nodeId),
        Map.of(
            "node-id",
            Integer.toString(nodeId),
            "cluster.name",
            "training",
            "cluster.members",
            members,
            "peer-listen",
            peerListen));
  }

  private static CairnNode start(Path dataDirectory, Map<String, String> settings) {
    Map<String, String> flags = new HashMap<>(DemoNodes.SMALL);
    flags.putAll(settings);
    flags.put("data-dir", dataDirectory.toString());
    flags.put("log.retention", "64MiB"); // a fast machine would write gigabytes
    flags.put("listen", "127.0.0.1:0");
    flags.putIfAbsent("metrics-listen", "off");
    return CairnNode.start(NodeConfigLoader.load(flags, Map.of(), null).config());
  }
}
