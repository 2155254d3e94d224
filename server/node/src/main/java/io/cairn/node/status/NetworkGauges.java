package io.cairn.node.status;

import io.cairn.node.admin.NodeView;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.v1.AsideReason;
import io.cairn.v1.LinkState;
import io.cairn.v1.NodeLink;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;

/** Registers the gauges of a node's links, and of their effect on the node. */
public final class NetworkGauges {

  private NetworkGauges() {}

  public static void register(NodeMetrics metrics, NodeView node, HealthBoard health) {
    metrics.gauge(
        "cairn.node.id",
        "",
        "The node's number, which other nodes use in the labels peer and follower",
        node,
        n -> n.identity().nodeId());
    metrics.gauge(
        "cairn.serving",
        "",
        "1 while the node can serve calls, as /servez reports",
        health,
        h -> h.cannotServeBecause().isEmpty() ? 1 : 0);
    metrics.gauges(
        "cairn.standing.aside",
        "1 while this cause (broken_link, slow_link or sick_disk) makes the node stand aside wherever it can",
        "cause",
        () -> perCause(node));
    metrics.gauges(
        "cairn.link.up",
        "1 while this node and the peer reach each other on all ports",
        "peer",
        () -> perPeer(node, link -> link.getState() == LinkState.LINK_STATE_UP ? 1 : 0));
    metrics.gauges(
        "cairn.link.round.trip.seconds",
        "Round trip to the peer; NaN if it is not measured",
        "peer",
        () -> perPeer(node, NetworkGauges::roundTripSeconds));
    metrics.gauges(
        "cairn.link.losses",
        "Retransmitted probes and broken connections in the last 15 seconds",
        "peer",
        () -> perPeer(node, NodeLink::getLosses));
  }

  private static Map<String, Double> perCause(NodeView node) {
    AsideReason reason = node.networkStatus().getAsideMap().get(node.identity().nodeId());
    return Map.of(
        "broken_link", reason == AsideReason.ASIDE_REASON_BROKEN_LINK ? 1.0 : 0.0,
        "slow_link", reason == AsideReason.ASIDE_REASON_SLOW_LINK ? 1.0 : 0.0,
        "sick_disk", reason == AsideReason.ASIDE_REASON_SICK_DISK ? 1.0 : 0.0);
  }

  private static Map<String, Double> perPeer(NodeView node, ToDoubleFunction<NodeLink> value) {
    return node.networkStatus().getLinksList().stream()
        .collect(Collectors.toMap(link -> Integer.toString(link.getPeer()), value::applyAsDouble));
  }

  private static double roundTripSeconds(NodeLink link) {
    return link.getRoundTripMicros() == 0 ? Double.NaN : link.getRoundTripMicros() / 1e6;
  }
}
