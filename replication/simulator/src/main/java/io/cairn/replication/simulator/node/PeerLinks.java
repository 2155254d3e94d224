package io.cairn.replication.simulator.node;

import io.cairn.replication.core.cluster.LinkHost;
import io.cairn.replication.core.link.LinkReport;
import io.cairn.replication.core.metadata.ProcessId;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/** The links from one process to all other nodes, in the liveness mode. */
final class PeerLinks implements LinkHost {
  private final MemberWiring owner;
  private final Cluster cluster;
  private final SortedMap<Integer, PeerLink> links = new TreeMap<>();

  /** The client addresses that the last check did not reach. A node's address is its id. */
  private final Set<String> closed = new TreeSet<>();

  private long sentBytes;

  PeerLinks(MemberWiring owner) {
    this.owner = owner;
    cluster = owner.process.cluster;
    cluster.voters().forEach(this::connect);
  }

  void connect(int nodeId) {
    if (nodeId != owner.process.nodeId()) {
      to(nodeId);
    }
  }

  /** Returns the link to another node, which is made when it is first needed. */
  PeerLink to(int nodeId) {
    return links.computeIfAbsent(nodeId, peer -> new PeerLink(owner, peer));
  }

  /** Notices broken connections. */
  void maintain() {
    List.copyOf(links.values()).forEach(PeerLink::maintain);
  }

  /** Sends a message among the records. The action gets its receiver. */
  void send(int nodeId, long bytes, Consumer<MemberWiring> arrival) {
    sentBytes += bytes;
    if (nodeId == owner.process.nodeId()) {
      owner.process.schedule(owner.process.handOffMicros(), () -> arrival.accept(owner));
    } else {
      to(nodeId).send(bytes, arrival);
    }
  }

  @Override
  public void tick(int ticks) {
    links.values().forEach(link -> link.meter.tick(ticks));
  }

  @Override
  public void probe(@Nullable LinkReport report, boolean withMarkers) {
    if (report != null) {
      owner.process.log(() -> "reports " + report.links());
    }
    links.values().forEach(link -> link.probe(report, withMarkers));
  }

  @Override
  public void probeLossyLinks() {
    for (PeerLink link : links.values()) {
      if (link.meter.hasLosses()) {
        link.probe(null, false);
      }
    }
  }

  @Override
  public List<LinkReport.Link> measurements(int timeoutTicks, IntPredicate reachesMetadata) {
    List<LinkReport.Link> measured = new ArrayList<>();
    for (PeerLink link : links.values()) {
      LinkReport.Link one = link.meter.report(timeoutTicks, reachesMetadata.test(link.peer));
      boolean isClosed = !closed.isEmpty() && closed.contains(Integer.toString(link.peer));
      measured.add(isClosed ? cluster.parts.linkToClosedPort(one) : one);
    }
    return measured;
  }

  @Override
  public long takeSentBytes() {
    long sent = sentBytes;
    sentBytes = 0;
    return sent;
  }

  @Override
  public long takeLoopWaitNanos() {
    return 0;
  }

  @Override
  public boolean maybeCheckClientPorts(List<String> addresses, long timeoutMillis) {
    closed.clear();
    for (String address : addresses) {
      if (!address.isEmpty()) {
        MemberWiring other = cluster.memberOrNull(Integer.parseInt(address));
        if (other == null || !other.acceptsClients()) {
          closed.add(address);
        }
      }
    }
    return true;
  }

  @Override
  public boolean isClientPortClosed(String address) {
    return closed.contains(address);
  }

  @Override
  public boolean isReplaced(ProcessId process) {
    return to(process.nodeId()).isReplaced(process);
  }
}
