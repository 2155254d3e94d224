package io.cairn.cli;

import io.cairn.cli.demo.DemoNodes;
import io.cairn.cli.node.NodeLogging;
import io.cairn.cli.shell.DataOut;
import io.cairn.cli.shell.Shell;
import io.cairn.node.CairnNode;
import io.cairn.node.config.NodeConfigLoader;
import io.cairn.rig.LocalNodes;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Runs a node, a cluster and common commands, so that the classes they need are loaded. */
final class AotTraining {
  /** Long enough for the paths of reads and of replicated writes to reach the best compiler. */
  private static final String PROFILED_LOAD =
      "bench --mix put=70,get=30 --in-flight 256 --key-count 50000 --warm-up 0s --duration 15s";

  private AotTraining() {}

  /**
   * Runs the node, the cluster and the commands once.
   *
   * @param args a folder for the nodes' data
   */
  public static void main(String[] args) throws IOException {
    Thread.currentThread()
        .setUncaughtExceptionHandler((thread, failed) -> Runtime.getRuntime().halt(1));
    Path folder = Path.of(args[0]);
    NodeLogging.on();
    Main.run(nowhere(""), "--help");
    Main.run(nowhere(""), "version");
    Main.run(nowhere(""), "start", "--help");
    try (CairnNode node = start(folder.resolve("data"), Map.of("metrics-listen", "127.0.0.1:0"))) {
      Shell shell = nowhere("127.0.0.1:" + node.ports().client());
      Main.run(shell, "put", "key", "value");
      Main.run(shell, "get", "key");
      Main.run(shell, "get", "-o", "json", "key");
      Main.run(shell, "exists", "key");
      Main.run(shell, "keys");
      Main.run(shell, "scan");
      Main.run(shell, "export", "--format", "jsonl");
      Main.run(shell, "import", "--format", "tsv", "-");
      Main.run(shell, "delete", "key");
      Main.run(shell, "get", "key");
      Main.run(shell, "status");
      Main.run(shell, "status", "-o", "json");
    }
    start(folder.resolve("data"), Map.of()).close(); // recovers
    runCluster(folder);
    System.exit(0);
  }

  /** Runs a cluster of two nodes. Only the first is a member of the metadata quorum. */
  private static void runCluster(Path folder) throws IOException {
    List<Integer> ports = LocalNodes.freePorts(2);
    String members = "1=127.0.0.1:" + ports.get(0) + "/" + ports.get(1);
    try (CairnNode first = startMember(folder, 1, members, "");
        CairnNode second = startMember(folder, 2, members, "127.0.0.1:0")) {
      Shell shell = nowhere("127.0.0.1:" + first.ports().client());
      Main.run(shell, "put", "key", "value");
      Main.run(shell, "cluster", "add", "2");
      Main.run(shell, "put", "key", "value");
      Main.run(shell, "cluster", "status");
      Main.run(shell, PROFILED_LOAD.split(" ", -1)); // the cache keeps the compilers' profiles
      Main.run(shell, "cluster", "transfer", "--to", "2");
      Main.run(nowhere("127.0.0.1:" + second.ports().client()), "get", "key");
    }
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

  private static Shell nowhere(String endpoints) {
    return new Shell(
        InputStream.nullInputStream(),
        new DataOut(OutputStream.nullOutputStream()),
        new PrintStream(OutputStream.nullOutputStream()),
        "",
        Map.of("CAIRN_ENDPOINTS", endpoints));
  }
}
