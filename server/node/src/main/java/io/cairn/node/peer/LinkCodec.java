package io.cairn.node.peer;

import io.cairn.peer.v1.Probe;
import io.cairn.replication.core.link.LinkReport;
import io.cairn.replication.core.link.LinkReport.Distant;
import io.cairn.replication.core.link.LinkReport.Link;
import io.cairn.replication.core.link.LinkReport.Stalls;
import io.cairn.replication.core.link.LinkReport.State;

/** Converts a {@link LinkReport} to and from its message. */
public final class LinkCodec {

  private LinkCodec() {}

  static Probe.Report encode(LinkReport report) {
    Probe.Report.Builder wire =
        Probe.Report.newBuilder()
            .setVotes(report.votes())
            .setDistant(report.distant() == Distant.TRUE)
            .setNotDistant(report.distant() == Distant.FALSE)
            .setThreadWaitMicros(report.stalls().waitMicros())
            .setStalledMillis(report.stalls().stalledMillis())
            .setPauseMillis(report.stalls().pauseMillis())
            .setSentBytesPerSecond(report.sentBytesPerSecond());
    for (Link link : report.links()) {
      wire.addLinks(
          Probe.Link.newBuilder()
              .setNodeId(link.peer())
              .setState(encode(link.state()))
              .setRoundTripMicros(link.roundTripMicros())
              .setLosses(link.losses())
              .setBacklogged(link.backlogged()));
    }
    return wire.build();
  }

  private static Probe.State encode(State state) {
    return switch (state) {
      case UP -> Probe.State.STATE_UP;
      case UNREACHABLE -> Probe.State.STATE_UNREACHABLE;
      case UNHEARD -> Probe.State.STATE_UNHEARD;
      case CLIENT_UNREACHABLE -> Probe.State.STATE_CLIENT_UNREACHABLE;
      case METADATA_UNREACHABLE -> Probe.State.STATE_METADATA_UNREACHABLE;
    };
  }

  public static LinkReport decode(Probe.Report wire) {
    return new LinkReport(
        wire.getLinksList().stream().map(LinkCodec::decode).toList(),
        wire.getVotes(),
        wire.getDistant() ? Distant.TRUE : wire.getNotDistant() ? Distant.FALSE : Distant.UNSET,
        wire.getSentBytesPerSecond(),
        new Stalls(wire.getThreadWaitMicros(), wire.getStalledMillis(), wire.getPauseMillis()));
  }

  private static Link decode(Probe.Link wire) {
    State state =
        switch (wire.getState()) {
          case STATE_UP, UNRECOGNIZED -> State.UP;
          case STATE_UNREACHABLE -> State.UNREACHABLE;
          case STATE_UNHEARD -> State.UNHEARD;
          case STATE_CLIENT_UNREACHABLE -> State.CLIENT_UNREACHABLE;
          case STATE_METADATA_UNREACHABLE -> State.METADATA_UNREACHABLE;
        };
    return new Link(
        wire.getNodeId(), state, wire.getRoundTripMicros(), wire.getLosses(), wire.getBacklogged());
  }
}
