package io.cairn.node.cluster;

import io.cairn.node.config.NodeConfig;
import io.cairn.node.peer.PeerNetwork;
import io.cairn.node.shard.Rest;
import io.cairn.node.shard.Shards;
import io.cairn.replication.core.link.LinkReport;
import io.cairn.replication.core.link.LinkReport.Stalls;
import io.cairn.replication.core.link.LinkView;
import io.cairn.replication.core.link.StallMeter;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.IsrChange.AlterIsr;
import io.cairn.replication.core.metadata.MetadataQuorum;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.StandAside;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Probes this node's links, exchanges the reports with the other nodes, and passes all of them to
 * {@link StandAside}. Used only by the cluster's thread.
 */
final class Links {

  private static final Logger LOG = LoggerFactory.getLogger(Links.class);

  /** The controller counts as heard for this many failure timeouts, which outlasts a failover. */
  private static final int CONTROLLER_TIMEOUTS = 3;

  private static final int LEAST_CONTROLLER_TICKS = 60;

  /** The rate of sent bytes is a moving average over about this time. */
  private static final long RATE_MILLIS = 2_000;

  private static final int CLIENT_PORT_TICKS = 20;
  private static final int CLIENT_PORT_TICKS_AT_REST = 60;

  /** Long enough for TCP to repeat a lost SYN. */
  private static final long CLIENT_PORT_MILLIS = 1_200;

  private final ProcessId process;
  private final int self;
  private final NodeConfig.Cluster config;
  private final PeerNetwork network;
  private final MetadataQuorum quorum;
  private final StandAside standAside;
  private final Rest rest;
  private final StallMeter stallMeter = new StallMeter();

  private LinkReport sent = new LinkReport(List.of(), 0);
  private long sentBytesPerSecond;
  private Stalls stalls = Stalls.NONE;
  private long now;
  private long tickedNanos;

  /** The longest delay of a tick since the last probe. */
  private long lateNanos;

  private long probedAt;
  private long reportedAt;
  private long portsCheckedAt;
  private Map<Integer, NodeMetadata> nodes = Map.of();
  private long hearsControllerUntil;
  private volatile LinkStatus status = LinkStatus.UNKNOWN;

  Links(
      ProcessId process,
      NodeConfig.Cluster config,
      PeerNetwork network,
      MetadataQuorum quorum,
      StandAside standAside,
      Rest rest) {
    this.process = process;
    self = process.nodeId();
    this.config = config;
    this.network = network;
    this.quorum = quorum;
    this.standAside = standAside;
    this.rest = rest;
  }

  /** Any thread may call it. */
  LinkStatus status() {
    return status;
  }

  void onHeartbeat(int nodeId) {
    if (nodeId == quorum.controllerOrNone()) {
      hearsControllerUntil =
          now + Math.max(LEAST_CONTROLLER_TICKS, CONTROLLER_TIMEOUTS * standAside.timeoutTicks());
    }
  }

  /** See {@link StandAside#keepMajorityOrNull}. */
  @Nullable AlterIsr keepMajorityOrNull(AlterIsr change) {
    measure(); // a leader reacts to a broken connection sooner than the next tick
    return standAside.keepMajorityOrNull(change);
  }

  /**
   * Probes each peer with each heartbeat, and at rest only with each report.
   *
   * @param ticks the time that has passed, without pauses of this process
   */
  void tick(int ticks, ClusterMetadata metadata) {
    long nowNanos = System.nanoTime();
    long dueNanos = tickedNanos + TimeUnit.MILLISECONDS.toNanos(ticks * Shards.TICK_MILLIS);
    lateNanos = now == 0 ? 0 : Math.max(lateNanos, nowNanos - dueNanos);
    tickedNanos = nowNanos;
    now += ticks;
    int elapsed = (int) (now - probedAt);
    if (elapsed < Heartbeats.TICKS_PER_HEARTBEAT) {
      network.probeLossyLinks();
      return;
    }
    probedAt = now;
    measureStalls();
    network.tick(elapsed);
    nodes = metadata.nodes();
    maybeCheckClientPorts();
    long expected = sentBytesPerSecond * elapsed * Shards.TICK_MILLIS;
    sentBytesPerSecond += Math.floorDiv(1_000 * network.takeSentBytes() - expected, RATE_MILLIS);

    LinkReport own = measure();
    boolean hasNews = own.hasNewsSince(sent);
    if (hasNews) {
      rest.disturb();
    }
    if (hasNews || now - reportedAt >= LinkView.TICKS_PER_REPORT) {
      reportedAt = now;
      sent = own;
      network.probe(own, !rest.isResting());
    } else if (!rest.isResting()) {
      network.probe(null, true);
    }

    List<Integer> members = members();
    standAside.tick(elapsed, new StandAside.Quorum(quorum.controllerOrNone(), members));
    onHeartbeat(self);
    publish(own, members, metadata);
  }

  private void measureStalls() {
    long waitNanos = Math.max(lateNanos, network.takeLoopWaitNanos());
    stalls = stallMeter.onWait(TimeUnit.NANOSECONDS.toMillis(tickedNanos), waitNanos / 1_000);
    long lateMillis = TimeUnit.NANOSECONDS.toMillis(lateNanos);
    if (lateMillis >= standAside.timeoutTicks() * Shards.TICK_MILLIS) {
      LOG.info("This node was paused for {} ms", lateMillis);
    }
    lateNanos = 0;
  }

  private void maybeCheckClientPorts() {
    if (now - portsCheckedAt < (rest.isResting() ? CLIENT_PORT_TICKS_AT_REST : CLIENT_PORT_TICKS)) {
      return;
    }
    List<LinkReport.Link> reached =
        sent.links().stream().filter(link -> link.state() != LinkReport.State.UNREACHABLE).toList();
    long roundTripMillis =
        reached.stream().mapToLong(link -> link.roundTripMicros() / 1_000).max().orElse(0);
    if (network
        .clientPorts()
        .maybeCheck(
            reached.stream().map(this::clientAddress).toList(),
            CLIENT_PORT_MILLIS + 2 * roundTripMillis)) {
      portsCheckedAt = now;
    }
  }

  private String clientAddress(LinkReport.Link link) {
    NodeMetadata node = nodes.get(link.peer());
    return node == null || network.isReplaced(node.process()) ? "" : node.clientAddress();
  }

  private LinkReport measure() {
    LinkView view = standAside.view();
    Set<Integer> unreached = view.isVoter(self) ? quorum.unreachedMembers() : Set.of();
    List<LinkReport.Link> links =
        network
            .measurements(
                standAside.timeoutTicks(), peer -> !unreached.contains(peer) || !view.isVoter(peer))
            .stream()
            .map(
                link ->
                    network.clientPorts().isClosed(clientAddress(link))
                        ? link.withClosedClientPort()
                        : link)
            .toList();
    LinkReport own =
        new LinkReport(links, quorum.isVoting(), config.distant(), sentBytesPerSecond, stalls);
    view.onReport(self, own);
    return own;
  }

  private List<Integer> members() {
    List<Integer> agreed = quorum.memberIds();
    return agreed.isEmpty()
        ? config.members().stream().map(NodeConfig.Member::nodeId).toList()
        : agreed;
  }

  private void publish(LinkReport own, List<Integer> members, ClusterMetadata metadata) {
    LinkView view = standAside.view();
    Map<Integer, StandAside.Reason> aside = new TreeMap<>();
    for (NodeMetadata node : metadata.nodes().values()) {
      int nodeId = node.nodeId();
      StandAside.Reason reason = standAside.reasonOrNull(nodeId);
      StandAside.Reason before = status.aside().get(nodeId);
      if (reason != null && runs(node)) {
        aside.put(nodeId, reason);
        if (reason != before) {
          LOG.warn(
              "Node {} stands aside, because {}",
              nodeId,
              words(reason, view.reports().get(nodeId)));
        }
      } else if (reason == null && before != null) {
        LOG.info("Node {} may take part again", nodeId);
      }
    }
    Map<Integer, Integer> ports = network.metadataPorts();
    config.members().forEach(member -> ports.putIfAbsent(member.nodeId(), member.metadataPort()));
    long reached =
        own.links().stream()
            .filter(link -> link.state() != LinkReport.State.UNREACHABLE)
            .filter(link -> members.contains(link.peer()))
            .count();
    boolean reachesMajority = 2 * (reached + (members.contains(self) ? 1 : 0)) > members.size();
    status =
        new LinkStatus(
            view.reports(),
            aside,
            closedToClients(),
            ports,
            now < hearsControllerUntil,
            reachesMajority,
            tickedNanos);
  }

  private Set<Integer> closedToClients() {
    Set<Integer> closed = new TreeSet<>(nodes.keySet());
    closed.removeIf(nodeId -> !standAside.isClosedToClients(nodeId));
    for (int nodeId : closed) {
      if (!status.closed().contains(nodeId)) {
        LOG.info("Node {} leads no shards until other nodes reach its client port", nodeId);
      }
    }
    return closed;
  }

  private boolean runs(NodeMetadata node) {
    return node.nodeId() == self
        ? node.process().equals(process)
        : standAside.isKnownToRun(node.nodeId()) && !network.isReplaced(node.process());
  }

  private static String figures(LinkReport report) {
    return report.links().stream()
        .map(
            link ->
                "node "
                    + link.peer()
                    + ": "
                    + link.roundTripMicros() / 1_000
                    + " ms, "
                    + link.losses()
                    + " lost")
        .collect(Collectors.joining("; ", " (", ")"));
  }

  private static String words(StandAside.Reason reason, @Nullable LinkReport report) {
    return switch (reason) {
      case BROKEN_LINK -> "one of its links is broken, or was a moment ago";
      case SLOW_LINK ->
          "one of its links is slow or loses packets" + (report == null ? "" : figures(report));
      case SICK_DISK -> "its disk is sick";
    };
  }
}
