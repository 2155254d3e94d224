package io.cairn.node.cluster;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.node.access.Access;
import io.cairn.node.data.NodeIdentity;
import io.cairn.node.peer.PeerCalls;
import io.cairn.node.peer.PeerNetwork;
import io.cairn.node.thread.NodeThread;
import io.cairn.peer.v1.AccessAnswer;
import io.cairn.peer.v1.AccessQuestion;
import io.cairn.replication.core.cluster.MemberPoll;
import io.cairn.replication.core.metadata.MetadataQuorum;
import io.cairn.v1.ClusterGrpc;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Checks this node's access file against those of the metadata quorum's members. It compares the
 * files every few seconds, and reports lasting differences. It also has a majority of the members
 * authorise each change of the cluster and each request about backups. Thread-safe.
 */
public final class AccessExchange {
  private static final long COMPARE_EVERY_MILLIS = 3_000;
  private static final long TIMEOUT_MILLIS = 5_000;

  private static final FailureStatus NO_MAJORITY =
      FailureStatus.ofRead(
          Failure.METADATA_UNAVAILABLE,
          "Too few members of the metadata quorum answer, so nothing was changed. See cairn cluster status.");

  private final Access access;
  private final NodeIdentity self;
  private final MetadataQuorum quorum;
  private final @Nullable PeerNetwork network;
  private final AccessDifferences differences;

  AccessExchange(
      Access access, NodeIdentity self, MetadataQuorum quorum, @Nullable PeerNetwork network) {
    this.access = access;
    this.self = self;
    this.quorum = quorum;
    this.network = network;
    differences = new AccessDifferences(self.nodeId());
  }

  void start(NodeThread timer) {
    if (network != null && access.hasSecurePeers()) {
      timer.every(COMPARE_EVERY_MILLIS, this::compare);
    }
  }

  private void compare() {
    List<Integer> others = quorum.memberIds().stream().filter(id -> id != self.nodeId()).toList();
    differences.forgetAllBut(others);
    for (int nodeId : others) {
      ask(
          nodeId,
          AccessQuestion.getDefaultInstance(),
          (theirs, status) -> differences.onCompared(nodeId, ownFile().build(), theirs));
    }
  }

  /** Returns the lasting differences between the files, one sentence each. */
  public List<String> problems() {
    return differences.problems();
  }

  /**
   * Calls {@code then} if most members allow a request that this node has allowed. So one wrong
   * file neither opens the cluster's controls, nor locks its operators out.
   */
  public void approve(AccessQuestion question, Runnable then, Consumer<FailureStatus> otherwise) {
    if (network == null || question.getPrincipal().isEmpty()) {
      then.run();
      return;
    }
    Set<Integer> members = Set.copyOf(quorum.memberIds());
    AtomicReference<FailureStatus> reason = new AtomicReference<>(NO_MAJORITY);
    MemberPoll poll =
        new MemberPoll(members, then, () -> otherwise.accept(Objects.requireNonNull(reason.get())));
    for (int nodeId : members) {
      if (nodeId == self.nodeId()) {
        poll.onVote(nodeId, true);
      } else {
        ask(
            nodeId,
            question,
            (answer, _) -> {
              if (answer != null && answer.hasRefusal()) {
                reason.set(FailureStatus.read(answer.getRefusal()));
              }
              poll.onVote(nodeId, answer != null && !answer.hasRefusal());
            });
      }
    }
  }

  void ask(int nodeId, AccessQuestion question, PeerCalls.Outcome<AccessAnswer> outcome) {
    AccessQuestion signed =
        question.toBuilder().setClusterId(self.clusterId()).setFromNodeId(self.nodeId()).build();
    PeerCalls.call(
        network,
        nodeId,
        TIMEOUT_MILLIS,
        (stub, answer) -> stub.checkAccess(signed, answer),
        outcome);
  }

  AccessAnswer answer(AccessQuestion question) {
    int from = question.getFromNodeId();
    String caller = question.getPrincipal();
    FailureStatus refusal =
        switch (question.getRequestCase()) {
          case CHANGE ->
              access.refusalOrNull(
                  from, caller, ClusterGrpc.getChangeMethod(), question.getChange());
          case BACKUPS ->
              access.refusalOrNull(
                  from, caller, ClusterGrpc.getBackupsMethod(), question.getBackups());
          case REQUEST_NOT_SET -> null;
        };
    return (refusal == null ? ownFile() : ownFile().setRefusal(refusal.toAnswer())).build();
  }

  private AccessAnswer.Builder ownFile() {
    return AccessAnswer.newBuilder()
        .setDigest(access.digest())
        .setOpen(access.isOpen())
        .setRequiresCertificate(access.requiresCertificate());
  }
}
