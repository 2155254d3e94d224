package io.cairn.replication.core.link;

import java.util.Collection;
import java.util.List;

/**
 * A node's measurements of its links to the other nodes, and of its own stalls.
 *
 * @param votes true if the node runs as a member of the metadata quorum, so that its metadata port
 *     should answer
 * @param sentBytesPerSecond the rate at which it sends records and snapshots, to all nodes together
 */
public record LinkReport(
    List<Link> links, boolean votes, Distant distant, long sentBytesPerSecond, Stalls stalls) {

  public LinkReport {
    links = List.copyOf(links);
  }

  /** The node's setting {@code cluster.distant}. */
  public enum Distant {
    /** The node stays in sync however slow its links are. */
    TRUE,
    /** Slow links make the node stand aside, whatever its zone. */
    FALSE,
    /** The node stays in sync if the other in-sync replicas would all be in one other zone. */
    UNSET
  }

  /**
   * The delays within the node's own process; see {@link StallMeter}.
   *
   * @param waitMicros the time that work has often had to wait for a thread in the last seconds
   * @param stalledMillis the time since a long wait began, if it or a later one has only just
   *     ended; otherwise 0
   * @param pauseMillis the longest pause of the last minute; 0 if there was none
   */
  public record Stalls(long waitMicros, long stalledMillis, long pauseMillis) {
    public static final Stalls NONE = new Stalls(0, 0, 0);

    public boolean isStalled() {
      return stalledMillis > 0;
    }
  }

  /** The state of a link, as the reporter sees it. */
  public enum State {
    UP,
    /** The reporter cannot reach the peer port of the peer. */
    UNREACHABLE,
    /** The peer answers, but its own probes do not reach the peer port of the reporter. */
    UNHEARD,
    /** The peer ports work, but the reporter cannot reach the metadata port of the peer. */
    METADATA_UNREACHABLE,
    /** Only the client port of the peer is unreachable, so replication works. */
    CLIENT_UNREACHABLE
  }

  /**
   * The link from the reporter to one peer.
   *
   * @param roundTripMicros 0 until the first probe is echoed
   * @param losses how often a probe had to be retransmitted, or the connection broke, in the last
   *     15 seconds
   * @param backlogged true if records have waited for the link in the last seconds
   */
  public record Link(int peer, State state, long roundTripMicros, int losses, boolean backlogged) {
    public Link withClosedClientPort() {
      return state == State.UP
          ? new Link(peer, State.CLIENT_UNREACHABLE, roundTripMicros, losses, backlogged)
          : this;
    }
  }

  /**
   * True if two or more of the reporters reach the node, but none of them reaches its client port.
   */
  public static boolean isClosedToClients(int nodeId, Collection<LinkReport> reports) {
    int closed = 0;
    for (LinkReport report : reports) {
      for (Link link : report.links) {
        if (link.peer == nodeId) {
          if (link.state == State.UP) {
            return false;
          }
          closed += link.state == State.CLIENT_UNREACHABLE ? 1 : 0;
        }
      }
    }
    return closed >= 2;
  }

  /**
   * True if a stall, or a link's state or backlog, differs, which the other nodes should learn at
   * once.
   */
  public boolean hasNewsSince(LinkReport earlier) {
    boolean differs =
        links.size() != earlier.links.size()
            || votes != earlier.votes
            || stalls.isStalled() != earlier.stalls.isStalled();
    for (int i = 0; i < links.size() && !differs; i++) {
      Link link = links.get(i);
      Link before = earlier.links.get(i);
      differs = link.state != before.state || link.backlogged != before.backlogged;
    }
    return differs;
  }
}
