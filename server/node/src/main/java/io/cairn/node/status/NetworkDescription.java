package io.cairn.node.status;

import io.cairn.replication.core.cluster.LinkStatus;
import io.cairn.replication.core.link.LinkReport;
import io.cairn.replication.core.metadata.StandAsidePolicy;
import io.cairn.v1.AsideReason;
import io.cairn.v1.LinkState;
import io.cairn.v1.NetworkStatus;
import java.util.Map;

/** Describes a node's links to operators. */
final class NetworkDescription {

  private NetworkDescription() {}

  static NetworkStatus of(
      int self, LinkStatus links, Map<Integer, Integer> metadataPorts, long metadataVersion) {
    NetworkStatus.Builder network =
        NetworkStatus.newBuilder()
            .setCutOff(!links.reachesMajority())
            .setMetadataVersion(metadataVersion);
    links.aside().forEach((nodeId, reason) -> network.putAside(nodeId, reason(reason)));
    LinkReport own = links.reports().get(self);
    if (own != null) {
      LinkReport.Stalls stalls = links.stalls(self, System.nanoTime());
      network
          .setNotDistant(own.distant() == LinkReport.Distant.FALSE)
          .setThreadWaitMicros(stalls.waitMicros())
          .setStalled(stalls.isStalled())
          .setPauseMillis(stalls.pauseMillis());
      for (LinkReport.Link link : own.links()) {
        network
            .addLinksBuilder()
            .setPeer(link.peer())
            .setState(state(link.state(), links.closed().contains(link.peer())))
            .setRoundTripMicros(
                link.state() == LinkReport.State.UNREACHABLE ? 0 : link.roundTripMicros())
            .setLosses(link.losses())
            .setMetadataPort(metadataPorts.getOrDefault(link.peer(), 0));
      }
    }
    return network.build();
  }

  private static AsideReason reason(StandAsidePolicy.Reason reason) {
    return switch (reason) {
      case BROKEN_LINK -> AsideReason.ASIDE_REASON_BROKEN_LINK;
      case SLOW_LINK -> AsideReason.ASIDE_REASON_SLOW_LINK;
      case SICK_DISK -> AsideReason.ASIDE_REASON_SICK_DISK;
    };
  }

  /** A client port that only clients reach is no problem, unless its node is blamed for it. */
  private static LinkState state(LinkReport.State state, boolean isBlamed) {
    return switch (state) {
      case UP -> LinkState.LINK_STATE_UP;
      case UNREACHABLE -> LinkState.LINK_STATE_UNREACHABLE;
      case UNHEARD -> LinkState.LINK_STATE_UNHEARD;
      case CLIENT_UNREACHABLE ->
          isBlamed ? LinkState.LINK_STATE_CLIENT_UNREACHABLE : LinkState.LINK_STATE_UP;
      case METADATA_UNREACHABLE -> LinkState.LINK_STATE_METADATA_UNREACHABLE;
    };
  }
}
