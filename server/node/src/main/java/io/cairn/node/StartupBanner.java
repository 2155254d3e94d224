package io.cairn.node;

import io.cairn.node.config.Address;
import io.cairn.node.config.CairnVersion;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.data.NodeIdentity;
import io.cairn.node.process.MemoryPlan;
import java.util.List;

/** The banner that a node prints once it has started. */
final class StartupBanner {

  private StartupBanner() {}

  static List<String> of(CairnNode node) {
    NodeConfig.Network network = node.config().network();
    CairnNode.Ports ports = node.ports();
    String client = new Address(network.listen().host(), ports.client()).toString();
    Address callable = node.config().clientAddressOrNull(ports.client());
    Address metrics = network.metricsListen();
    return List.of(
        "Cairn " + CairnVersion.version() + ", Java " + System.getProperty("java.version"),
        "Node        " + node.identity().nodeId() + ", cluster " + cluster(node.identity()),
        "Data        " + node.dataDirectory() + " (shards: " + node.shards().size() + ")",
        "Ports       clients "
            + client
            + (network.tls() == null ? "" : " (TLS)")
            + (metrics == null
                ? ""
                : ", metrics http://" + new Address(metrics.host(), ports.metrics()) + "/metrics"),
        "Durability  a write is on this node's disk (fsync) before it is confirmed",
        "Memory      " + MemoryPlan.ofThisProcess(node.config()),
        "Next        cairn put hello world --endpoints "
            + (callable == null ? new Address("localhost", ports.client()) : callable));
  }

  /** Returns the id in the node's responses. A new member does not know the random id yet. */
  static String cluster(NodeIdentity identity) {
    if (identity.clusterName().isEmpty()) {
      return identity.clusterId();
    }
    String random = identity.randomId().isEmpty() ? "" : ", random id " + identity.randomId();
    return identity.clusterId() + " ('" + identity.clusterName() + "'" + random + ")";
  }
}
