package io.cairn.cli.cluster;

import io.cairn.cli.cluster.ClusterLinks.Link;
import io.cairn.cli.cluster.ClusterLinks.Quality;
import io.cairn.cli.cluster.Diagnosis.Kind;
import io.cairn.v1.LinkState;
import io.cairn.v1.NodeDescription;
import io.cairn.v1.StatusResponse;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Describes bad network links to the operator. Each link is attributed to the end that explains it
 * best, so one bad host is one problem, however many nodes the cluster has.
 */
final class LinkProblems {
  private static final int NAMED_NODES = 5;

  /** The troubled links of one node. */
  record Finding(int nodeId, Kind kind, List<String> sentences) {}

  private final ClusterView view;
  private final List<Link> troubled;
  private final Map<Integer, Integer> troublesOfNode = new HashMap<>();

  LinkProblems(ClusterView view) {
    this.view = view;
    troubled = view.links().all().stream().filter(link -> link.quality().isTrouble()).toList();
    for (Link link : troubled) {
      troublesOfNode.merge(link.from(), 1, Integer::sum);
      troublesOfNode.merge(link.to(), 1, Integer::sum);
    }
  }

  /** True if a finding says that the one node cannot reach the other. */
  boolean covers(int caller, int called) {
    return only(Quality.BROKEN, troubled).stream()
        .anyMatch(link -> caller(link) == caller && called(link) == called);
  }

  List<Finding> findings() {
    Map<Integer, List<Link>> bySuspect = new TreeMap<>();
    for (Link link : troubled) {
      bySuspect.computeIfAbsent(suspect(link), _ -> new ArrayList<>()).add(link);
    }
    return bySuspect.entrySet().stream().map(one -> finding(one.getKey(), one.getValue())).toList();
  }

  /**
   * Returns the end to blame: one that stands aside, else the one with more troubled links, else
   * the higher id.
   */
  private int suspect(Link link) {
    return Stream.of(link.from(), link.to())
        .max(
            Comparator.comparing((Integer nodeId) -> view.links().asideOrNull(nodeId) != null)
                .thenComparing(nodeId -> troublesOfNode.getOrDefault(nodeId, 0))
                .thenComparing(Comparator.naturalOrder()))
        .orElseThrow();
  }

  private Finding finding(int nodeId, List<Link> links) {
    List<Link> broken = only(Quality.BROKEN, links);
    List<Link> lossy = only(Quality.LOSSY, links);
    List<Link> slow = only(Quality.SLOW, links);
    List<String> sentences = new ArrayList<>(unreached(nodeId, broken));
    broken.stream().flatMap(this::errors).findFirst().ifPresent(sentences::add);
    if (!lossy.isEmpty()) {
      sentences.add("Packets are lost " + between(nodeId, lossy) + ".");
    }
    if (!slow.isEmpty()) {
      String longest =
          ClusterLinks.roundTrip(slow.stream().mapToLong(Link::micros).max().orElse(0));
      sentences.add("A round trip " + between(nodeId, slow) + " takes up to " + longest + ".");
    }
    Kind ifConnected = lossy.isEmpty() ? Kind.SLOW_LINK : Kind.LOSSY_LINK;
    return new Finding(nodeId, broken.isEmpty() ? ifConnected : Kind.BROKEN_LINK, sentences);
  }

  private static List<Link> only(Quality quality, List<Link> links) {
    return links.stream().filter(link -> link.quality() == quality).toList();
  }

  /** Returns one sentence for each direction and port. */
  private List<String> unreached(int nodeId, List<Link> broken) {
    Map<String, Set<Integer>> inbound = new TreeMap<>();
    Map<String, Set<Integer>> outbound = new TreeMap<>();
    for (Link link : broken) {
      (called(link) == nodeId ? inbound : outbound)
          .computeIfAbsent(port(link), _ -> new TreeSet<>())
          .add(otherEnd(nodeId, link));
    }
    List<String> sentences = new ArrayList<>();
    inbound.forEach((port, others) -> sentences.add(cannotReach(others, Set.of(nodeId), port)));
    outbound.forEach((port, others) -> sentences.add(cannotReach(Set.of(nodeId), others, port)));
    return sentences;
  }

  private static String cannotReach(Set<Integer> callers, Set<Integer> called, String port) {
    return nodes("Node", callers) + " cannot reach " + nodes("node", called) + " on " + port + ".";
  }

  private String port(Link link) {
    if (link.measured().getState() == LinkState.LINK_STATE_METADATA_UNREACHABLE) {
      int port = link.measured().getMetadataPort();
      return port == 0 ? "the metadata port" : "port " + port;
    }
    return view.agreed().getNodesList().stream()
        .filter(node -> node.getNodeId() == called(link))
        .map(
            link.measured().getState() == LinkState.LINK_STATE_CLIENT_UNREACHABLE
                ? NodeDescription::getClientAddress
                : NodeDescription::getPeerAddress)
        .map(address -> "port " + address.substring(address.lastIndexOf(':') + 1))
        .findFirst()
        .orElse("the peer port");
  }

  /** Returns the errors of the caller's last attempts, which tell a firewall from a certificate. */
  private Stream<String> errors(Link link) {
    StatusResponse status =
        view.statuses().getOrDefault(caller(link), StatusResponse.getDefaultInstance());
    return status.getUnreachableMap().entrySet().stream()
        .filter(one -> one.getValue() == called(link))
        .map(one -> one.getKey().replaceFirst("^Node \\d+ (at \\S+) cannot be reached", "$1"))
        .map(error ->
            "Node " + caller(link) + " last tried " + error + (error.endsWith(".") ? "" : "."));
  }

  /**
   * Returns the node whose calls fail. For an unheard link, that is the peer of the reporting node.
   */
  private static int caller(Link link) {
    return link.measured().getState() == LinkState.LINK_STATE_UNHEARD ? link.to() : link.from();
  }

  private static int called(Link link) {
    return otherEnd(caller(link), link);
  }

  private static int otherEnd(int nodeId, Link link) {
    return link.from() == nodeId ? link.to() : link.from();
  }

  private static String between(int nodeId, List<Link> links) {
    return "between node "
        + nodeId
        + " and "
        + nodes("node", links.stream().map(link -> otherEnd(nodeId, link)).toList());
  }

  /** Returns for example "node 3", "nodes 3, 4" or "29 nodes (1, 2, ...)". */
  private static String nodes(String noun, Collection<Integer> nodeIds) {
    List<Integer> sorted = List.copyOf(new TreeSet<>(nodeIds));
    return sorted.size() <= NAMED_NODES
        ? noun + (sorted.size() == 1 ? " " : "s ") + ClusterView.list(sorted)
        : sorted.size() + " nodes (" + ClusterView.list(sorted.subList(0, NAMED_NODES)) + ", ...)";
  }
}
