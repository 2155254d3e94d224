package io.cairn.replication.core.metadata;

import io.cairn.replication.core.Invariant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Decides for the controller which nodes have failed and which are back. It also takes the
 * leadership from nodes that have a full disk or a closed client port, or {@linkplain
 * StandAsidePolicy stand aside}, if another replica can lead. A decision is a guess; a wrong one
 * costs an election, but never data. Reports about processes that are not registered are ignored.
 *
 * <p>Every node that may become the controller has a detector, and passes it the heartbeats and
 * hints (reports of a suspected failure) that it receives. Time is in ticks, and passes only while
 * this node is the controller. Not thread-safe.
 *
 * <p>A node's process <i>registers</i> in the metadata when it starts. The metadata marks it as
 * <i>alive</i> once this detector proposes {@link NodeChange.Ready}, and no longer after {@link
 * NodeChange.Failed}. Only a node that is alive may lead a shard or enter its in-sync replicas. A
 * node that stands aside, because its links or its disk are bad, is also marked as failed if the
 * shards can do without it. It is <i>cut off</i> if a broken link separates it from a majority.
 */
public final class FailureDetector {
  /**
   * How long an election waits for in-sync replicas that are down, in multiples of the failure
   * timeout.
   */
  private static final int ELECTION_WAIT_TIMEOUTS = 10;

  /** How long other messages may replace heartbeats, in multiples of the failure timeout. */
  private static final int SIGN_TIMEOUTS = 5;

  private final int timeoutTicks;
  private final int hintTicks;

  /** The time after which a proposal that has had no effect is repeated. */
  private final int proposeAgainTicks;

  /**
   * The factor, from 1 to 8, by which the timeouts grow when the nodes have many replicas. A
   * failover keeps such nodes so busy that one falsely detected failure would cause the next.
   */
  private int patience = 1;

  private final SortedMap<Integer, WatchedProcess> processes = new TreeMap<>();

  /** For each shard, the tick at which a change of leader was last proposed. */
  private final SortedMap<Integer, Long> leaderProposedAt = new TreeMap<>();

  /**
   * For each shard that has no leader although an in-sync replica runs, the tick when that began.
   */
  private final SortedMap<Integer, Long> leaderlessSince = new TreeMap<>();

  private final ReportedEnds reportedEnds = new ReportedEnds();
  private final StandAsidePolicy standAside;
  private ClusterMetadata metadata = ClusterMetadata.empty();
  private long now;

  /**
   * @param timeoutTicks a silent process counts as failed after this time
   * @param hintTicks the timeout after a hint, which is a node's report that the process may have
   *     failed; not more than {@code timeoutTicks}. If all other nodes report it, and there are at
   *     least two, the process counts as failed with the next tick. One broken connection may be
   *     the network's fault, but hardly all at once.
   */
  public FailureDetector(int timeoutTicks, int hintTicks) {
    this.timeoutTicks = timeoutTicks;
    this.hintTicks = hintTicks;
    standAside = new StandAsidePolicy(timeoutTicks);
    proposeAgainTicks = Math.max(2, timeoutTicks / 2);
  }

  /**
   * This node became the controller. The timeouts of all processes restart. Earlier failure reports
   * ({@link #onHint}) remain, and count from now, because their processes have been silent since.
   */
  public void onController(ClusterMetadata newest) {
    onMetadata(newest);
    leaderProposedAt.clear();
    leaderlessSince.clear();
    processes.values().forEach(WatchedProcess::onController);
  }

  public void onMetadata(ClusterMetadata newer) {
    metadata = newer;
    reportedEnds.onMetadata(newer);
    standAside.onMetadata(newer);
    patience = newer.patience();
    processes.keySet().retainAll(newer.nodes().keySet());
    for (NodeMetadata node : newer.nodes().values()) {
      WatchedProcess known = processes.get(node.nodeId());
      if (known == null || !known.is(node.process())) {
        processes.put(node.nodeId(), new WatchedProcess(node));
      } else {
        known.onRegistered(node);
      }
    }
  }

  /**
   * A process has sent a heartbeat.
   *
   * @param ready true if its logs are recovered and it has the metadata. A process that is about to
   *     stop sends false, so that a controller that is unaware of the shutdown does not elect it
   *     again.
   * @param ends the ends of its logs
   * @param knownVersion the version of the metadata that it had before it read the ends
   */
  public void onHeartbeat(ProcessId from, boolean ready, List<LogEnd> ends, long knownVersion) {
    WatchedProcess process = processes.get(from.nodeId());
    if (process != null && process.is(from)) {
      process.onHeard(ready, ends, knownVersion);
    } else if (process != null) {
      process.successorHeardAt = now;
    }
  }

  /**
   * Notes a message other than a heartbeat. Heavy traffic can delay heartbeats, so such messages
   * replace them for a while. After that, the process counts as hanging.
   *
   * <p>Call it at most once a tick for each process.
   *
   * @return true if the message was accepted in place of a heartbeat
   */
  public boolean onSignOfLife(ProcessId from) {
    WatchedProcess process = processes.get(from.nodeId());
    if (process == null
        || !process.is(from)
        || process.signsOfLife >= SIGN_TIMEOUTS * timeoutTicks) {
      return false;
    }
    process.signsOfLife++;
    process.heardAt = now;
    return true;
  }

  /**
   * Records the state of a process's disk.
   *
   * @param full true if the process refuses puts because its disk is full. It reports that with its
   *     heartbeats.
   */
  public void onDiskFull(ProcessId id, boolean full) {
    WatchedProcess process = processes.get(id.nodeId());
    if (process != null && process.is(id)) {
      process.diskFull = full;
    }
  }

  public StandAsidePolicy standAside() {
    return standAside;
  }

  /**
   * A connection to the process was closed, or its port refused one.
   *
   * @param reporter the node at the other end of the connection. It is not believed while it is cut
   *     off itself.
   */
  public void onHint(int reporter, ProcessId id) {
    WatchedProcess process = processes.get(id.nodeId());
    if (process != null && process.is(id) && !standAside.isCutOff(reporter)) {
      process.onHint(reporter);
      standAside.view().onConnectionLost(id.nodeId());
    }
  }

  /** The process has announced its shutdown. Only a new process can bring the node back. */
  public void onLeaving(ProcessId id) {
    WatchedProcess process = processes.get(id.nodeId());
    if (process != null && process.is(id)) {
      process.leaving = true;
    }
  }

  /**
   * Returns the node that should stand for election at once, because all other nodes have reported
   * that the controller may have failed, or because it is cut off. Only one node is chosen, because
   * several candidates would split the vote. Works without ticks.
   *
   * @param controller the controller, or {@link NodeMetadata#NONE}
   * @param members the members of the metadata quorum
   * @return {@link NodeMetadata#NONE} if the controller may still run
   */
  public int candidateOrNone(int controller, Collection<Integer> members) {
    WatchedProcess watched = processes.get(controller);
    if (watched == null || standAside.isCutOff(controller) || !watched.allOthersGaveAHint()) {
      return standAside.successorOrNone(controller);
    }
    return processes.values().stream()
        .filter(process -> process.node.alive() && !process.isInDoubt())
        .map(process -> process.node.nodeId())
        .filter(members::contains)
        .findFirst()
        .orElse(NodeMetadata.NONE);
  }

  /**
   * Ticks have passed. Returns the changes to propose now. A change that has not taken effect is
   * returned again after a while.
   *
   * <p>If many ticks have passed at once, this process itself was paused. It cannot know who was
   * silent, so the timeouts of all processes restart.
   */
  public List<MetadataChange> tick(int elapsedTicks) {
    Invariant.check(elapsedTicks > 0, "at least one tick has passed", elapsedTicks);
    now += elapsedTicks;
    boolean paused = elapsedTicks > timeoutTicks / 2 && elapsedTicks > 1;
    if (paused) {
      processes.values().forEach(WatchedProcess::startAnew);
      leaderlessSince.clear();
    }
    List<MetadataChange> changes = new ArrayList<>();
    boolean hearsMajority = hearsMajority();
    for (WatchedProcess process : processes.values()) {
      process.mustLeave = standAside.mustLeave(process.node.nodeId(), this::isSound);
      if (process.mustBeFailed() && (hearsMajority || process.leaving) && process.maybePropose()) {
        changes.add(new NodeChange.Failed(process.node.process(), knownEnds()));
      } else if (process.mayBeReady() && process.maybePropose()) {
        changes.add(new NodeChange.Ready(process.node.process(), knownEnds()));
      }
    }
    boolean nodesChange = !changes.isEmpty(); // such a change may elect leaders itself
    List<IsrChange.Elect> elections = new ArrayList<>();
    for (ShardMetadata shard : metadata.shards().values()) {
      if (!paused && !nodesChange) {
        maybeElect(shard, elections);
      }
      maybeHandOver(shard, changes);
    }
    changes.addAll(elections.size() > 1 ? List.of(new IsrBatch(List.of(), elections)) : elections);
    return changes;
  }

  /**
   * True if the controller hears a majority. If most members fall silent at once, its own link is
   * the likely cause.
   */
  private boolean hearsMajority() {
    List<Integer> members = standAside.members();
    long recently = Math.max(hintTicks, patience * timeoutTicks / 2);
    long heard =
        members.stream()
            .map(member -> processes.get(member))
            .filter(process -> process != null && process.isNodeHeardSince(now - recently))
            .count();
    return members.isEmpty() || 2 * heard > members.size();
  }

  /**
   * Elects a leader once enough in-sync replicas run, or after a long wait. After a power cut of
   * all nodes they come back one by one. The first node may run on an old copy of its disk, and
   * only the longer logs of the others reveal that.
   */
  private void maybeElect(ShardMetadata shard, List<IsrChange.Elect> elections) {
    if (shard.hasLeader() || shard.isr().stream().noneMatch(metadata::isElectable)) {
      leaderlessSince.remove(shard.shard());
      return;
    }
    long since = leaderlessSince.computeIfAbsent(shard.shard(), number -> now);
    boolean waited = now - since >= (long) ELECTION_WAIT_TIMEOUTS * timeoutTicks;
    List<LogEnd> ends =
        processes.values().stream()
            .filter(process -> !process.isInDoubt())
            .flatMap(process ->
                Stream.ofNullable(process.ends.get(shard.shard())).filter(process::counts))
            .toList();
    if ((waited || metadata.election().canElect(shard, ends)) && maybeProposeLeader(shard)) {
      elections.add(new IsrChange.Elect(shard.shard(), shard.epoch(), ends));
    }
  }

  private boolean isSound(int nodeId) {
    WatchedProcess process = processes.get(nodeId);
    return process != null && process.isSound();
  }

  private boolean maybeProposeLeader(ShardMetadata shard) {
    Long before = leaderProposedAt.get(shard.shard());
    if (before != null && now - before < (long) patience * proposeAgainTicks) {
      return false;
    }
    leaderProposedAt.put(shard.shard(), now);
    return true;
  }

  /** If the leader is unfit to lead, a fit in-sync replica leads instead. */
  private void maybeHandOver(ShardMetadata shard, List<MetadataChange> changes) {
    WatchedProcess leader = processes.get(shard.leader());
    if (leader == null
        || !leader.isUnfit()
        || !leader.node.alive()
        || leader.hasFailed()
        || leader.mustLeave) {
      return;
    }
    shard.isr().stream()
        .map(member -> processes.get(member.nodeId()))
        .filter(process -> process != null && process.mayTakeOver())
        .max(Comparator.comparing(process -> process.endOf(shard.shard()), LogEnd.SHORTEST_FIRST))
        .filter(target -> maybeProposeLeader(shard))
        .ifPresent(target ->
            changes.add(
                new IsrChange.Transfer(shard.shard(), shard.epoch(), target.node.nodeId())));
  }

  /**
   * Returns the reported log ends that count. Leaves out nodes that may have failed, so that none
   * of them is elected.
   */
  private List<LogEnd> knownEnds() {
    return processes.values().stream()
        .filter(process -> !process.isInDoubt())
        .flatMap(process -> process.ends.values().stream().filter(process::counts))
        .toList();
  }

  /** What the detector has heard from and about the registered process of a node. */
  private final class WatchedProcess {
    private static final long NEVER = Long.MIN_VALUE;

    private NodeMetadata node;

    /** The tick of its last heartbeat or sign of life, or at which its timeout was restarted. */
    private long heardAt;

    /**
     * The tick of the last heartbeat from another process with the same node id. That process may
     * be waiting for this one to count as failed, so that it can register.
     */
    private long successorHeardAt = NEVER;

    /**
     * The number of ticks since the last heartbeat in which another message has stood in for one;
     * see {@link FailureDetector#onSignOfLife}.
     */
    private int signsOfLife;

    /** The nodes that have reported this process as possibly failed since its last heartbeat. */
    private final SortedSet<Integer> reporters = new TreeSet<>();

    /** The tick of the first hint. */
    private long hintedAt;

    /** True if the last heartbeat reported the process as ready. */
    private boolean ready;

    /** True once the process has announced its shutdown. */
    private boolean leaving;

    private boolean diskFull;

    /**
     * True if it is to be marked as failed although it runs, because it stands aside and the shards
     * can do without it.
     */
    private boolean mustLeave;

    /** The tick of the last proposal to mark it as failed or ready. */
    private long proposedAt = NEVER;

    /** The log ends as the last heartbeat had them, kept to notice when they change. */
    private List<LogEnd> reported = List.of();

    /** The same log ends, by shard. */
    private final Map<Integer, LogEnd> ends = new TreeMap<>();

    /** The version of the metadata that the process had when it reported {@link #ends}. */
    private long endsVersion;

    WatchedProcess(NodeMetadata node) {
      this.node = node;
      heardAt = now;
    }

    boolean is(ProcessId id) {
      return node.process().equals(id);
    }

    void onRegistered(NodeMetadata registered) {
      if (registered.alive() != node.alive()) {
        proposedAt = NEVER;
      }
      node = registered;
    }

    void onHeard(boolean isReady, List<LogEnd> newest, long knownVersion) {
      endsVersion = knownVersion;
      signsOfLife = 0;
      heardAt = now;
      reporters.clear();
      ready = isReady;
      if (!newest.equals(reported)) {
        reported = List.copyOf(newest);
        ends.clear();
        newest.stream()
            .filter(end -> end.nodeId() == node.nodeId())
            .forEach(end -> ends.put(end.shard(), end));
      }
    }

    /**
     * True if another process of this node was heard since the tick, or if this one was and its
     * reports about its links are not overdue.
     */
    boolean isNodeHeardSince(long tick) {
      return successorHeardAt >= tick
          || (heardAt >= tick && !standAside.view().isOverdue(node.nodeId()));
    }

    /**
     * True if an election may rely on this reported log end. The end of a replica outside the ISR
     * does not count. Nor does a restarted replica's report that is too old, because it could make
     * a complete log look short.
     */
    boolean counts(LogEnd end) {
      return reportedEnds.counts(end, endsVersion);
    }

    void onHint(int reporter) {
      if (reporters.isEmpty()) {
        hintedAt = now;
      }
      reporters.add(reporter);
    }

    void onController() {
      heardAt = now;
      hintedAt = now;
      ready = false;
      proposedAt = NEVER;
    }

    void startAnew() {
      onController();
      reporters.clear();
    }

    boolean hasFailed() {
      return leaving
          || now - heardAt >= (long) patience * timeoutTicks
          || (!reporters.isEmpty() && (now - hintedAt >= hintTicks || allOthersGaveAHint()));
    }

    /**
     * True if at least two nodes have reported this process, and every other node that is alive is
     * among them. Nodes that are in doubt themselves are ignored.
     */
    private boolean allOthersGaveAHint() {
      int others = 0;
      for (WatchedProcess other : processes.values()) {
        if (other != this && !other.isInDoubt()) {
          if (reporters.contains(other.node.nodeId())) {
            others++; // also if it stands aside
          } else if (other.node.alive()) {
            return false;
          }
        }
      }
      return others > 1;
    }

    /** True if the process has failed, or a node has reported that it may have. */
    boolean isInDoubt() {
      return !reporters.isEmpty() || hasFailed();
    }

    /** True if the metadata still marks the node as alive, but should not. */
    boolean mustBeFailed() {
      return node.alive() && (hasFailed() || mustLeave);
    }

    /** True if the process should hand over its leaderships. */
    boolean isUnfit() {
      return isImpaired() || standAside.isClosedToClients(node.nodeId());
    }

    private boolean isImpaired() {
      return diskFull || standAside.standsAside(node.nodeId());
    }

    /**
     * True if the process is ready and not in doubt, and neither stands aside nor has a full disk.
     */
    boolean isSound() {
      return node.alive() && ready && !isImpaired() && !isInDoubt();
    }

    boolean mayTakeOver() {
      return isSound() && !isUnfit();
    }

    LogEnd endOf(int shard) {
      return ends.getOrDefault(shard, new LogEnd(shard, node.nodeId(), -1, -1));
    }

    /** True if the metadata does not mark the node as alive, but may now. */
    boolean mayBeReady() {
      return !node.alive() && ready && !isInDoubt() && !standAside.mustStayAway(node.nodeId());
    }

    /** Limits the rate of proposals about this process. Returns true if one may be made now. */
    boolean maybePropose() {
      if (proposedAt != NEVER && now - proposedAt < (long) patience * proposeAgainTicks) {
        return false;
      }
      proposedAt = now;
      return true;
    }
  }
}
