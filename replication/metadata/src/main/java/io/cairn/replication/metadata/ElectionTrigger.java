package io.cairn.replication.metadata;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.ServerRpcProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts elections in the Raft group of the cluster metadata without waiting for a timeout
 * (TimeoutNow; Ongaro, Consensus: Bridging Theory and Practice, 3.10). {@link RatisMember} calls
 * it.
 *
 * <p>The Raft leader is normally the cluster's <i>controller</i>, which decides about failures and
 * the shards' leaders. A member <i>stands aside</i> while its disk or its links are bad: it then
 * does not campaign, and tries to hand the leadership over. To do so, it asks a follower to
 * campaign, which needs neither the leader's disk nor a lock of Ratis. It never simply steps down,
 * because no other member may be able to lead.
 *
 * <p>An election that a timeout starts has a <i>pre-vote</i>, in which the candidate finds out
 * whether it could win before it raises the term. An election on request has none.
 */
final class ElectionTrigger {
  private static final Logger LOG = LoggerFactory.getLogger(ElectionTrigger.class);

  private final RaftServer.Division division;
  private final DivisionInfo info;
  private final BooleanSupplier standsAside;

  /** True while {@link #handOver} runs, so that only one thread asks the followers. */
  private final AtomicBoolean asking = new AtomicBoolean();

  /**
   * The Raft term in which this member acts as the controller even if it stands aside; -1 for none.
   * That is so if it was the controller in this term before it stood aside, or if no follower would
   * take over.
   */
  private volatile long controllerTerm = -1;

  ElectionTrigger(RaftServer.Division division, BooleanSupplier standsAside) {
    this.division = division;
    this.standsAside = standsAside;
    info = division.getInfo();
  }

  /**
   * True if this member leads and acts as the controller. A member that is elected while it stands
   * aside first offers the role to the others.
   */
  boolean isController() {
    long term = info.getCurrentTerm();
    if (!info.isLeaderReady()) {
      return false;
    }
    if (!standsAside.getAsBoolean()) {
      controllerTerm = term;
    }
    return controllerTerm == term;
  }

  boolean needsSuccessor() {
    return standsAside.getAsBoolean() && info.isLeader();
  }

  /** Asks one follower after the other until one campaigns. Waits for the network. */
  void handOver() {
    if (asking.compareAndSet(false, true)) {
      try {
        long term = info.getCurrentTerm();
        if (successors().stream()
            .noneMatch(peer -> needsSuccessor() && askToCampaign(peer, term))) {
          controllerTerm = term;
        }
      } finally {
        asking.set(false);
      }
    }
  }

  /**
   * Returns the followers that answer, the one with the longest log first. Returns none unless they
   * are a majority of all members without this one.
   */
  private List<RaftPeerId> successors() {
    List<ServerRpcProto> followers = info.getRoleInfoProto().getLeaderInfo().getFollowerInfoList();
    long[] matched = info.getFollowerMatchIndices();
    if (matched == null || matched.length != followers.size()) {
      return List.of();
    }
    int silentMillis = division.properties().maxRpcTimeoutMs();
    List<RaftPeerId> answering =
        IntStream.range(0, matched.length)
            .filter(i -> followers.get(i).getLastRpcElapsedTimeMs() < silentMillis)
            .boxed()
            .sorted(Comparator.comparingLong(i -> -matched[i]))
            .map(i -> RaftPeerId.valueOf(followers.get(i).getId().getId()))
            .toList();
    return 2 * answering.size() > followers.size() + 1 ? answering : List.of();
  }

  /** Asks a follower to start an election at once. Returns true if it agrees. */
  private boolean askToCampaign(RaftPeerId follower, long term) {
    try {
      return division
          .getRaftServer()
          .getServerRpc()
          .startLeaderElection(request(division.getId(), follower, TermIndex.valueOf(term, 0)))
          .getServerReply()
          .getSuccess();
    } catch (IOException | RuntimeException refused) {
      LOG.debug("node {} does not take over as the controller: {}", follower, refused.toString());
      return false;
    }
  }

  /**
   * Campaigns as if the known leader had asked for it. Waits until its vote for itself is on disk.
   */
  void campaign() {
    TermIndex lastEntry = division.getRaftLog().getLastEntryTermIndex();
    RaftPeerId self = division.getId();
    RaftPeerId leader = info.getLeaderId();
    if (standsAside.getAsBoolean() || lastEntry == null || self.equals(leader)) {
      return;
    }
    try {
      division
          .getRaftServer()
          .startLeaderElection(request(leader == null ? self : leader, self, lastEntry));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Starts an election with a pre-vote if this member knows no leader, and has recently been asked
   * for its vote by a candidate with a shorter log.
   *
   * <p>Such a candidate may be unable to win. If it was asked to campaign, it still tries again and
   * again without a pre-vote. Each attempt restarts the election timeouts of the members that could
   * win, so the group may stay without a leader for long. This member therefore acts as if its
   * timeout had expired. {@link #campaign} would not do, because Ratis refuses that request once
   * the term is newer than the last entry.
   *
   * @param lastOfCandidate the term and index of the last entry in the candidate's log
   */
  void maybeOutbid(TermIndex lastOfCandidate) {
    TermIndex lastEntry = division.getRaftLog().getLastEntryTermIndex();
    if (standsAside.getAsBoolean()
        || lastEntry == null
        || lastEntry.compareTo(lastOfCandidate) <= 0) {
      return;
    }
    synchronized (division) { // Ratis changes roles under this lock
      if (info.isFollower() && info.isAlive() && info.getLeaderId() == null) {
        beginPreVote();
      }
    }
  }

  private void beginPreVote() {
    try {
      Method begin = division.getClass().getDeclaredMethod("changeToCandidate", boolean.class);
      begin.setAccessible(true);
      begin.invoke(division, false);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("this version of Apache Ratis is not supported", e);
    }
  }

  /**
   * True if this member is a candidate, but Ratis no longer runs an election thread for it. Ratis
   * ends that thread for good when it cannot write its vote to the disk.
   */
  boolean hasGivenUp() {
    if (!info.isCandidate()) {
      return false;
    }
    synchronized (division) { // Ratis starts an election under this lock
      Thread[] threads = new Thread[2 * division.getThreadGroup().activeCount() + 1];
      return info.isCandidate()
          && info.isAlive()
          && Arrays.stream(threads, 0, division.getThreadGroup().enumerate(threads))
              .noneMatch(thread -> thread.getName().contains("LeaderElection"));
    }
  }

  /**
   * Returns a request to campaign at once.
   *
   * @param least the receiver refuses if its log ends before this term and index
   */
  private StartLeaderElectionRequestProto request(RaftPeerId from, RaftPeerId to, TermIndex least) {
    RaftGroupIdProto.Builder group =
        RaftGroupIdProto.newBuilder().setId(division.getMemberId().getGroupId().toByteString());
    return StartLeaderElectionRequestProto.newBuilder()
        .setServerRequest(
            RaftRpcRequestProto.newBuilder()
                .setRequestorId(from.toByteString())
                .setReplyId(to.toByteString())
                .setRaftGroupId(group))
        .setLeaderLastEntry(least.toProto())
        .build();
  }
}
