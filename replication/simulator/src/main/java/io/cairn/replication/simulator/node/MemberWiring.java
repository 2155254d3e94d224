package io.cairn.replication.simulator.node;

import io.cairn.replication.core.Timeouts;
import io.cairn.replication.core.cluster.ClusterConnectivity;
import io.cairn.replication.core.cluster.ClusterHost;
import io.cairn.replication.core.cluster.ClusterMember;
import io.cairn.replication.core.cluster.Heartbeat;
import io.cairn.replication.core.cluster.IdleDetector;
import io.cairn.replication.core.cluster.LinkStatus;
import io.cairn.replication.core.cluster.MetadataGossip;
import io.cairn.replication.core.cluster.NodeUsage;
import io.cairn.replication.core.cluster.Readiness;
import io.cairn.replication.core.link.LinkReport;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.DiskHealth;
import io.cairn.replication.core.metadata.IsrBatch;
import io.cairn.replication.core.metadata.IsrChange.AlterIsr;
import io.cairn.replication.core.metadata.LogEnd;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ReplicaChange;
import io.cairn.replication.core.metadata.StandAsidePolicy;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.PeerMessage;
import io.cairn.replication.simulator.world.Failure;
import io.cairn.replication.simulator.world.Shape;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The wiring of the liveness mode, in which each process runs the product's {@link ClusterMember}.
 * This class is its I/O, as Membership is in a real node.
 */
public final class MemberWiring implements Wiring, ClusterHost {
  private static final int PROBE_TICKS = 10;

  /** A load balancer acts on the probe only this often. */
  private static final int GATE_TICKS = 60;

  final SimulatedProcess process;
  final RaftMember quorum;
  final PeerLinks links;
  final ClusterMember member;

  private final Cluster cluster;
  private final MetadataGossip gossip;
  private final IdleDetector idleness;

  /** The processes whose replicas have sent something since the last tick, by node. */
  private final SortedMap<Integer, ProcessId> senders = new TreeMap<>();

  private ClusterMetadata metadata = ClusterMetadata.empty();
  private final ClusterConnectivity connectivity = new ClusterConnectivity();
  private List<String> readinessProblems = List.of(Readiness.NOT_TAKEN_IN);
  private boolean isGateOpen;
  private long ticks;
  private int sleptTicks;

  MemberWiring(SimulatedProcess process) {
    this.process = process;
    cluster = process.cluster;
    quorum = new RaftMember(process);
    links = new PeerLinks(this);
    gossip = new MetadataGossip(process.nodeId(), quorum, process::nanos);
    Timeouts timeouts = process.world.shape.timeouts();
    idleness = new IdleDetector(timeouts.failureTicks());
    member =
        new ClusterMember(
            new ClusterMember.Setup(
                process.self(),
                cluster.voters(),
                cluster.environment.firstStarts(),
                timeouts,
                LinkReport.Distant.UNSET,
                true),
            gossip,
            idleness,
            this,
            cluster.parts.reportsLinks(process.nodeId()) ? links : null);
  }

  public ClusterMetadata metadata() {
    return metadata;
  }

  public StandAsidePolicy standAside() {
    return member.controller().standAside();
  }

  public void campaign() {
    quorum.campaign();
  }

  public LinkStatus linkStatus() {
    return member.links();
  }

  public boolean isController() {
    return gossip.isController();
  }

  public boolean isResting() {
    return idleness.isResting();
  }

  /** Returns the answer to the last readiness probe. */
  public List<String> readinessProblems() {
    return readinessProblems;
  }

  public boolean acceptsClients() {
    return !cluster.environment.isGated(process.nodeId()) || isGateOpen;
  }

  private List<String> probe() {
    int self = process.nodeId();
    return Readiness.problems(
        process.self(),
        true,
        metadata,
        cluster.voters(),
        Set.of(),
        connectivity.outdatedReasons(self, linkStatus(), metadata, nanos()),
        linkStatus().aside().get(self),
        shard -> {
          RunningReplica replica = process.shards().replicaOrNull(shard);
          return replica != null && Readiness.keepsUp(replica.status(), nanos());
        });
  }

  /**
   * Lets time pass for this controller's placement alone, with a new report of each running node.
   * Returns true if it proposes something.
   */
  public boolean skip(int skippedTicks) {
    for (SimulatedNode node : cluster.nodes()) {
      SimulatedProcess other = node.processOrNull();
      if (other != null) {
        other.agent().measure();
        member.controller().onReport(other.self(), other.agent().heartbeat());
      }
    }
    member.controller().place(skippedTicks);
    return !member.controller().placementPlan().changes().isEmpty();
  }

  // For the process

  @Override
  public void tick() {
    quorum.tick();
    links.maintain();
    idleness.onTick();
    if (++sleptTicks >= (idleness.isResting() ? Timeouts.HEARTBEAT_TICKS : 1)) {
      senders.values().forEach(member::onSignOfLife);
      senders.clear();
      member.tick(idleness.isResting() ? sleptTicks : 1);
      sleptTicks = 0;
    }
    if (++ticks % PROBE_TICKS == 0) {
      readinessProblems = probe();
    }
    if (ticks % GATE_TICKS == 0) {
      isGateOpen = readinessProblems.isEmpty();
    }
  }

  @Override
  public void onInput(Input input) {
    if (!(input instanceof Input.Flushed)) { // a simulated store also flushes while it is unused
      idleness.onInput(input);
    }
  }

  @Override
  public void askForMetadata() {} // the quorum sends it

  @Override
  public void onMetadata(ClusterMetadata newer) {
    if (newer.version() > metadata.version()) {
      metadata = newer;
      newer.nodes().keySet().forEach(links::connect);
      idleness.disturb();
      member.onMetadata(newer);
    }
  }

  @Override
  public void propose(MetadataChange change, Consumer<@Nullable ChangeResult> then) {
    if (change instanceof ReplicaChange.CreateShards
        && cluster.environment.firstStarts().isEmpty()) {
      return; // the operator creates those that the run needs
    }
    process.log(() -> "proposes " + change);
    if (change instanceof IsrBatch batch) {
      batch.changes().forEach(isr -> cluster.truth.shard(isr.shard()).onProposal(isr));
    }
    idleness.disturb();
    Consumer<ChangeResult> answer = Authority.answerOrNull(process::schedule, then);
    Consumer<ChangeResult> onResult =
        result -> {
          if (result instanceof ChangeResult.Applied applied) {
            process.onMetadata(applied.metadata());
          }
          answer.accept(result);
        };
    process.moves.prepare(
        change,
        () -> quorum.propose(change, result -> process.schedule(0, () -> onResult.accept(result))));
  }

  @Override
  public void proposeIsr(int shard, @Nullable AlterIsr change) {
    if (change == null || cluster.parts.keepsMajority()) {
      member.proposeIsr(shard, change);
    } else {
      propose(new IsrBatch(List.of(change), List.of()));
    }
  }

  @Override
  public void leave() {
    member.leave();
  }

  @Override
  public void send(ProcessId to, int shard, PeerMessage message) {
    long bytes = 0;
    if (message instanceof PeerMessage.Append append) {
      for (LogRecord record : append.records()) {
        bytes += (long) Shape.BYTE_SCALE * record.lengthBytes();
      }
    }
    links.send(
        to.nodeId(),
        bytes,
        other -> {
          if (other.process.self().equals(to)) {
            other.senders.put(process.nodeId(), process.self());
            other.process.hear(shard, new Input.Received(process.self(), message));
          }
        });
  }

  @Override
  public void sendOnce(SimulatedNode to, Runnable arrival) {
    links.send(to.id(), 0, other -> arrival.run());
  }

  @Override
  public void call(SimulatedNode to, Consumer<Executor> request) {
    links.to(to.id()).call(request);
  }

  // For the member

  @Override
  public long nanos() {
    return process.nanos();
  }

  @Override
  public boolean isReady() {
    return process.isReady();
  }

  @Override
  public List<LogEnd> logEnds() {
    return process.agent().logEnds();
  }

  @Override
  public boolean isDiskFull() {
    return process.agent().isDiskFull();
  }

  @Override
  public boolean isShortOfSpace() {
    return isDiskFull();
  }

  @Override
  public NodeUsage usage() {
    return process.agent().usage();
  }

  @Override
  public DiskHealth.Report diskHealth() {
    return process.agent().diskHealth();
  }

  @Override
  public void sendHeartbeat(int nodeId, Heartbeat heartbeat) {
    links
        .to(nodeId)
        .sendHeartbeat(other -> {
          if (heartbeat.hasNews()) {
            other.idleness.disturb();
          }
          other.member.onHeartbeat(process.self(), heartbeat);
        });
  }

  @Override
  public void sendGossip(int nodeId, Heartbeat heartbeat, @Nullable ClusterMetadata newer) {
    links
        .to(nodeId)
        .sendHeartbeat(other -> {
          other.gossip.onController(process.nodeId());
          if (newer != null) {
            other.onGossip(newer);
          }
        });
    sendHeartbeat(nodeId, heartbeat);
  }

  @Override
  public void relay(ProcessId to, ClusterMetadata newer) {
    links.send(to.nodeId(), 0, other -> other.onGossip(newer));
  }

  private void onGossip(ClusterMetadata told) {
    gossip.onMetadata(told);
    process.onMetadata(told);
  }

  @Override
  public void info(String sentence) {
    process.log(() -> sentence);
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
