package io.cairn.replication.core.cluster;

import io.cairn.replication.core.Timeouts;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.StandAsidePolicy;
import io.cairn.replication.core.record.Key;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Builds and sends this process's heartbeats for {@link ClusterMember}, and passes those that
 * arrive to the {@link ControllerRole}. A {@link Heartbeat} shows that its sender is alive, and
 * names the processes that the sender cannot reach.
 *
 * <p>It also sends the metadata to nodes that may not get it through Raft. The controller attaches
 * it to its heartbeats for <i>laggards</i>, the nodes that have a sick disk or stay behind. Any
 * node relays it to a node that is cut off.
 */
final class Heartbeats {

  private static final int MAX_HEARTBEATS_BEHIND = Timeouts.BEHIND_TICKS / Timeouts.HEARTBEAT_TICKS;

  private final ProcessId self;
  private final List<Integer> members;
  private final List<Key> firstStarts;
  private final ControllerRole controllerRole;
  private final MetadataGossip gossip;
  private final IdleDetector idleDetector;
  private final ClusterHost host;

  /** Processes that could not be reached since the last heartbeat. */
  private final List<ProcessId> suspects = new ArrayList<>();

  /** For each node that needs {@link MetadataGossip}, the version of the metadata that it knows. */
  private final Map<Integer, Long> laggardVersions = new TreeMap<>();

  /** By node, the number of consecutive heartbeats in which it has reported outdated metadata. */
  private final Map<Integer, Integer> heartbeatsBehind = new TreeMap<>();

  /**
   * The nodes to which the metadata was relayed since the last heartbeat to all members. This
   * limits the rate of relaying.
   */
  private final Set<Integer> relayed = new TreeSet<>();

  private boolean diskFull;
  private int ticksUntilDue;

  /** The ticks until a heartbeat goes to all members, and not only to the controller. */
  private int ticksUntilDueToAll;

  Heartbeats(
      ClusterMember.Setup setup,
      ControllerRole controllerRole,
      MetadataGossip gossip,
      IdleDetector idleDetector,
      ClusterHost host) {
    self = setup.self();
    members = setup.members();
    firstStarts = setup.firstStarts();
    this.controllerRole = controllerRole;
    this.gossip = gossip;
    this.idleDetector = idleDetector;
    this.host = host;
  }

  /** Advances the time. Returns true if a heartbeat is due. */
  boolean tick(int ticks) {
    ticksUntilDueToAll = Math.max(0, ticksUntilDueToAll - ticks);
    ticksUntilDue -= ticks;
    if (ticksUntilDue > 0) {
      return false;
    }
    ticksUntilDue = Timeouts.HEARTBEAT_TICKS;
    return true;
  }

  /** Names a process in the next heartbeat, because a connection to it broke or failed. */
  void suspect(ProcessId process) {
    if (!suspects.contains(process)) {
      suspects.add(process);
    }
    laggardVersions.remove(process.nodeId());
    controllerRole.onHint(self.nodeId(), process);
  }

  /**
   * Sends a heartbeat to the controller, and at times to the nodes that may take its place.
   *
   * @param leaving true if this process is about to stop
   * @param metadata as this process knows it
   */
  void send(boolean leaving, ClusterMetadata metadata) {
    if (leaving) {
      controllerRole.onLeaving(self);
    }
    // A full disk counts as full until it has twice the reserve free. Otherwise leaders would move
    // back and forth between nodes that are about equally full, and each move needs space on all.
    diskFull = host.isDiskFull() || (diskFull && host.isShortOfSpace());
    Heartbeat heartbeat =
        new Heartbeat(
            host.isReady() && !leaving,
            leaving,
            diskFull,
            host.logEnds(),
            metadata.version(),
            metadata.shards().isEmpty() ? firstStarts : List.of(),
            suspects,
            host.usage(),
            host.diskHealth());
    controllerRole.onReport(self, heartbeat);
    int controller = gossip.controllerOrNone();
    if (heartbeat.hasNews() || controller == NodeMetadata.NONE) {
      idleDetector.disturb();
    }
    Set<Integer> listeners = new TreeSet<>();
    listeners.add(controller);
    if (controller == self.nodeId()) {
      listeners.addAll(metadata.nodes().keySet()); // they watch the controller
    }
    boolean isNews =
        leaving
            || !suspects.isEmpty()
            || controller == NodeMetadata.NONE
            || heartbeat.disk().sick();
    if (isNews || ticksUntilDueToAll == 0) {
      ticksUntilDueToAll = Timeouts.HEARTBEAT_TO_ALL_TICKS;
      relayed.clear();
      listeners.addAll(members);
      listeners.addAll(gossip.quorum.memberIds()); // they may be newer than the configuration
    }
    suspects.clear();
    listeners.remove(self.nodeId());
    listeners.remove(NodeMetadata.NONE);
    for (int listener : listeners) {
      Long known = laggardVersions.get(listener);
      if (known != null && gossip.isController()) {
        host.sendGossip(listener, heartbeat, metadata.version() > known ? metadata : null);
      } else {
        host.sendHeartbeat(listener, heartbeat);
      }
    }
  }

  void onHeartbeat(ProcessId from, Heartbeat heartbeat) {
    StandAsidePolicy standAside = controllerRole.standAside();
    if (standAside.isCutOff(from.nodeId()) && standAside.view().hasReport(from.nodeId())) {
      maybeRelay(from, heartbeat.knownVersion());
    }
    if (heartbeat.disk().sick() || staysBehind(from.nodeId(), heartbeat)) {
      laggardVersions.put(from.nodeId(), heartbeat.knownVersion());
    } else {
      laggardVersions.remove(from.nodeId());
    }
    controllerRole.onHeartbeat(from, heartbeat);
  }

  /** Passes each new version on to a node that may hear neither Raft nor the controller. */
  private void maybeRelay(ProcessId to, long knownVersion) {
    ClusterMetadata newest = gossip.current();
    if (newest.version() > knownVersion && relayed.add(to.nodeId())) {
      host.relay(to, newest);
    }
  }

  /** True if the node could be elected leader, but would not receive the metadata that says so. */
  private boolean staysBehind(int nodeId, Heartbeat heartbeat) {
    if (!heartbeat.ready()
        || heartbeat.diskFull()
        || heartbeat.knownVersion() >= gossip.current().version()) {
      heartbeatsBehind.remove(nodeId);
      return false;
    }
    int behind = heartbeatsBehind.merge(nodeId, 1, Integer::sum);
    if (behind == MAX_HEARTBEATS_BEHIND && gossip.isController()) {
      host.info(
          "Node "
              + nodeId
              + " lags behind the metadata quorum, so the controller tells it the metadata");
    }
    return behind >= MAX_HEARTBEATS_BEHIND;
  }
}
