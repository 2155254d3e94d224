package io.cairn.backup.year;

import static org.awaitility.Awaitility.await;

import com.google.common.collect.Maps;
import io.cairn.backup.CutCoordinator;
import io.cairn.client.CairnClient;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import io.cairn.node.cluster.TestCalls;
import io.cairn.node.cluster.TestCluster;
import io.cairn.node.releases.Recording;
import io.cairn.replication.core.TestPorts;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;

/** The nodes that answer at one address: a standalone node, and later a cluster. */
final class Site implements AutoCloseable {
  static final int MEMBERS = Integer.getInteger("cairn.year.members", 1);

  private static final String SPLIT_KEY = "b/5";

  private final Path folder;

  /** For each node the ports of clients, of peers and of the quorum. */
  private final List<Integer> ports = TestPorts.take(3 * MEMBERS);

  private final List<CairnNode> nodes = new ArrayList<>();
  private int disks;
  private boolean isCluster;

  /** A running {@code follow} keeps this one when the disks are lost. */
  private final CairnClient firstClient;

  CairnClient client;
  final CutCoordinator cutter =
      new CutCoordinator(address -> NettyChannelBuilder.forTarget(address).usePlaintext().build());

  Site(Path folder) {
    this.folder = folder;
    start();
    firstClient = Recording.client(nodes.getFirst());
    client = firstClient;
  }

  void grow() {
    isCluster = true;
    restart();
  }

  /** Starts the same configuration on empty disks. */
  void replace() {
    disks++;
    stop();
    start();
    client = Recording.client(nodes.getFirst());
    awaitData(Map.of());
  }

  void restart() {
    stop();
    start();
    await().ignoreExceptionsMatching(TestCalls::isTransient).untilAsserted(this::data);
  }

  void awaitData(Map<String, String> expected) {
    await().ignoreExceptionsMatching(TestCalls::isTransient).until(this::data, expected::equals);
  }

  /** Returns those of the entries that the first shard would have. */
  Map<String, String> inFirstShard(Map<String, String> entries) {
    boolean isMerged = client.describe().getShardsCount() == 1;
    return Maps.filterKeys(entries, key -> isMerged || key.compareTo(SPLIT_KEY) < 0);
  }

  private void start() {
    StringJoiner members = new StringJoiner(",");
    for (int i = 0; i < MEMBERS; i++) {
      members.add((i + 1) + "=127.0.0.1:" + ports.get(3 * i + 1) + "/" + ports.get(3 * i + 2));
    }
    for (int i = 0; i < (isCluster ? MEMBERS : 1); i++) {
      Map<String, String> settings = new HashMap<>();
      settings.put("listen", "127.0.0.1:" + ports.get(3 * i));
      settings.put("metrics-listen", "off");
      settings.put("split-keys", SPLIT_KEY);
      if (isCluster) {
        settings.put("node-id", Integer.toString(i + 1));
        settings.put("cluster.name", "shop");
        settings.put("cluster.members", members.toString());
        settings = TestCluster.withLongTimeouts(settings);
      }
      nodes.add(TestNodes.start(folder.resolve("disk-" + disks + "-" + i), settings));
    }
  }

  private void stop() {
    nodes.forEach(CairnNode::close);
    nodes.clear();
  }

  Map<String, String> data() {
    return Maps.transformValues(Recording.rows(client), Recording.Row::value);
  }

  @Override
  public void close() {
    cutter.close();
    firstClient.close();
    client.close();
    stop();
  }
}
