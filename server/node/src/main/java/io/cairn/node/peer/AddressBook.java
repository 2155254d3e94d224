package io.cairn.node.peer;

import io.cairn.node.config.NodeConfig;
import io.cairn.replication.core.metadata.ClusterMetadata;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The possible addresses of the other nodes. Each comes from one of three sources, which may be out
 * of date: the configuration, the node itself when it calls this one, or the agreed metadata. So an
 * address is only a hint: a {@link PeerLink} tries them one after the other until the right node
 * answers.
 *
 * <p>Not thread-safe.
 */
public final class AddressBook {
  private final int self;
  private final List<NodeConfig.Member> configured;
  private final Map<Integer, String> told = new HashMap<>();

  public AddressBook(int self, List<NodeConfig.Member> configured) {
    this.self = self;
    this.configured = List.copyOf(configured);
  }

  /** Notes the address that a node reported when it called. */
  public void onTold(int nodeId, String address) {
    if (!address.isEmpty()) {
      told.put(nodeId, address);
    }
  }

  /**
   * The addresses of all other nodes, the likeliest first. Includes the nodes in the metadata and
   * the configured nodes, except those that an operator has removed ("forgotten").
   */
  public Map<Integer, List<String>> addresses(ClusterMetadata metadata) {
    Map<Integer, List<String>> addresses = new TreeMap<>();
    for (NodeConfig.Member member : configured) {
      if (!metadata.forgotten().contains(member.nodeId())) {
        add(addresses, member.nodeId(), member.peer().toString());
      }
    }
    metadata
        .nodes()
        .forEach((nodeId, node) -> {
          if (!node.peerAddress().isEmpty()) {
            add(addresses, nodeId, node.peerAddress());
          }
        });
    // Addresses reported by callers come last, because a caller may be a clone of the real node.
    told.forEach((nodeId, address) -> {
      if (addresses.containsKey(nodeId) || metadata.nodes().containsKey(nodeId)) {
        add(addresses, nodeId, address);
      }
    });
    addresses.remove(self);
    return addresses;
  }

  private static void add(Map<Integer, List<String>> addresses, int nodeId, String address) {
    List<String> known = addresses.computeIfAbsent(nodeId, id -> new ArrayList<>());
    if (!known.contains(address)) {
      known.add(address);
    }
  }
}
