package io.cairn.replication.metadata;

import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeChange;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.exceptions.RaftException;
import org.apache.ratis.protocol.exceptions.StateMachineException;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The changes of the metadata that this quorum member has proposed, and that wait for an answer.
 * Each is sent to the known leader, and again if the leader changes or an attempt fails, until an
 * answer comes or the time limit expires.
 *
 * <p>All attempts of a proposal have the same call id. Every member remembers the call ids that it
 * has applied, for longer than a proposal lasts. So a leader that has applied the call, even as a
 * follower, repeats the answer and does not apply the call again.
 *
 * <p>Only a leader that received the call as part of a snapshot applies it twice. The rules
 * tolerate that. A conditional change is refused the second time: AlterIsr because of its version,
 * Transfer and ForceLeader because of their epoch. So a refusal may be caused by the proposer's own
 * change. Most other changes have no effect the second time, and an outdated Ready or Failed is
 * corrected by the next one.
 *
 * <p>One case remains: an operator's change (CancelAdd, RemoveReplica, ChangeSetting) is repeated
 * after another operator has done the opposite within those few seconds.
 *
 * <p>A {@code NodeChange.Failed}, which declares a node dead, is not sent to the next leader. A
 * controller that is cut off finds all others silent, and they must not count as failed when it is
 * back.
 */
final class Proposals {

  /** The connection to the quorum. */
  interface Route {
    @Nullable RaftPeerId leaderOrNull();

    CompletableFuture<RaftClientReply> send(long callId, RaftPeerId leader, Message message);
  }

  private static final Logger LOG = LoggerFactory.getLogger(Proposals.class);
  private static final long AGAIN_MILLIS = 20;

  /** Pause after the leader could not be reached. A change of leader triggers a retry at once. */
  private static final long UNREACHED_AGAIN_MILLIS = 100;

  private final Route route;
  private final long limitMillis;
  private final PendingProposals pending = new PendingProposals();
  private final Set<Proposal> proposals = ConcurrentHashMap.newKeySet();

  /** Makes the attempts. Only this thread uses the state of a proposal. */
  private final ScheduledThreadPoolExecutor thread;

  Proposals(String name, Route route, long limitMillis) {
    this.route = route;
    this.limitMillis = limitMillis;
    thread = new ScheduledThreadPoolExecutor(1, RatisSupervisor.daemon(name));
    thread.setRemoveOnCancelPolicy(true);
    thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
  }

  @SuppressWarnings("FutureReturnValueIgnored") // its callback handles both endings
  CompletableFuture<ChangeResult> propose(long callId, MetadataChange change) {
    CompletableFuture<ChangeResult> result = pending.begin();
    if (!result.isDone()) {
      Proposal proposal = new Proposal(callId, change, result);
      proposals.add(proposal);
      result.whenComplete((done, failure) -> proposals.remove(proposal));
      proposal.later(proposal::giveUp, limitMillis);
      proposal.later(proposal::attempt, 0);
    }
    return result;
  }

  void onLeaderChanged() {
    proposals.forEach(proposal -> proposal.later(proposal::attempt, 0));
  }

  void close() {
    thread.shutdownNow();
    pending.close();
  }

  private final class Proposal {
    private final long callId;
    private final Message message;
    private final CompletableFuture<ChangeResult> result;

    /** The leader whose answer is pending. */
    private @Nullable RaftPeerId asked;

    private @Nullable Throwable lastFailure;

    /** For a Failed, the leader at the time of the proposal. Otherwise null. */
    private final @Nullable RaftPeerId onlyTo;

    Proposal(long callId, MetadataChange change, CompletableFuture<ChangeResult> result) {
      this.callId = callId;
      message = Message.valueOf(ByteString.copyFrom(MetadataCodec.encode(change)));
      this.result = result;
      onlyTo = change instanceof NodeChange.Failed ? route.leaderOrNull() : null;
    }

    @SuppressWarnings("FutureReturnValueIgnored") // the step reports to the result
    void later(Runnable step, long millis) {
      try {
        thread.schedule(() -> runStep(step), millis, TimeUnit.MILLISECONDS);
      } catch (RejectedExecutionException e) {
        pending.close();
      }
    }

    /**
     * Runs a step, and fails the proposal if it throws. The executor would hide the exception, and
     * the time limit would blame the quorum.
     */
    private void runStep(Runnable step) {
      try {
        step.run();
      } catch (RuntimeException | Error failed) {
        if (!thread.isShutdown()) { // else the cause is only the shutdown
          LOG.error("A proposal to change the cluster's metadata failed on this node", failed);
        }
        PendingProposals.fail(
            result, "this node failed (" + failed + "); the change may have been applied", failed);
      }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // its callback handles both endings
    void attempt() {
      if (result.isDone()) {
        return;
      }
      RaftPeerId leader = route.leaderOrNull();
      if (leader == null) {
        later(this::attempt, AGAIN_MILLIS);
      } else if (onlyTo != null && !leader.equals(onlyTo)) {
        PendingProposals.fail(
            result, "the controller has changed; the change may have been applied", lastFailure);
      } else if (!leader.equals(asked)) {
        asked = leader;
        route
            .send(callId, leader, message)
            .whenComplete((reply, failure) -> later(() -> onAnswer(leader, reply, failure), 0));
      }
    }

    private void onAnswer(
        RaftPeerId leader, @Nullable RaftClientReply reply, @Nullable Throwable failure) {
      if (reply != null && reply.isSuccess()) {
        result.complete(MetadataCodec.decodeResult(reply.getMessage().getContent().toByteArray()));
        return;
      }
      lastFailure = reply == null ? cause(failure) : reply.getException();
      if (lastFailure instanceof StateMachineException refused) {
        // The leader does not understand the change: it runs an older version of Cairn.
        result.completeExceptionally(refused.getCause() == null ? refused : refused.getCause());
      } else if (leader.equals(asked)) {
        asked = null;
        boolean answered = lastFailure instanceof RaftException;
        later(this::attempt, answered ? AGAIN_MILLIS : UNREACHED_AGAIN_MILLIS);
      }
    }

    private static @Nullable Throwable cause(@Nullable Throwable failure) {
      return failure instanceof CompletionException ? failure.getCause() : failure;
    }

    void giveUp() {
      if (!result.isDone()) {
        PendingProposals.fail(
            result,
            "the metadata quorum did not answer within "
                + limitMillis
                + " ms; the change may have been applied. Are a majority of its members running?",
            lastFailure);
      }
    }
  }
}
