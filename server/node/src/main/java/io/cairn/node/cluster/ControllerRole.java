package io.cairn.node.cluster;

import io.cairn.node.shard.Shards;
import io.cairn.node.thread.FailStop;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.FailureDetector;
import io.cairn.replication.core.metadata.FeatureLevel;
import io.cairn.replication.core.metadata.LevelRise;
import io.cairn.replication.core.metadata.LogEnd;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.MetadataQuorum;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ReplicaChange;
import io.cairn.replication.core.metadata.StandAside;
import io.cairn.replication.core.placement.Placement;
import io.cairn.replication.core.record.Key;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node in the role of the controller, which decides which nodes have failed, creates the first
 * shards, and raises the feature level after an upgrade. Every node tracks the heartbeats that it
 * receives, so that it can take over, but decides only while it is the controller.
 *
 * <p>Used only by the cluster's thread.
 */
final class ControllerRole {
  private static final Logger LOG = LoggerFactory.getLogger(ControllerRole.class);

  /**
   * The shorter failure timeout for a process that another node cannot reach. It leaves time for a
   * heartbeat in transit to arrive.
   */
  private static final int HINT_TICKS = 4;

  /** 24 hours, in which an operator can still go back to the older version. */
  private static final long LEVEL_TICKS = TimeUnit.HOURS.toMillis(24) / Shards.TICK_MILLIS;

  private static final long LEVEL_AGAIN_TICKS = 5_000 / Shards.TICK_MILLIS;
  private static final int CAMPAIGN_AGAIN_TICKS = 60;

  private final int self;
  private final List<Integer> members;
  private final MetadataQuorum quorum;
  private final BiConsumer<MetadataChange, Consumer<@Nullable ChangeResult>> proposals;
  private final FailStop failStop;
  private final boolean isAlone;
  private final FailureDetector detector;
  private final ControllerWatch watch;
  private final PlacementRole placement = new PlacementRole();
  private final LevelRise levelRise = new LevelRise(LEVEL_TICKS, LEVEL_AGAIN_TICKS);
  private volatile long ticksUntilLevelRises = LevelRise.NEVER; // written by the cluster's thread
  private final Map<Integer, Map<Integer, LogEnd>> logEnds = new HashMap<>();
  private final Map<Integer, List<Key>> firstStarts = new HashMap<>();

  private ClusterMetadata metadata = ClusterMetadata.empty();
  private boolean wasController;
  private boolean creating;

  /** The ticks until this node may campaign again for the same reason. */
  private int campaignTicks;

  /**
   * @param members ids of the configured members of the metadata quorum, which hold the shards at
   *     first
   * @param timeoutTicks silence after which a node counts as failed
   * @param proposals proposes a change, and passes on the result, or null if there was none
   * @param isAlone true for a standalone node, which is always the controller
   */
  ControllerRole(
      int self,
      List<Integer> members,
      int timeoutTicks,
      MetadataQuorum quorum,
      BiConsumer<MetadataChange, Consumer<@Nullable ChangeResult>> proposals,
      FailStop failStop,
      boolean isAlone) {
    this.self = self;
    this.members = members;
    this.quorum = quorum;
    this.proposals = proposals;
    this.failStop = failStop;
    this.isAlone = isAlone;
    detector = new FailureDetector(timeoutTicks, Math.min(HINT_TICKS, timeoutTicks));
    watch = new ControllerWatch(self, timeoutTicks);
  }

  void onMetadata(ClusterMetadata newer) {
    metadata = newer;
    detector.onMetadata(newer);
    watch.onPatience(newer.patience());
    levelRise.onMetadata(newer);
  }

  /**
   * Returns the ticks until the feature level rises automatically, or {@link LevelRise#NEVER}. Any
   * thread.
   */
  long ticksUntilLevelRises() {
    return ticksUntilLevelRises;
  }

  /** See {@link PlacementRole#plan}. Any thread. */
  Placement.Plan placementPlan() {
    return placement.plan();
  }

  StandAside standAside() {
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
    watch.onHeartbeat(from.nodeId());
    for (ProcessId suspect : heartbeat.suspects()) {
      onHint(from.nodeId(), suspect);
    }
    maybeCampaign();
  }

  /** See {@link FailureDetector#onSignOfLife}. */
  void onSignOfLife(ProcessId from) {
    if (detector.onSignOfLife(from)) {
      watch.onHeartbeat(from.nodeId());
    }
  }

  /** Handles what a process, which may be this one, reports about itself. */
  void onReport(ProcessId from, Heartbeat heartbeat) {
    List<LogEnd> ends = heartbeat.logEnds();
    detector.onHeartbeat(
        from.nodeId(),
        from.storeId(),
        from.incarnation(),
        heartbeat.ready(),
        ends,
        heartbeat.knownVersion());
    detector.onDiskFull(from.nodeId(), from.storeId(), from.incarnation(), heartbeat.diskFull());
    if (metadata.shards().isEmpty()) {
      Map<Integer, LogEnd> byShard = logEnds.computeIfAbsent(from.nodeId(), id -> new HashMap<>());
      ends.forEach(end -> byShard.put(end.shard(), end));
      firstStarts.put(from.nodeId(), heartbeat.firstStarts());
    }
    placement.onReport(from.nodeId(), heartbeat, metadata);
    placement.onSite(from.nodeId(), standAside().isDistant(from.nodeId()));
    detector.sickDisks().onReport(from.nodeId(), heartbeat.disk());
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
      quorum.standAside(standAside().yieldsControl(self));
    }
  }

  void onLeaving(ProcessId process) {
    detector.onLeaving(process.nodeId(), process.storeId(), process.incarnation());
  }

  /** Handles a node's report that another process may have failed. */
  void onHint(int from, ProcessId suspect) {
    detector.onHint(from, suspect.nodeId(), suspect.storeId(), suspect.incarnation());
  }

  /**
   * Returns the controller's id once, when the controller has been silent for too long. Otherwise
   * returns {@link NodeMetadata#NONE}.
   */
  int lostControllerOrNone(int elapsedTicks) {
    int controller = quorum.controllerOrNone();
    return watch.isLost(controller, elapsedTicks) ? controller : NodeMetadata.NONE;
  }

  /**
   * Starts an election if the controller is silent and this node is the candidate to replace it.
   * The metadata quorum's own election timeout is longer.
   */
  void maybeCampaign() {
    int controller = quorum.controllerOrNone();
    boolean candidate = detector.candidateOrNone(controller, quorum.memberIds()) == self;
    if (!candidate) {
      campaignTicks = 0;
    } else if (campaignTicks == 0) {
      LOG.info("The others have lost the controller, node {}: this one takes over", controller);
      campaignTicks = CAMPAIGN_AGAIN_TICKS;
      quorum.campaign();
    }
  }

  /**
   * Does the controller's work if this node is the controller.
   *
   * @param elapsedTicks 0 when no time has passed but something else has changed
   */
  void decide(int elapsedTicks) {
    boolean controller = quorum.isController();
    if (controller && !wasController) {
      if (!isAlone) {
        LOG.info("This node is the controller");
      }
      detector.onController(metadata);
      placement.reset();
    }
    if (!controller && wasController) {
      placement.reset();
    }
    wasController = controller;
    if (elapsedTicks > 0) {
      detector.sickDisks().tick();
      campaignTicks = Math.max(0, campaignTicks - 1);
      if (standAside().isCutOff(quorum.controllerOrNone())) {
        maybeCampaign();
      }
    }
    FeatureLevel.Raise raise = levelRise.tick(elapsedTicks);
    ticksUntilLevelRises = levelRise.remainingTicks();
    if (!controller) {
      return;
    }
    if (raise != null) {
      proposals.accept(raise, result -> {});
    }
    if (elapsedTicks > 0) {
      for (MetadataChange change : detector.tick(elapsedTicks)) {
        LOG.debug("The controller proposes {}", change);
        proposals.accept(change, result -> {});
      }
      if (!isAlone) {
        placement
            .tick(elapsedTicks, metadata)
            .forEach(change -> proposals.accept(change, this::onPlaced));
      }
    }
    maybeCreateShards();
  }

  /**
   * Handles the answer to a placement change. It may be refused because another change came first,
   * which the next plan takes into account.
   */
  private void onPlaced(@Nullable ChangeResult result) {
    placement.onAnswer();
    if (result instanceof ChangeResult.Refused refused) {
      LOG.info("No replica or leader is moved: {}", refused.sentence());
    }
  }

  private void maybeCreateShards() {
    if (creating || !metadata.shards().isEmpty()) {
      return;
    }
    for (int member : members) {
      NodeMetadata node = metadata.nodes().get(member);
      if (node == null || !node.alive() || !logEnds.containsKey(member)) {
        return;
      }
    }
    creating = true;
    ReplicaChange.CreateShards change;
    try {
      change = FirstShards.create(members, self, logEnds, firstStarts);
    } catch (IllegalStateException impossible) {
      failStop.fail("The cluster cannot be made", impossible);
      return;
    }
    proposals.accept(
        change,
        result -> {
          creating = false;
          if (result instanceof ChangeResult.Refused refused) {
            LOG.warn("The cluster's shards cannot be created: {}", refused.sentence());
          }
        });
  }
}
