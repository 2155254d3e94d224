package io.cairn.replication.simulator.node;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.link.LinkReport;
import io.cairn.replication.core.link.LinkView;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.FailureDetector;
import io.cairn.replication.core.metadata.IsrChange.AlterIsr;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.StandAside;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.PeerMessage;
import io.cairn.replication.simulator.world.Shape;
import io.cairn.replication.simulator.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The wiring of the liveness mode. Each node is a member of the metadata quorum, measures its links
 * and has a {@link FailureDetector} of its own. This class connects them as the product's
 * ControllerRole, Heartbeats and Links do, and must follow when those change.
 */
public final class ClusterMember implements Wiring {
  private static final int NONE = NodeMetadata.NONE;
  private static final int TICKS_PER_SECOND = 20;
  private static final int RATE_TICKS = 40;
  private static final int TICKS_PER_HEARTBEAT = 2;
  private static final int TICKS_PER_HEARTBEAT_TO_ALL = 10;
  private static final int MOST_HEARTBEATS_BEHIND = 20;
  private static final int HEARSAY_TICKS = 40;
  private static final int CAMPAIGN_AGAIN_TICKS = 60;

  final RaftMember quorum;

  private final SimulatedProcess process;
  private final Cluster cluster;
  private final World world;
  private final int self;
  private final boolean reportsLinks;
  private final List<Integer> members;
  private final SortedMap<Integer, PeerLink> links = new TreeMap<>();
  private final FailureDetector detector;
  private final StandAside standAside;
  private final Placer placer;

  /** The nodes whose replicas have sent something since the last tick. */
  private final SortedSet<Integer> senders = new TreeSet<>();

  private final Map<Integer, Integer> heartbeatsBehind = new TreeMap<>();
  private ClusterMetadata metadata = ClusterMetadata.empty();
  private LinkReport reported = new LinkReport(List.of(), 0);
  private long ticks;
  private long sentBytes;
  private long sentBytesPerSecond;
  private int toldController = NONE;
  private long toldUntilTick;
  private int watchedController = NONE;
  private int controllerSilentTicks;
  private boolean wasController;
  private int campaignTicks;

  ClusterMember(SimulatedProcess process) {
    this.process = process;
    cluster = process.cluster;
    world = process.world;
    self = process.nodeId();
    reportsLinks = cluster.parts.reportsLinks(self);
    members = cluster.nodes().stream().map(SimulatedNode::id).toList();
    members.stream()
        .filter(id -> id != self)
        .forEach(id -> links.put(id, new PeerLink(cluster, self, id)));
    quorum = new RaftMember(process);
    detector = new FailureDetector(world.shape.timeoutTicks(), world.shape.hintTicks());
    standAside = detector.standAside();
    placer = new Placer(world);
  }

  public ClusterMetadata metadata() {
    return metadata;
  }

  public StandAside standAside() {
    return standAside;
  }

  public void campaign() {
    quorum.campaign();
  }

  private int controllerOrNone() {
    return ticks < toldUntilTick ? toldController : quorum.controllerOrNone();
  }

  private PeerLink link(int nodeId) {
    return Invariant.checkPresent(links.get(nodeId), "a link");
  }

  private ProcessId processOf(int nodeId) {
    return cluster.member(nodeId).process.self();
  }

  @Override
  public void tick() {
    ticks++;
    quorum.tick();
    links.values().forEach(PeerLink::tick);
    if (ticks % TICKS_PER_HEARTBEAT == 0) {
      if (reportsLinks) {
        probe();
        standAside.tick(TICKS_PER_HEARTBEAT, new StandAside.Quorum(controllerOrNone(), members));
      }
      sendHeartbeat(NONE);
    } else if (reportsLinks) {
      links.values().stream()
          .filter(link -> link.meter.hasLosses())
          .forEach(link -> link.probe(null));
    }
    for (int sender : senders) {
      if (detector.onSignOfLife(processOf(sender))) {
        onHeard(sender);
      }
    }
    senders.clear();
    watchController();
    decide();
  }

  // Links

  private void probe() {
    sentBytesPerSecond +=
        Math.floorDiv(
            TICKS_PER_SECOND * sentBytes - TICKS_PER_HEARTBEAT * sentBytesPerSecond, RATE_TICKS);
    sentBytes = 0;
    LinkReport report = measure();
    boolean isDue = ticks % LinkView.TICKS_PER_REPORT == 0 || report.hasNewsSince(reported);
    if (isDue) {
      reported = report;
      process.log(
          () ->
              "reports "
                  + report.links()
                  + ", aside "
                  + members.stream().filter(standAside::standsAside).toList());
    }
    links.values().forEach(link -> link.probe(isDue ? report : null));
  }

  /** All members count as long-standing voters, which saves each run five seconds. */
  private LinkReport measure() {

    List<LinkReport.Link> measured = new ArrayList<>();
    for (PeerLink link : links.values()) {

      measured.add(link.meter.report(standAside.timeoutTicks(), quorum.reaches(link.peer)));
    }
    LinkReport report = new LinkReport(measured, sentBytesPerSecond);
    standAside.view().onReport(self, report);
    return report;
  }

  void onProbe(int from, @Nullable LinkReport report) {
    link(from).meter.onHeard();
    if (report != null) {
      standAside.view().onReport(from, report);
    }
  }

  void onConnected(int peer) {
    process.hear(new Input.PeerConnected(processOf(peer)));
  }

  void onClosed(int peer) {
    process.hear(new Input.PeerDisconnected(processOf(peer)));
    suspect(peer);
  }

  // Heartbeats

  void suspect(int nodeId) {
    NodeMetadata node = metadata.nodes().get(nodeId);
    if (node != null && (node.alive() || nodeId == controllerOrNone())) {
      onHint(self, nodeId);
      sendHeartbeat(nodeId);
      maybeCampaign();
    }
  }

  private void sendHeartbeat(int suspect) {
    Heartbeat heartbeat = process.agent().heartbeat();
    onReport(self, heartbeat);
    quorum.standAside(standAside.yieldsControl(self));
    int controller = controllerOrNone();
    boolean toAll =
        controller == self
            || controller == NONE
            || suspect != NONE
            || ticks % TICKS_PER_HEARTBEAT_TO_ALL == 0;
    ClusterMetadata known = metadata;
    for (PeerLink link : links.values()) {
      ClusterMember other = cluster.member(link.peer);
      if (toAll || link.peer == controller) {
        if (quorum.isController()
            && heartbeatsBehind.getOrDefault(link.peer, 0) >= MOST_HEARTBEATS_BEHIND) {
          link.sendHeartbeat(() -> other.onHearsay(self, known));
        }
        link.sendHeartbeat(() -> other.onHeartbeat(self, heartbeat, suspect));
      }
    }
  }

  private void onHeartbeat(int from, Heartbeat heartbeat, int suspect) {
    ClusterMetadata known = metadata;
    if (standAside.isCutOff(from)
        && standAside.view().hasReport(from)
        && heartbeat.knownVersion() < known.version()) {
      send(from, 0, () -> cluster.member(from).process.onMetadata(known));
    }
    if (heartbeat.ready() && heartbeat.knownVersion() < metadata.version()) {
      heartbeatsBehind.merge(from, 1, Integer::sum);
    } else {
      heartbeatsBehind.remove(from);
    }
    onReport(from, heartbeat);
    onHeard(from);
    if (suspect != NONE) {
      onHint(from, suspect);
    }
    maybeCampaign();
  }

  private void onHearsay(int controller, ClusterMetadata told) {
    toldController = controller;
    toldUntilTick = ticks + HEARSAY_TICKS;
    process.onMetadata(told);
  }

  private void onReport(int from, Heartbeat heartbeat) {
    heartbeat.reportTo(detector, placer, processOf(from));
  }

  private void onHint(int reporter, int nodeId) {
    ProcessId suspect = processOf(nodeId);
    detector.onHint(reporter, nodeId, suspect.storeId(), suspect.incarnation());
  }

  // The controller

  private void onHeard(int nodeId) {
    if (nodeId == watchedController) {
      controllerSilentTicks = 0;
    }
  }

  private void watchController() {
    int controller = controllerOrNone();
    if (controller != watchedController) {
      watchedController = controller;
      controllerSilentTicks = 0;
    } else if (controller != self && ++controllerSilentTicks == standAside.timeoutTicks()) {
      suspect(controller);
    }
  }

  private void maybeCampaign() {
    boolean candidate = detector.candidateOrNone(controllerOrNone(), members) == self;
    if (!candidate) {
      campaignTicks = 0;
    } else if (campaignTicks == 0) {
      campaignTicks = CAMPAIGN_AGAIN_TICKS;
      process.log(() -> "campaigns");
      quorum.campaign();
    }
  }

  private void decide() {
    if (quorum.isController() && !wasController) {
      detector.onController(metadata);
    }
    wasController = quorum.isController();
    detector.sickDisks().tick();
    campaignTicks = Math.max(0, campaignTicks - 1);
    if (standAside.isCutOff(controllerOrNone())) {
      maybeCampaign();
    }
    if (wasController) {
      detector.tick().forEach(this::propose);
      placer.tick(metadata).forEach(this::propose);
    }
  }

  // For the process

  @Override
  public void askForMetadata() {} // the quorum sends it

  @Override
  public void onMetadata(ClusterMetadata newer) {
    metadata = newer;
    detector.onMetadata(newer);
  }

  @Override
  public void propose(MetadataChange change) {
    propose(change, result -> {});
  }

  @Override
  public void propose(MetadataChange change, Consumer<ChangeResult> onAnswer) {
    process.log(() -> "proposes " + change);
    quorum.propose(
        change,
        result ->
            process.schedule(
                0,
                () -> {
                  if (result instanceof ChangeResult.Applied applied) {
                    process.onMetadata(applied.metadata());
                  }
                  onAnswer.accept(result);
                }));
  }

  @Override
  public @Nullable AlterIsr amendOrNull(AlterIsr change) {
    if (!reportsLinks) {
      return change;
    }
    measure();
    return cluster.parts.keepMajorityOrNull(standAside, change);
  }

  @Override
  public void send(ProcessId to, int shard, PeerMessage message) {
    long bytes = 0;
    if (message instanceof PeerMessage.Append append) {
      for (LogRecord record : append.records()) {
        bytes += (long) Shape.BYTE_SCALE * record.lengthBytes();
      }
    }
    sentBytes += bytes;
    ClusterMember other = cluster.member(to.nodeId());
    send(
        to.nodeId(),
        bytes,
        () -> {
          other.senders.add(self);
          other.process.hear(shard, new Input.Received(process.self(), message));
        });
  }

  private void send(int nodeId, long bytes, Runnable arrival) {
    if (nodeId == self) {
      process.schedule(process.handOffMicros(), arrival);
    } else {
      link(nodeId).send(bytes, arrival);
    }
  }

  @Override
  public void sendOnce(SimulatedNode to, Runnable arrival) {
    send(to.id(), 0, arrival);
  }

  @Override
  public void call(SimulatedNode to, Consumer<Executor> request) {
    link(to.id()).call(request);
  }
}
