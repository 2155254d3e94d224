package io.cairn.replication.simulator.node;

import io.cairn.replication.core.cluster.ControllerHost;
import io.cairn.replication.core.cluster.ControllerRole;
import io.cairn.replication.core.cluster.Heartbeat;
import io.cairn.replication.core.cluster.MetadataGossip;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.IsrBatch;
import io.cairn.replication.core.metadata.IsrChange;
import io.cairn.replication.core.metadata.IsrChange.AlterIsr;
import io.cairn.replication.core.metadata.IsrChange.ForceLeader;
import io.cairn.replication.core.metadata.IsrChange.Transfer;
import io.cairn.replication.core.metadata.MergeChange;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeChange;
import io.cairn.replication.core.metadata.NodeChange.Register;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.QuorumView;
import io.cairn.replication.core.metadata.ReplicaChange;
import io.cairn.replication.core.metadata.ReplicaChange.RemoveReplica;
import io.cairn.replication.core.metadata.ShardBatch;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.simulator.check.FolderTruth;
import io.cairn.replication.simulator.world.Event;
import io.cairn.replication.simulator.world.Failure;
import io.cairn.replication.simulator.world.Network;
import io.cairn.replication.simulator.world.Trait;
import io.cairn.replication.simulator.world.World;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The metadata quorum and its controller, simulated as one network endpoint. It orders and persists
 * changes, notifies the nodes, and runs the product's {@link ControllerRole}. While the controller
 * is away it does nothing.
 *
 * <p>In the liveness mode the nodes do all this themselves ({@link MemberWiring}), and this class
 * only keeps what they have agreed.
 */
public final class Authority {
  private static final int TICK_MICROS = 50_000;
  private static final int RECENT_VERSIONS = 8;
  private static final int ANSWER_MICROS = 1_000_000;

  /** In runs of planned moves, a former leader may hear of its move this much later than others. */
  private static final int LATEST_METADATA_MICROS = 40_000;

  private final Cluster cluster;

  private final World world;
  private ClusterMetadata metadata = ClusterMetadata.empty();

  /** The latest versions, newest first. */
  private final List<ClusterMetadata> recent = new ArrayList<>(List.of(metadata));

  private final ControllerRole controller;
  private long awayUntilMicros;
  private boolean away;
  private Consumer<MetadataChange> onAgreed = change -> {};

  Authority(Cluster cluster) {
    this.cluster = cluster;
    world = cluster.world;
    Surroundings around = new Surroundings();
    MetadataGossip gossip = new MetadataGossip(NodeMetadata.NONE, around, () -> 0);
    controller =
        new ControllerRole(
            NodeMetadata.NONE, cluster.voters(), world.shape.timeouts(), true, gossip, around);
  }

  ClusterMetadata metadata() {
    return metadata;
  }

  /** Returns one of the latest versions, as a member of the quorum that lags behind would. */
  ClusterMetadata anyRecent() {
    return world.chance.pick(recent);
  }

  /** True unless placement still moves or merges shards. */
  public boolean isAtRest() {
    return controller.placementPlan().changes().isEmpty();
  }

  /**
   * @param onAgreed gets each change that has taken effect
   */
  public void start(Consumer<MetadataChange> onAgreed) {
    this.onAgreed = onAgreed;
    world.schedule(world.chance.between(1, TICK_MICROS), this::tick);
  }

  /** Like {@link #start}, but leaves the controller's work to the nodes. */
  public void listen(Consumer<MetadataChange> onAgreed) {
    this.onAgreed = onAgreed;
  }

  /** Makes the controller unavailable for the given time. */
  public void goAway(long micros) {
    away = true;
    awayUntilMicros = Math.max(awayUntilMicros, world.nowMicros() + micros);
    world.log(() -> "controller is away");
  }

  public void endFaults() {
    awayUntilMicros = 0;
  }

  private boolean isAway() {
    if (away && world.nowMicros() >= awayUntilMicros) {
      away = false;
      world.log(() -> "a controller is there");
    }
    return away;
  }

  private void tick() {
    world.schedule(TICK_MICROS, this::tick);
    controller.decide(1);
  }

  /** Returns the receiver of an answer. It passes on the first, or null if none comes in time. */
  static Consumer<ChangeResult> answerOrNull(
      BiConsumer<Integer, Runnable> timer, Consumer<@Nullable ChangeResult> then) {
    Queue<Consumer<@Nullable ChangeResult>> waiting = new ArrayDeque<>(List.of(then));
    Consumer<@Nullable ChangeResult> once =
        result -> {
          if (!waiting.isEmpty()) {
            waiting.remove().accept(result);
          }
        };
    timer.accept(ANSWER_MICROS, () -> once.accept(null));
    return once;
  }

  // Messages from nodes

  public void onProposal(MetadataChange change, Consumer<ChangeResult> answer) {
    if (world.shape.has(Trait.LASTING_FAULT)) {
      cluster.member(world.chance.between(1, world.shape.nodes())).quorum.propose(change, answer);
    } else if (change instanceof MergeChange.Merge merge && maybeMoveHeir(merge)) {
      world.schedule(world.chance.between(1, 30_000), () -> onProposal(change, answer));
    } else if (!isAway()) {
      answer.accept(apply(change));
    }
  }

  /** Sometimes the neighbour begins another epoch just before a merge would be agreed. */
  private boolean maybeMoveHeir(MergeChange.Merge merge) {
    ShardMetadata shard = metadata.shards().get(merge.shard());
    ShardKeys.MergePlan plan = shard == null ? null : shard.keys().mergePlan();
    ShardMetadata heir = plan == null ? null : metadata.heirOrNull(plan);
    if (heir == null
        || isAway()
        || !world.shape.has(Trait.STRIKES_AT_RESHAPING)
        || !world.chance.perMille(300)) {
      return false;
    }
    apply(new Transfer(heir.shard(), heir.epoch(), world.chance.pick(heir.isr()).nodeId()));
    return true;
  }

  void onHeartbeat(SimulatedProcess process, Heartbeat heartbeat) {
    controller.onReport(process.self(), heartbeat);
    if (!isAway() && heartbeat.knownVersion() < metadata.version()) {
      tell(process.node());
    }
  }

  void onHint(int reporter, ProcessId of) {
    controller.onHint(reporter, of);
  }

  void onLeaving(ProcessId from) {
    controller.onLeaving(from);
  }

  /** Applies a change that the nodes' own quorum has committed, and will pass on. */
  ChangeResult commit(MetadataChange change) {
    return apply(change, List::of);
  }

  public ChangeResult apply(MetadataChange change) {
    return apply(change, cluster::machines);
  }

  private ChangeResult apply(MetadataChange change, Supplier<List<SimulatedNode>> listeners) {
    ChangeResult result = cluster.parts.apply(metadata, change);
    if (change instanceof Register register
        && result instanceof ChangeResult.Applied
        && cluster.second.isHarmful(register)) {
      return new ChangeResult.Refused(ChangeResult.Refusal.NODE_RUNS, "an operator has noticed");
    }
    for (MetadataChange part : partsOf(change)) {
      if (part instanceof RemoveReplica remove
          && result instanceof ChangeResult.Applied removed
          && !world.shape.has(Trait.FORCED_LEADERS)
          && !hasADisk(removed.metadata(), remove.shard())) {
        return result; // no operator would remove the last replica with an intact disk
      }
    }
    switch (result) {
      case ChangeResult.Applied applied when applied.metadata().version() > metadata.version() -> {
        if (change instanceof Register register) {
          cluster.second.onRegistered(register, metadata.nodes().get(register.process().nodeId()));
        }
        metadata = applied.metadata();
        recent.add(0, metadata);
        recent.subList(Math.min(RECENT_VERSIONS, recent.size()), recent.size()).clear();
        world.log(() -> "agreed " + change + ": " + Descriptions.metadata(metadata));
        cluster.truth.onMetadata(metadata);
        world.countIf(
            change instanceof MergeChange.PlanMerge merge && merge.plan() == null,
            Event.MERGES_GIVEN_UP);
        world.countIf(partsOf(change).size() > 1, Event.SHARD_BATCHES);
        if (change instanceof ForceLeader force) {
          world.count(Event.FORCED_LEADERS);
          NodeDisk disk = cluster.node(force.target()).disk();
          Folder folder = disk.folders.get(force.shard());
          cluster
              .truth
              .shard(force.shard())
              .onForced(
                  folder == null
                      ? new FolderTruth(cluster.truth.shard(force.shard()))
                      : folder.truth);
        }
        controller.onMetadata(metadata);
        listeners.get().forEach(this::tell);
        onAgreed.accept(change);
      }
      case ChangeResult.Refused refused
          when !(change instanceof AlterIsr || change instanceof IsrBatch) ->
          world.log(() -> "refused " + change + ": " + refused.refusal());
      case ChangeResult.Applied _, ChangeResult.Refused _ -> {}
    }
    return result;
  }

  /** Returns the changes in a batch, or else the change itself. */
  public static List<? extends MetadataChange> partsOf(MetadataChange change) {
    return change instanceof ShardBatch batch ? batch.parts() : List.of(change);
  }

  /** True if an in-sync replica still has its disk. */
  private boolean hasADisk(ClusterMetadata after, int number) {
    ShardMetadata shard = after.shards().get(number);
    return shard == null || shard.isr().stream().anyMatch(member -> cluster.holds(member, number));
  }

  private void tell(SimulatedNode node) {
    ClusterMetadata newest = metadata;
    Runnable send =
        () ->
            world.network.deliver(
                Network.AUTHORITY,
                node.place(),
                () -> node.run(process -> process.onMetadata(newest)));
    if (world.shape.has(Trait.PLANNED_MOVES)) {
      world.schedule(world.chance.between(1, LATEST_METADATA_MICROS), send);
    } else {
      send.run();
    }
  }

  /** The controller's quorum, which has no elections, and its I/O. */
  private final class Surroundings implements QuorumView, ControllerHost {
    @Override
    public ClusterMetadata current() {
      return metadata;
    }

    @Override
    public boolean isController() {
      return !isAway();
    }

    @Override
    public int controllerOrNone() {
      return NodeMetadata.NONE;
    }

    @Override
    public List<Integer> memberIds() {
      return List.of();
    }

    /** The operator creates the shards that the run needs. A move may be late or lost. */
    @Override
    public void propose(MetadataChange change, Consumer<@Nullable ChangeResult> then) {
      switch (change) {
        case NodeChange _, IsrChange.Elect _, IsrBatch _ -> then.accept(apply(change));
        case ReplicaChange.CreateShards _ -> {}
        default -> {
          Consumer<ChangeResult> answer = answerOrNull(world::schedule, then);
          world.network.deliver(() -> onProposal(change, answer));
        }
      }
    }

    @Override
    public void info(String sentence) {
      world.log(() -> "controller: " + sentence);
    }

    @Override
    public void warn(String sentence) {
      info(sentence);
    }

    @Override
    public void fail(String what, RuntimeException why) {
      throw new Failure(what + ": " + why);
    }
  }
}
