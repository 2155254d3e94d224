package io.cairn.replication.core.cluster;

import io.cairn.replication.core.Timeouts;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.FailureDetector;
import io.cairn.replication.core.metadata.FeatureLevel;
import io.cairn.replication.core.metadata.FeatureLevelUpgrade;
import io.cairn.replication.core.metadata.LogEnd;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ReplicaChange;
import io.cairn.replication.core.metadata.StandAsidePolicy;
import io.cairn.replication.core.placement.Placement;
import io.cairn.replication.core.record.Key;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * This node in the role of the controller, which decides which nodes have failed, creates the first
 * shards, places replicas and leaders ({@link PlacementRole}), and raises the feature level after
 * an upgrade. Every node tracks the heartbeats that it receives, so that it can take over, but
 * decides only while it is the controller.
 *
 * <p>{@link ClusterMember} drives it. Its decisions are metadata changes, which it proposes through
 * the {@link ControllerHost}. Only one thread may use it.
 *
 * <p>The controller is the node that leads the metadata quorum. Another member <i>campaigns</i> for
 * the role by starting a Raft election. A node <i>stands aside</i> while {@link StandAsidePolicy}
 * blames it for bad network links or a slow (<i>sick</i>) disk. It then gives up its leaders and
 * the controller's role.
 */
public final class ControllerRole {
  private final int self;
  private final List<Integer> members;

  /** True for a standalone node. */
  private final boolean isAlone;

  /** Tells who is the controller, as far as this node knows from Raft and from heartbeats. */
  private final MetadataGossip gossip;

  private final ControllerHost host;
  private final FailureDetector detector;

  /** Notices a silent controller while another node has that role. */
  private final ControllerMonitor controllerMonitor;

  private final PlacementRole placement;
  private final FeatureLevelUpgrade levelRise =
      new FeatureLevelUpgrade(Timeouts.LEVEL_RISE_TICKS, Timeouts.LEVEL_AGAIN_TICKS);
  private volatile long ticksUntilLevelRises = FeatureLevelUpgrade.NEVER; // read by any thread

  /** By node and shard, the log ends that were reported before the first shards were created. */
  private final Map<Integer, Map<Integer, LogEnd>> logEnds = new TreeMap<>();

  /** By node, the start keys that it proposes for the first shards. */
  private final Map<Integer, List<Key>> firstStarts = new TreeMap<>();

  private ClusterMetadata metadata = ClusterMetadata.empty();

  /** True if this node was the controller at the last call of {@link #decide}. */
  private boolean wasController;

  /** True while the proposal of the first shards awaits its answer. */
  private boolean isCreatingShards;

  /** The ticks until this node may campaign again for the same reason. */
  private int campaignTicks;

  /**
   * @param members ids of the configured members of the metadata quorum, which hold the shards at
   *     first; empty for a standalone node, which is always the controller
   */
  public ControllerRole(
      int self,
      List<Integer> members,
      Timeouts timeouts,
      boolean gathersLeaders,
      MetadataGossip gossip,
      ControllerHost host) {
    this.self = self;
    isAlone = members.isEmpty();
    this.members = isAlone ? List.of(self) : members;
    this.gossip = gossip;
    this.host = host;
    detector = new FailureDetector(timeouts.failureTicks(), timeouts.hintTicks());
    controllerMonitor = new ControllerMonitor(self, timeouts.failureTicks());
    placement = new PlacementRole(timeouts, gathersLeaders, host::info);
  }

  public void onMetadata(ClusterMetadata newer) {
    metadata = newer;
    detector.onMetadata(newer);
    controllerMonitor.onPatience(newer.patience());
    levelRise.onMetadata(newer);
  }

  /**
   * Returns the ticks until the feature level rises automatically, or {@link
   * FeatureLevelUpgrade#NEVER}. May be called from any thread.
   */
  public long ticksUntilLevelRises() {
    return ticksUntilLevelRises;
  }

  /** See {@link PlacementRole#plan}. May be called from any thread. */
  public Placement.Plan placementPlan() {
    return placement.plan();
  }

  public StandAsidePolicy standAside() {
    return detector.standAside();
  }

  /** Handles the heartbeat of another process. */
  void onHeartbeat(ProcessId from, Heartbeat heartbeat) {
    if (heartbeat.leaving()) {
      onLeaving(from);
      decide(1);
      return;
    }
    onReport(from, heartbeat);
    controllerMonitor.onHeartbeat(from.nodeId());
    for (ProcessId suspect : heartbeat.suspects()) {
      onHint(from.nodeId(), suspect);
    }
    maybeCampaign();
  }

  /**
   * Handles a message other than a heartbeat. It stands in for a heartbeat for a limited time,
   * because heavy traffic can delay heartbeats.
   */
  void onSignOfLife(ProcessId from) {
    if (detector.onSignOfLife(from)) {
      controllerMonitor.onHeartbeat(from.nodeId());
    }
  }

  /** Handles what a process, which may be this one, reports about itself. */
  public void onReport(ProcessId from, Heartbeat heartbeat) {
    List<LogEnd> ends = heartbeat.logEnds();
    detector.onHeartbeat(from, heartbeat.ready(), ends, heartbeat.knownVersion());
    detector.onDiskFull(from, heartbeat.diskFull());
    if (metadata.shards().isEmpty()) {
      Map<Integer, LogEnd> byShard = logEnds.computeIfAbsent(from.nodeId(), id -> new TreeMap<>());
      ends.forEach(end -> byShard.put(end.shard(), end));
      firstStarts.put(from.nodeId(), heartbeat.firstStarts());
    }
    placement.onReport(from.nodeId(), heartbeat, metadata);
    placement.onSite(from.nodeId(), standAside().isDistant(from.nodeId()));
    standAside().disks().onReport(from.nodeId(), heartbeat.disk());
    // A node that stands aside gets no leaders and no replicas. If only its links are at fault, it
    // keeps the replicas that it has for as long as they keep up with their leaders.
    boolean standsAside = detector.standAside().standsAside(from.nodeId());
    if (standsAside) {
      placement.avoid(from.nodeId());
      if (!heartbeat.disk().sick()) {
        placement.onFollowing(from.nodeId(), ends, metadata);
      }
    }
    if (standAside().isClosedToClients(from.nodeId())) {
      placement.avoidAsLeader(from.nodeId());
    }
    if (from.nodeId() == self) {
      // Tell the Raft member whether this node should leave the controller's role to another.
      gossip.quorum.standAside(standAside().yieldsControl(self));
    }
  }

  /** Notes that a process has announced its shutdown. */
  public void onLeaving(ProcessId process) {
    detector.onLeaving(process);
  }

  /** Handles a node's report that another process may have failed. */
  public void onHint(int from, ProcessId suspect) {
    detector.onHint(from, suspect);
  }

  /**
   * Returns the controller's id once, when the controller has been silent for too long. Otherwise
   * returns {@link NodeMetadata#NONE}.
   */
  int lostControllerOrNone(int elapsedTicks) {
    int controller = gossip.controllerOrNone();
    return controllerMonitor.isLost(controller, elapsedTicks) ? controller : NodeMetadata.NONE;
  }

  /**
   * Starts an election if the controller is silent and this node is the candidate to replace it.
   * The metadata quorum's own election timeout is longer.
   */
  void maybeCampaign() {
    int controller = gossip.controllerOrNone();
    boolean candidate = detector.candidateOrNone(controller, gossip.quorum.memberIds()) == self;
    if (!candidate) {
      campaignTicks = 0;
    } else if (campaignTicks == 0) {
      host.info(
          "The others have lost the controller, node " + controller + ": this one takes over");
      campaignTicks = Timeouts.CAMPAIGN_AGAIN_TICKS;
      gossip.quorum.campaign();
    }
  }

  /**
   * Does the controller's work if this node is the controller.
   *
   * @param elapsedTicks 0 when no time has passed but something else has changed
   */
  public void decide(int elapsedTicks) {
    boolean controller = gossip.isController();
    if (controller && !wasController) {
      if (!isAlone) {
        host.info("This node is the controller");
      }
      detector.onController(metadata);
      placement.reset();
    }
    if (!controller && wasController) {
      placement.reset();
    }
    wasController = controller;
    if (elapsedTicks > 0) {
      standAside().disks().tick();
      campaignTicks = Math.max(0, campaignTicks - 1);
      // A broken link has cut the controller off from a majority, and it may never notice.
      if (standAside().isCutOff(gossip.controllerOrNone())) {
        maybeCampaign();
      }
    }
    FeatureLevel.Raise raise = levelRise.tick(elapsedTicks);
    ticksUntilLevelRises = levelRise.remainingTicks();
    if (!controller) {
      return;
    }
    if (raise != null) {
      host.propose(raise, result -> {});
    }
    if (elapsedTicks > 0) {
      for (MetadataChange change : detector.tick(elapsedTicks)) {
        host.propose(change, result -> {});
      }
      if (!isAlone) {
        place(elapsedTicks);
      }
    }
    maybeCreateShards();
  }

  /**
   * Advances the time of placement, without the controller's other work, and proposes the changes
   * that placement plans. Call it only on the controller.
   */
  public void place(int elapsedTicks) {
    placement.tick(elapsedTicks, metadata).forEach(change -> host.propose(change, this::onPlaced));
  }

  /**
   * Handles the answer to a placement change. It may be refused because another change came first,
   * which the next plan takes into account.
   */
  private void onPlaced(@Nullable ChangeResult result) {
    placement.onAnswer();
    if (result instanceof ChangeResult.Refused refused) {
      host.info("No replica or leader is moved: " + refused.sentence());
    }
  }

  /**
   * Proposes the first shards of a new cluster, once every member is alive and has reported which
   * logs it already has.
   */
  private void maybeCreateShards() {
    if (isCreatingShards || !metadata.shards().isEmpty()) {
      return;
    }
    for (int member : members) {
      if (!metadata.isAlive(member) || !logEnds.containsKey(member)) {
        return;
      }
    }
    isCreatingShards = true;
    ReplicaChange.CreateShards change;
    try {
      change = InitialShards.create(members, self, logEnds, firstStarts);
    } catch (IllegalStateException impossible) {
      host.fail("The cluster cannot be made", impossible);
      return;
    }
    host.propose(
        change,
        result -> {
          isCreatingShards = false;
          if (result instanceof ChangeResult.Refused refused) {
            host.warn("The cluster's shards cannot be created: " + refused.sentence());
          }
        });
  }
}
