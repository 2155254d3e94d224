package io.cairn.replication.core.cluster;

import io.cairn.replication.core.Timeouts;
import io.cairn.replication.core.link.LinkReport;
import io.cairn.replication.core.metadata.ClusterMetadata;
import java.util.List;

/**
 * Tells the health probes whether this node is in contact with its cluster. A short loss of contact
 * does not count, or every failover would take all nodes out of a load balancer at once. The node
 * asks at every tick, so a loss is timed from its beginning.
 *
 * <p>The reachability of the node's own client port is ignored, because traffic may be routed to
 * that port only once a health probe succeeds. Thread-safe.
 */
public final class ClusterConnectivity {

  /** A condition that counts as true for a grace period after it has become false. */
  private static final class Condition {
    private boolean hasEverHeld;
    private boolean held;
    private long endedNanos;

    boolean isLost(boolean holds, long nowNanos) {
      if (held) {
        endedNanos = nowNanos;
      }
      held = holds;
      hasEverHeld |= holds;
      return !holds
          && (!hasEverHeld
              || nowNanos - endedNanos >= Timeouts.nanos(Timeouts.CONTACT_GRACE_TICKS));
    }
  }

  private final Condition majority = new Condition();
  private final Condition leaders = new Condition();
  private final Condition controller = new Condition();

  /** Returns why the node can neither answer nor forward some calls; empty if it can. */
  public synchronized List<String> cutOffReasons(
      int self, LinkStatus links, ClusterMetadata metadata, long nowNanos) {
    // Of the two ends of a broken link, only the node that stands aside stops serving clients.
    boolean canForward = !links.aside().containsKey(self) || reachesLeaders(self, links, metadata);
    boolean lacksLeader = leaders.isLost(canForward, nowNanos);
    if (majority.isLost(links.reachesMajority(), nowNanos)) {
      return List.of("This node does not reach a majority of the members.");
    }
    return lacksLeader ? List.of("This node does not reach the leaders of all shards.") : List.of();
  }

  private static boolean reachesLeaders(int self, LinkStatus links, ClusterMetadata metadata) {
    LinkReport own = links.reports().get(self);
    return own == null
        || own.links().stream()
            .filter(link -> link.state() == LinkReport.State.UNREACHABLE)
            .noneMatch(link ->
                metadata.shards().values().stream()
                    .anyMatch(shard -> shard.leader() == link.peer()));
  }

  /** Returns why the node's metadata may be outdated; empty if it can be trusted. */
  public synchronized List<String> outdatedReasons(
      int self, LinkStatus links, ClusterMetadata metadata, long nowNanos) {
    boolean lacksController = controller.isLost(links.hearsController(), nowNanos);
    List<String> cutOff = cutOffReasons(self, links, metadata, nowNanos);
    return cutOff.isEmpty() && lacksController
        ? List.of("This node does not hear the controller.")
        : cutOff;
  }
}
