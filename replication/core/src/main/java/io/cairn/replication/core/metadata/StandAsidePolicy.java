package io.cairn.replication.core.metadata;

import io.cairn.replication.core.link.LinkView;
import io.cairn.replication.core.metadata.IsrChange.AlterIsr;
import java.util.Comparator;
import java.util.List;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides which nodes <b>stand aside</b>, because their links or their disk would hold up the
 * others. Such a node gives up its leaders and the controller's role. Unless a shard needs it, it
 * counts as failed, and so leaves the in-sync replicas. It keeps following as well as it can.
 *
 * <p>Every node decides this from the same reports, because a controller that is itself at fault
 * may be unable to decide. {@link BadLinkDetector} judges the links, and {@link SlowDiskDetector}
 * the disks. Standing aside is a matter of availability only: every choice is safe. Not
 * thread-safe.
 *
 * <p>A node is <i>alive</i> while the metadata does not count it as failed, and <i>ISR</i> stands
 * for a shard's in-sync replicas. The link detector looks for the largest set of nodes with good
 * links between them. A node is <i>outside</i> as soon as that set lacks it, and stands aside only
 * if it stays outside for a while. Times are in ticks of 50 ms.
 */
public final class StandAsidePolicy {

  /** The reason why a node stands aside. */
  public enum Reason {
    BROKEN_LINK,
    SLOW_LINK,
    SICK_DISK
  }

  /**
   * The metadata quorum, as far as this node knows.
   *
   * @param controller {@link NodeMetadata#NONE} if it is unknown
   */
  public record Quorum(int controller, List<Integer> members) {}

  /**
   * For this many failure timeouts after an in-sync replica's links have gone bad, a spare replica
   * (one outside the ISR) is expected to catch up and take its place.
   */
  private static final int STEP_IN_TIMEOUTS = 7;

  private final int timeoutTicks;
  private final LinkView view = new LinkView();
  private final SlowDiskDetector disks = new SlowDiskDetector();
  private final BadLinkDetector links = new BadLinkDetector(view, disks);
  private ClusterMetadata metadata = ClusterMetadata.empty();

  /**
   * The factor, from 1 to 8, by which the timeout grows when the nodes have many replicas, and a
   * failover keeps them busy for longer.
   */
  private int patience = 1;

  private Quorum quorum = new Quorum(NodeMetadata.NONE, List.of());

  StandAsidePolicy(int timeoutTicks) {
    this.timeoutTicks = timeoutTicks;
  }

  /** Returns the view to which the caller passes the nodes' reports about their links. */
  public LinkView view() {
    return view;
  }

  /** Returns the comparison of the disks, to which the caller passes reports and ticks. */
  public SlowDiskDetector disks() {
    return disks;
  }

  List<Integer> members() {
    return quorum.members;
  }

  void onMetadata(ClusterMetadata newer) {
    metadata = newer;
    patience = newer.patience();
  }

  /** Returns the silence after which a link counts as broken. */
  public int timeoutTicks() {
    return patience * timeoutTicks;
  }

  /**
   * Judges the links anew. Call it on every node.
   *
   * @param ticks the time that has passed, without pauses of this process
   */
  public void tick(int ticks, Quorum newest) {
    quorum = newest;
    view.tick(ticks);
    links.tick(ticks, timeoutTicks(), metadata, newest);
  }

  /** Returns why the node should neither lead, nor be the controller, nor get replicas. */
  public @Nullable Reason reasonOrNull(int nodeId) {
    return disks.isAtFault(nodeId) ? Reason.SICK_DISK : links.faultOrNull(nodeId);
  }

  public boolean standsAside(int nodeId) {
    return reasonOrNull(nodeId) != null;
  }

  /**
   * True if the node runs, so that operators should hear why it stands aside. A node that answers
   * probes but has no recent report must do so for two timeouts first. That gives it the time to
   * report that it was only paused, which excuses its links.
   */
  public boolean isKnownToRun(int nodeId) {
    boolean hasJustReported = view.hasReport(nodeId) && !view.isOverdue(nodeId);
    return links.runningTicks(nodeId) > (hasJustReported ? 0 : 2L * timeoutTicks());
  }

  /** True if the node is at another site, and stays in sync however slow its links are. */
  public boolean isDistant(int nodeId) {
    return links.isDistant(nodeId);
  }

  /**
   * True if the node should not lead, because nobody reaches its client port. It does not stand
   * aside: it replicates as well as any node, and traffic may be routed to its address only once it
   * is in sync.
   */
  public boolean isClosedToClients(int nodeId) {
    return links.closedTicks(nodeId) >= timeoutTicks();
  }

  /**
   * True if the node should leave the controller's role to another. With a bad disk, or when cut
   * off, it does so at once. A controller that still reaches the others keeps the role for two or
   * three timeouts, in which it moves the leaders of its shards away. A Raft election at the same
   * time would delay those changes, and fail because of them.
   */
  public boolean yieldsControl(int nodeId) {
    return disks.isAtFault(nodeId)
        || isCutOff(nodeId)
        || links.faultTicks(nodeId) >= 2L * timeoutTicks()
        || links.closedTicks(nodeId) >= 3L * timeoutTicks();
  }

  /** True if the node stands aside, or will if its links stay as they are. */
  boolean isSuspect(int nodeId) {
    return standsAside(nodeId) || links.isOutside(nodeId);
  }

  /** True if the node stands aside because of a link that is still broken. */
  public boolean isCutOff(int nodeId) {
    return links.faultOrNull(nodeId) == Reason.BROKEN_LINK && links.isCutOff(nodeId);
  }

  /**
   * Returns the member of the metadata quorum that should stand for election because the controller
   * is cut off, which the controller itself may never notice. Otherwise returns {@link
   * NodeMetadata#NONE}.
   *
   * <p>The members take turns, one for each timeout, because a member that the controller has not
   * reached has a stale Raft log and cannot win. For the same reason, a member that has stood aside
   * until now comes last. A node that hears no majority names nobody, since it may be the one that
   * is cut off.
   */
  int successorOrNone(int controller) {
    long heard = quorum.members.stream().filter(view::hasReport).count();
    if (!isCutOff(controller) || heard < ShardMetadata.majority(quorum.members.size())) {
      return NodeMetadata.NONE;
    }
    List<Integer> fit =
        quorum.members.stream()
            .filter(member -> view.hasReport(member) && !isSuspect(member))
            .sorted(
                Comparator.comparing((Integer id) -> !metadata.isAlive(id)).thenComparing(id -> id))
            .toList();
    long turn = Math.max(0, links.outsideTicks(controller) / timeoutTicks() - 1);
    return fit.isEmpty() ? NodeMetadata.NONE : fit.get((int) (turn % fit.size()));
  }

  /**
   * Amends a local leader's proposal to shrink its ISR, so that the leader's own view of the
   * network never takes the ISR below a majority of the replicas. A leader that is cut off sees all
   * its followers lag, and if it dropped them, no replica would be left to replace it. So a leader
   * that reaches no majority drops no follower whose lag the network may explain. If all followers
   * are behind slow links, writes wait for them.
   *
   * @return null if nothing remains to be changed
   */
  public @Nullable AlterIsr keepMajorityOrNull(AlterIsr change) {
    ShardMetadata shard = metadata.shards().get(change.shard());
    if (shard == null
        || (change.isr().size() >= ShardMetadata.majority(shard.replicas().size())
            && reachesMajority(change.leader()))) {
      return change;
    }
    boolean allowsWrites = change.isr().size() >= metadata.smallestIsr(shard);
    boolean hasSpare =
        !allowsWrites
            && shard.replicas().stream()
                .anyMatch(node ->
                    shard.memberOrNull(node) == null && view.isConfirmed(change.leader(), node));
    return change.keepingOrNull(
        shard, member -> !mayDrop(change.leader(), member, allowsWrites, hasSpare));
  }

  /**
   * True if the leader may take the member out of the ISR. It always may if the member has lost its
   * disk, or lags although its link is good. Otherwise the leader must be connected to a majority,
   * and the nodes' shared reports must blame the member. A member that is still alive is dropped
   * only if it stands aside and enough others remain.
   *
   * @param allowsWrites true if the proposed ISR has at least {@link ClusterMetadata#smallestIsr}
   *     members: as many as a STRONG write needs, or a majority if that is less
   * @param hasSpare true if it has fewer, and the leader reaches a replica outside the ISR
   */
  private boolean mayDrop(int leader, IsrMember member, boolean allowsWrites, boolean hasSpare) {
    int nodeId = member.nodeId();
    NodeMetadata node = metadata.nodes().get(nodeId);
    if (node == null || !node.holds(member) || (node.alive() && view.isClear(leader, nodeId))) {
      return true; // the network is not the cause
    }

    if (hasSpare
        && links.isOutside(nodeId)
        && links.outsideTicks(nodeId) < (long) STEP_IN_TIMEOUTS * timeoutTicks()) {
      return false; // writes wait for the spare, instead of failing for too few replicas
    }
    return links.isConnected(leader)
        && reachesMajority(leader)
        && (node.alive() ? allowsWrites && standsAside(nodeId) : isSuspect(nodeId));
  }

  private boolean reachesMajority(int self) {
    return quorum.members.stream().filter(id -> id == self || view.isConfirmed(self, id)).count()
        >= ShardMetadata.majority(quorum.members.size());
  }

  /**
   * True if a node that is alive should count as failed. Each shard in whose ISR it is must keep
   * enough in-sync replicas for STRONG writes.
   *
   * @param isSound accepts the nodes that run, and neither stand aside nor have a full disk
   */
  boolean mustLeave(int nodeId, IntPredicate isSound) {
    return standsAside(nodeId)
        && isDispensable(nodeId)
        && metadata.shards().values().stream()
            .filter(shard -> shard.memberOrNull(nodeId) != null)
            .allMatch(shard ->
                shard.isr().stream()
                        .filter(member -> metadata.isChecked(shard, member))
                        .filter(member -> isSound.test(member.nodeId()))
                        .count()
                    >= metadata.minInsyncReplicas(shard.replicas().size()));
  }

  /** True if a node that counts as failed should not become ready yet. */
  boolean mustStayAway(int nodeId) {
    return isSuspect(nodeId) && isDispensable(nodeId);
  }

  /** True if no shard needs the node. A slow shard is better than none. */
  private boolean isDispensable(int nodeId) {
    return !metadata.shards().isEmpty()
        && metadata.shards().values().stream().noneMatch(shard -> needs(shard, nodeId));
  }

  /**
   * True if the shard has no leader and the node could be elected, or if it would have too few live
   * replicas for a STRONG write without the node.
   */
  private boolean needs(ShardMetadata shard, int nodeId) {
    long others =
        metadata.nodes().values().stream()
            .filter(node -> node.alive() && node.nodeId() != nodeId)
            .filter(node -> shard.replicas().contains(node.nodeId()))
            .count();
    return (!shard.hasLeader() && shard.memberOrNull(nodeId) != null)
        || (shard.replicas().contains(nodeId)
            && others < metadata.minInsyncReplicas(shard.replicas().size()));
  }
}
