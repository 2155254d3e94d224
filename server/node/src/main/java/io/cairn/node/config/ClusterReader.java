package io.cairn.node.config;

import io.cairn.replication.core.link.LinkReport.Distant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads and validates the settings that make a node part of a cluster, for {@link ConfigReader}.
 *
 * @param problems receives a sentence for each invalid setting
 */
record ClusterReader(List<String> problems) {
  /** One entry of {@code cluster.members}: {@code node-id=host:peer-port/metadata-port}. */
  private static final Pattern MEMBER = Pattern.compile("(\\d{1,5})=(.+):(\\d{1,5})/(\\d{1,5})");

  /** Returns null for a standalone node. May also return null if any setting is invalid. */
  NodeConfig.@Nullable Cluster clusterOrNull(ConfigReader reader, int nodeId) {
    String text = reader.text(Settings.CLUSTER_MEMBERS);
    String name = reader.text(Settings.CLUSTER_NAME);
    if (text.isEmpty()) {
      if (!name.isEmpty()
          || !reader.text(Settings.PEER_LISTEN).isEmpty()
          || !reader.text(Settings.ZONE).isEmpty()) {
        problems.add(
            "cluster.name, cluster.zone and peer-listen have no effect without cluster.members.");
      }
      return null;
    }
    if (name.isEmpty() || name.length() > 64) {
      problems.add(
          "cluster.name must have 1 to 64 characters when there are cluster.members: choose one that"
              + " none of your other clusters has.");
    }
    if (name.contains("\\") || name.contains("\n") || name.contains("\r")) {
      reader.problem(Settings.CLUSTER_NAME, "must not contain a backslash or a line break");
    }
    if (nodeId == 0) {
      problems.add("node-id must be given when there are cluster.members.");
    }
    List<NodeConfig.Member> members = members(text);
    NodeConfig.Member own = null;
    for (NodeConfig.Member member : members) {
      own = member.nodeId() == nodeId ? member : own;
    }
    String listen = reader.text(Settings.PEER_LISTEN);
    if (own == null && listen.isEmpty()) {
      problems.add(
          "peer-listen must be given on a node that is not one of cluster.members ("
              + text
              + "), or node-id ("
              + nodeId
              + ") must be one of them.");
    }
    if (!problems.isEmpty()) {
      return null;
    }
    Address peerListen =
        listen.isEmpty() && own != null ? own.peer() : reader.address(Settings.PEER_LISTEN);
    if (own == null && peerListen.isWildcard()) {
      reader.problem(
          Settings.PEER_LISTEN,
          "is advertised to other nodes, which cannot call it: give this machine's name or IP address");
    }
    if (own == null) {
      checkHost(peerListen, Settings.PEER_LISTEN);
    }
    if (own != null && peerListen.port() == 0) {
      reader.problem(
          Settings.PEER_LISTEN, "must have the port that the other nodes find in cluster.members");
    }
    return new NodeConfig.Cluster(
        name,
        members,
        peerListen,
        reader.text(Settings.ZONE),
        distant(reader),
        reader.flag(Settings.GATHER_LEADERS));
  }

  private static Distant distant(ConfigReader reader) {
    if (reader.text(Settings.DISTANT).isEmpty()) {
      return Distant.UNSET;
    }
    return reader.flag(Settings.DISTANT) ? Distant.TRUE : Distant.FALSE;
  }

  /** Refuses a host name with an underscore, which the gRPC inside Ratis cannot call. */
  private void checkHost(Address peer, Setting setting) {
    if (peer.host().contains("_")) {
      problems.add(
          "%s has the host %s, but nodes cannot call a name with an underscore: give it an alias such as %s, or use its IP address."
              .formatted(setting.key(), peer.host(), peer.host().replace('_', '-')));
    }
  }

  private List<NodeConfig.Member> members(String text) {
    List<NodeConfig.Member> members = new ArrayList<>();
    Set<Integer> nodeIds = new HashSet<>();
    for (String part : text.split(",", -1)) {
      Matcher matcher = MEMBER.matcher(part.trim());
      if (!matcher.matches()) {
        problems.add(
            "cluster.members has \""
                + part.trim()
                + "\" where node-id=host:peer-port/metadata-port should be, as in"
                + " 1=10.0.0.1:7401/7402.");
        continue;
      }
      try {
        int nodeId = Integer.parseInt(matcher.group(1));
        Address peer = Address.parse(matcher.group(2) + ":" + matcher.group(3));
        int metadataPort = Address.parse(matcher.group(2) + ":" + matcher.group(4)).port();
        if (nodeId < 1 || !nodeIds.add(nodeId)) {
          problems.add(
              "cluster.members must name each node-id once, from 1 on, not " + nodeId + ".");
        }
        if (peer.isWildcard() || peer.port() == 0 || metadataPort == 0) {
          problems.add(
              "cluster.members ("
                  + part.trim()
                  + ") is not an address that other nodes can call: give the name or IP address of that"
                  + " machine, and both ports.");
        }
        checkHost(peer, Settings.CLUSTER_MEMBERS);
        members.add(new NodeConfig.Member(nodeId, peer, metadataPort));
      } catch (IllegalArgumentException malformed) {
        problems.add("cluster.members (" + part.trim() + ") " + malformed.getMessage() + ".");
      }
    }
    if (members.size() % 2 == 0 || members.size() > 5) {
      problems.add(
          "cluster.members names "
              + members.size()
              + " nodes; 1, 3 or 5 agree on the metadata, further ones join without being named.");
    }
    return members;
  }
}
