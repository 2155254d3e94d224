package io.cairn.node.cluster;

import com.google.common.util.concurrent.FutureCallback;
import com.google.common.util.concurrent.Futures;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.node.access.Access;
import io.cairn.node.data.NodeIdentity;
import io.cairn.node.peer.PeerNetwork;
import io.cairn.node.thread.NodeThread;
import io.cairn.peer.v1.AccessAnswer;
import io.cairn.peer.v1.AccessQuestion;
import io.cairn.peer.v1.PeerGrpc;
import io.cairn.replication.core.metadata.MetadataQuorum;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.v1.ClusterGrpc;
import io.grpc.Channel;
import io.grpc.Status;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Asks the members of the metadata quorum about their access files. It compares them with this
 * node's file, and has them judge the requests that the members carry out together. Any thread.
 */
public final class AccessExchange {
  private static final long COMPARE_EVERY_MILLIS = 3_000;
  private static final long DEADLINE_SECONDS = 5;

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
          theirs -> differences.onCompared(nodeId, ownFile().build(), theirs),
          failed -> differences.onCompared(nodeId, ownFile().build(), null));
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
    if (members.isEmpty()) {
      otherwise.accept(NO_MAJORITY);
      return;
    }
    Poll poll = new Poll(members.size(), then, otherwise);
    for (int nodeId : members) {
      if (nodeId == self.nodeId()) {
        poll.onVote(null);
      } else {
        ask(
            nodeId,
            question,
            answer ->
                poll.onVote(answer.hasRefusal() ? FailureStatus.read(answer.getRefusal()) : null),
            // An older release trusts the node that was called.
            failed -> poll.onVote(failed == Status.Code.UNIMPLEMENTED ? null : NO_MAJORITY));
      }
    }
  }

  /** The votes on one request. Each member votes once, so exactly one counter reaches zero. */
  private static final class Poll {
    private final AtomicInteger untilAllowed;
    private final AtomicInteger untilRefused;
    private final Runnable then;
    private final Consumer<FailureStatus> otherwise;
    private volatile FailureStatus reason = NO_MAJORITY;

    Poll(int members, Runnable then, Consumer<FailureStatus> otherwise) {
      untilAllowed = new AtomicInteger(ShardMetadata.majority(members));
      untilRefused = new AtomicInteger(members - untilAllowed.get() + 1);
      this.then = then;
      this.otherwise = otherwise;
    }

    void onVote(@Nullable FailureStatus refusal) {
      if (refusal == null) {
        if (untilAllowed.decrementAndGet() == 0) {
          then.run();
        }
        return;
      }
      if (!refusal.equals(NO_MAJORITY)) {
        reason = refusal;
      }
      if (untilRefused.decrementAndGet() == 0) {
        otherwise.accept(reason);
      }
    }
  }

  private void ask(
      int nodeId,
      AccessQuestion question,
      Consumer<AccessAnswer> then,
      Consumer<Status.Code> otherwise) {
    Channel channel = network == null ? null : network.channelOrNull(nodeId);
    if (channel == null) {
      otherwise.accept(Status.Code.UNAVAILABLE);
      return;
    }
    Futures.addCallback(
        PeerGrpc.newFutureStub(channel)
            .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
            .checkAccess(
                question.toBuilder()
                    .setClusterId(self.clusterId())
                    .setFromNodeId(self.nodeId())
                    .build()),
        new FutureCallback<AccessAnswer>() {
          @Override
          public void onSuccess(@Nullable AccessAnswer answer) {
            then.accept(Objects.requireNonNull(answer));
          }

          @Override
          public void onFailure(Throwable failed) {
            otherwise.accept(Status.fromThrowable(failed).getCode());
          }
        },
        Runnable::run);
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
    return AccessAnswer.newBuilder().setDigest(access.digest()).setOpen(access.isOpen());
  }
}
