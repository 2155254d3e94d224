package io.cairn.node;

import io.cairn.node.cluster.LinkStatus;
import io.cairn.replication.core.link.LinkReport;
import io.cairn.replication.core.metadata.StandAside;
import io.cairn.v1.AsideReason;
import io.cairn.v1.LinkState;
import io.cairn.v1.NetworkStatus;

/** Describes a node's links to operators. */
final class NetworkDescription {

  private NetworkDescription() {}

  static NetworkStatus of(int self, LinkStatus links, long metadataVersion) {
    NetworkStatus.Builder network =
        NetworkStatus.newBuilder()
            .setCutOff(!links.reachesMajority())
            .setMetadataVersion(metadataVersion);
    links.aside().forEach((nodeId, reason) -> network.putAside(nodeId, reason(reason)));
    LinkReport own = links.reports().get(self);
    if (own != null) {
      for (LinkReport.Link link : own.links()) {
        network
            .addLinksBuilder()
            .setPeer(link.peer())
            .setState(state(link.state()))
            .setRoundTripMicros(
                link.state() == LinkReport.State.UNREACHABLE ? 0 : link.roundTripMicros())
            .setLosses(link.losses())
            .setMetadataPort(links.metadataPorts().getOrDefault(link.peer(), 0));
      }
    }
    return network.build();
  }

  private static AsideReason reason(StandAside.Reason reason) {
    return switch (reason) {
      case BROKEN_LINK -> AsideReason.ASIDE_REASON_BROKEN_LINK;
      case SLOW_LINK -> AsideReason.ASIDE_REASON_SLOW_LINK;
      case SICK_DISK -> AsideReason.ASIDE_REASON_SICK_DISK;
    };
  }

  private static LinkState state(LinkReport.State state) {
    return switch (state) {
      case UP -> LinkState.LINK_STATE_UP;
      case UNREACHABLE -> LinkState.LINK_STATE_UNREACHABLE;
      case UNHEARD -> LinkState.LINK_STATE_UNHEARD;
      case METADATA_UNREACHABLE -> LinkState.LINK_STATE_METADATA_UNREACHABLE;
    };
  }
}
