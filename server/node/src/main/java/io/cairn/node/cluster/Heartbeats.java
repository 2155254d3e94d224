package io.cairn.node.cluster;

import com.google.protobuf.ByteString;
import io.cairn.node.peer.PeerNetwork;
import io.cairn.node.quorum.ForkCheck;
import io.cairn.node.shard.Shard;
import io.cairn.node.shard.Shards;
import io.cairn.node.thread.FailStop;
import io.cairn.node.upkeep.Upkeep;
import io.cairn.peer.v1.PeerMessage;
import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MetadataQuorum;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.StandAside;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.metadata.MetadataCodec;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The heartbeats between this process and the others. A {@link Heartbeat} shows that its sender is
 * alive, and names the processes that the sender cannot reach.
 *
 * <p>Used only by the cluster's thread.
 */
final class Heartbeats {
  private static final Logger LOG = LoggerFactory.getLogger(Heartbeats.class);

  static final int TICKS_PER_HEARTBEAT = 2;

  /**
   * The controller gets every heartbeat. The other quorum members normally get one only this often,
   * because they need it only to replace the controller.
   */
  private static final int TICKS_PER_HEARTBEAT_TO_ALL = 10;

  /** A node is told the metadata once so many of its heartbeats in a row name an older version. */
  private static final int MOST_HEARTBEATS_BEHIND = 20;

  private final ProcessId self;
  private final List<Integer> members;
  private final List<Key> firstStarts;
  private final ControllerRole controllerRole;
  private final MetadataQuorum quorum;
  private final @Nullable PeerNetwork network;
  private final Shards shards;
  private final Upkeep upkeep;
  private final FailStop failStop;
  private final MetadataDigests digests = new MetadataDigests();

  /** Processes that could not be reached since the last heartbeat. */
  private final Set<ProcessId> suspects = new HashSet<>();

  /** For each node that needs {@link Hearsay}, the version of the metadata that it knows. */
  private final Map<Integer, Long> knownToLaggards = new HashMap<>();

  private final Map<Integer, Integer> heartbeatsBehind = new HashMap<>();

  /** The nodes to which the metadata was relayed in this period of the heartbeats to all. */
  private final Set<Integer> relayed = new HashSet<>();

  private boolean diskFull;
  private int ticksUntilDue;
  private int ticksUntilDueToAll;
  private @Nullable Heartbeat last;

  /** The {@link #last} heartbeat. A link that gets the same message again sends only a mark. */
  private PeerMessage message = PeerMessage.getDefaultInstance();

  /**
   * @param members configured members of the metadata quorum
   * @param firstStarts as in a {@link Heartbeat}
   */
  Heartbeats(
      ProcessId self,
      List<Integer> members,
      List<Key> firstStarts,
      ControllerRole controllerRole,
      Membership.Surroundings around) {
    this.self = self;
    this.members = members;
    this.firstStarts = firstStarts;
    this.controllerRole = controllerRole;
    quorum = around.quorum();
    network = around.network();
    shards = around.shards();
    upkeep = around.upkeep();
    failStop = around.failStop();
  }

  void start() {
    if (members.contains(self.nodeId())) { // only members apply the changes of the metadata
      quorum.listen(digests::onMetadata);
    }
  }

  /** Advances the time. Returns true if a heartbeat is due. */
  boolean tick(int ticks) {
    ticksUntilDueToAll = Math.max(0, ticksUntilDueToAll - ticks);
    ticksUntilDue -= ticks;
    if (ticksUntilDue > 0) {
      return false;
    }
    ticksUntilDue = TICKS_PER_HEARTBEAT;
    return true;
  }

  /** Names a process in the next heartbeat, because a connection to it broke or failed. */
  void suspect(ProcessId process) {
    suspects.add(process);
    knownToLaggards.remove(process.nodeId());
    controllerRole.onHint(self.nodeId(), process);
  }

  /**
   * Sends a heartbeat to the controller, and at times to the nodes that may take its place.
   *
   * @param ready true if this process is registered and has the cluster's shards
   * @param leaving true if it is about to stop
   * @param metadata as this process knows it
   */
  void send(boolean ready, boolean leaving, ClusterMetadata metadata) {
    if (leaving) {
      controllerRole.onLeaving(self);
    }
    List<Shard> held = shards.held();
    diskFull = isDiskFull(held, diskFull);
    Heartbeat heartbeat =
        Heartbeat.of(
            self,
            held,
            metadata.version(),
            metadata.shards().isEmpty() ? firstStarts : List.of(),
            ready && !leaving,
            leaving,
            diskFull,
            suspects,
            upkeep.usage(),
            digests.newest(),
            upkeep.disk().health().report());
    controllerRole.onReport(self, heartbeat);
    int controller = quorum.controllerOrNone();
    if (heartbeat.hasNews() || controller == NodeMetadata.NONE) {
      shards.rest().disturb();
    }
    if (network == null) {
      return;
    }
    Set<Integer> listeners = new HashSet<>();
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
      ticksUntilDueToAll = TICKS_PER_HEARTBEAT_TO_ALL;
      relayed.clear();
      listeners.addAll(members);
      listeners.addAll(quorum.memberIds()); // members may be newer than this node's configuration
    }
    suspects.clear();
    if (!heartbeat.equals(last)) {
      message = heartbeat.toMessage();
    }
    last = heartbeat;
    for (int listener : listeners) {
      Long known = knownToLaggards.get(listener);
      network.sendHeartbeat(
          listener,
          known != null && quorum.isController()
              ? heartbeat.withAgreed(newerThan(known, metadata)).toMessage()
              : message);
    }
  }

  private static ByteString newerThan(long version, ClusterMetadata metadata) {
    return metadata.version() > version
        ? ByteString.copyFrom(MetadataCodec.encode(metadata))
        : ByteString.EMPTY;
  }

  /**
   * A full disk counts as full until it has twice the reserve free. Otherwise leaders would move
   * back and forth between nodes that are about equally full, and each move needs space on all of
   * them.
   */
  private static boolean isDiskFull(List<Shard> held, boolean wasFull) {
    return held.stream()
        .map(Shard::log)
        .anyMatch(log -> log.space() != LogSpace.AVAILABLE || (wasFull && log.isShortOfSpace()));
  }

  void onHeartbeat(ProcessId from, Heartbeat heartbeat) {
    if (digests.isOutvoted(from.nodeId(), heartbeat.metadata(), quorum.memberIds())) {
      failStop.fail(
          "This node's metadata differs from that of most others",
          new IllegalStateException(
              "version "
                  + heartbeat.metadata().version()
                  + " is not the same here. Perhaps "
                  + ForkCheck.ADVICE
                  + ". If no disk was rolled back, run the same version of Cairn on all nodes, and"
                  + " report this as a bug"));
    }
    StandAside standAside = controllerRole.standAside();
    if (standAside.isCutOff(from.nodeId()) && standAside.view().hasReport(from.nodeId())) {
      maybeRelay(from, heartbeat.knownVersion());
    }
    if (heartbeat.disk().sick() || staysBehind(from.nodeId(), heartbeat)) {
      knownToLaggards.put(from.nodeId(), heartbeat.knownVersion());
    } else {
      knownToLaggards.remove(from.nodeId());
    }
    controllerRole.onHeartbeat(from, heartbeat);
  }

  /** Passes each new version on to a node that may hear neither Raft nor the controller. */
  private void maybeRelay(ProcessId to, long knownVersion) {
    ClusterMetadata newest = quorum.current();
    if (network != null && newest.version() > knownVersion && relayed.add(to.nodeId())) {
      network.send(
          to, PeerMessage.newBuilder().setRelayedMetadata(newerThan(knownVersion, newest)).build());
    }
  }

  /** True if the node can be elected, but would not learn of it. */
  private boolean staysBehind(int nodeId, Heartbeat heartbeat) {
    if (!heartbeat.ready()
        || heartbeat.diskFull()
        || heartbeat.knownVersion() >= quorum.current().version()) {
      heartbeatsBehind.remove(nodeId);
      return false;
    }
    int behind = heartbeatsBehind.merge(nodeId, 1, Integer::sum);
    if (behind == MOST_HEARTBEATS_BEHIND && quorum.isController()) {
      LOG.info(
          "Node {} lags behind the metadata quorum, so the controller tells it the metadata",
          nodeId);
    }
    return behind >= MOST_HEARTBEATS_BEHIND;
  }
}
