package io.cairn.client.internal;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.ResponseHeader;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.WriteId;
import io.cairn.v1.WriteOutcome;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One API call with all its attempts. It is also the future that is returned to the user. The
 * {@link Route} names the node to ask, an {@link Exchange} carries the request there and back, and
 * the {@link RetryRule} decides whether it may be sent again after a failure.
 *
 * <p>gRPC's own retries are not enough. A write must number its attempts, and the nodes must be
 * tried in turn. Whether a retry is safe depends on the outcome of the write, not only on the
 * status code.
 *
 * <p>The attempts of a call never overlap, so its fields need no lock. Only {@code exchange} is
 * read by other threads. Answers are handled on the connection's event loop: a hand-over to a pool
 * would cut the throughput to a fifth.
 *
 * <p>An attempt normally ends after a timeout, and the next one follows. There are two exceptions.
 * A write keeps waiting while its connection shows signs of life, because the node is slow rather
 * than dead. And a <i>patient</i> call waits even if the node is silent, because a retry could not
 * recover its answer, such as the previous value of a key.
 *
 * <p>{@link WaitingCalls} tracks both kinds of long attempt, and also the retries at a leader after
 * a timeout. It ends such an attempt early if another node takes over the shard, or if a silent
 * node can be reached by a <i>detour</i>, through another node that forwards the request.
 *
 * @param <Q> request
 * @param <A> answer of the node
 * @param <R> result for the user
 */
public final class Call<Q, A, R extends @Nullable Object> extends CompletableFuture<R> {

  private static final String BY_CALLER = "The caller cancelled the call.";

  /**
   * A call that waits out an election or an overload makes its last attempt this long before its
   * deadline.
   */
  private static final long LAST_ATTEMPT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final CallState client;
  private final Rpc<Q, A, R> rpc;
  private final Route route;
  private final @Nullable Write write;
  private final Function<WriteId, Q> request;
  private final long startNanos;
  private long deadlineNanos;

  private int attempts;

  /** The number of attempts that have timed out. Later attempts get more time. */
  private int timeouts;

  /**
   * The number of attempts that were refused as overloaded. Later attempts get more time after
   * these too, because a queue refuses a call whose time is too short for it. Otherwise new calls
   * could take every free place, and keep this one out until its deadline.
   */
  private int refusals;

  /** True if an attempt may have been applied, or may still be. Always false for a read. */
  private boolean maybeApplied;

  /** True while the request is at a leader that did not answer an earlier attempt in time. */
  private boolean atSilentLeader;

  /**
   * True if attempts wait until the deadline even if the node is silent, because a retry could not
   * recover the answer, such as the previous value of a key.
   */
  private boolean isPatient;

  /** True if the call must not wait behind others in this client, such as a lock's renewal. */
  private boolean isUrgent;

  /** True if the call, although urgent, must not overtake those that wait for the stream. */
  private boolean staysInStream;

  /**
   * True if the call is part of a bulk write. It does not count against the client's limit of
   * outstanding calls, because the bulk write limits its own entries in flight.
   */
  private boolean isPart;

  /**
   * True if the call is a batch of several keys from a bulk write. If a cross-shard transaction has
   * locked one of the keys, the call fails at once, so that the bulk write can send the keys one by
   * one. A batch that may already have been applied is retried as a whole instead.
   */
  private boolean isDivisible;

  private @Nullable FailureStatus lastFailure;
  private @Nullable Node answeredBy;
  private Failure failedFor = Failure.INTERNAL;

  /**
   * The retry budget of the node that last refused this call as overloaded. If the call fails for
   * good from overload or a timeout, that is charged to the budget. A spent budget slows the
   * retries of all calls to that node.
   */
  private @Nullable RetryBudget budget;

  /** The attempt under way; null between attempts. */
  private volatile @Nullable Exchange exchange;

  /**
   * A call that is not started yet.
   *
   * @param write null unless each request carries a write id
   * @param request makes the request of each attempt; without {@code write} it ignores the id
   * @param startNanos the time from which the deadline is measured, on the client's {@link Timer}
   */
  public Call(
      CallState client,
      Rpc<Q, A, R> rpc,
      Route route,
      @Nullable Write write,
      Function<WriteId, Q> request,
      long startNanos) {
    this.client = client;
    this.rpc = rpc;
    this.route = route;
    this.write = write;
    this.request = request;
    this.startNanos = startNanos;
    deadlineNanos = startNanos + client.options().deadline().toNanos();
  }

  /** Gives a call that is not started yet this much time, instead of the client's deadline. */
  public Call<Q, A, R> within(long nanos) {
    deadlineNanos = startNanos + nanos;
    return this;
  }

  /** Lets a call that is not started yet wait for a slow leader, instead of trying again. */
  public Call<Q, A, R> patient(boolean patient) {
    isPatient = patient;
    return this;
  }

  /** Keeps an urgent call that is not started yet from taking a gRPC call of its own. */
  public Call<Q, A, R> inStream(boolean inStream) {
    staysInStream = inStream;
    return this;
  }

  /** Starts a call that ignores the limit of outstanding calls, and overtakes those that wait. */
  public Call<Q, A, R> startUrgently() {
    isUrgent = true;
    client.enter(route.isReplicaRead());
    begin();
    return this;
  }

  /** Starts a part of a bulk write, which does not count as an outstanding call. */
  public void startAsPart(boolean divisible) {
    isPart = true;
    isDivisible = divisible;
    begin();
  }

  /** Gives back the call's slot in the client's limit of outstanding calls. */
  private void leave() {
    if (!isPart) {
      client.leave(route.isReplicaRead());
    }
  }

  boolean isPatient() {
    return isPatient;
  }

  boolean overtakes() {
    return isUrgent && !staysInStream;
  }

  /**
   * Starts the call, or fails it if the client has too many under way.
   *
   * @param mayWait as for {@link CallState#enterOrRefuse}
   */
  public Call<Q, A, R> start(boolean mayWait) {
    FailureStatus refusal = client.enterOrRefuse(route.isReplicaRead(), mayWait);
    if (refusal == null) {
      begin();
    } else {
      fail(refusal, null);
    }
    return this;
  }

  /** Starts a call that {@link CallState#enter} has already counted as outstanding. */
  public void begin() {
    if (rpc.retryRule() == RetryRule.ANY_NODE) {
      send(); // the shard map itself is fetched by such a call
      return;
    }
    ShardMap map = client.cluster().mapOrNull();
    if (map == null) {
      learnMapAndSend();
    } else {
      checkAndSend(map, false);
    }
  }

  private void learnMapAndSend() {
    client
        .cluster()
        .learn(leftNanos(), map -> checkAndSend(map, true), failure -> fail(failure, null));
  }

  private void checkAndSend(ShardMap map, boolean justLearnt) {
    FailureStatus refusal = write == null ? null : write.refusalOrNull(map.limits());
    if (refusal == null) {
      send();
    } else if (justLearnt || refusal.failure() == Failure.KEY_EMPTY) {
      fail(refusal, null);
    } else {
      learnMapAndSend(); // an operator may have raised the limits
    }
  }

  private void send() {
    if (isDone()) {
      leave(); // the caller has cancelled it
      return;
    }
    if (client.isClosed()) {
      fail(Failures.closedMeanwhile(), null);
      return;
    }
    attempts++;
    Node node = route.nextNodeOrNull();
    if (node == null) {
      retryOrFail(null, Failures.noLeader(route.shard()), null);
      return;
    }
    if (lastFailure != null && lastFailure.failure() == Failure.UNREACHABLE) {
      node.reconnect();
    }
    if (write == null && waitsAtLiveNode() && node.hasAddress() && node.pulse().isQuiet()) {
      probeAndSendTo(node);
    } else {
      sendTo(node);
    }
  }

  /**
   * Checks that a quiet connection is alive before it sends a write without a write id, such as a
   * clear. If such a write were lost on a dead connection, its outcome would be unknown, and it
   * could not be sent again.
   */
  private void probeAndSendTo(Node node) {
    Probe.send(
        node,
        Math.min(leftNanos(), client.options().attemptNanos(attempts, timeouts)),
        probe -> {
          FailureStatus loss = probe.lossOrNull();
          if (isDone()) {
            leave(); // the caller has cancelled it
          } else if (loss == null) {
            sendTo(node);
          } else {
            onFailure(node, loss, null, false);
          }
        });
  }

  private void sendTo(Node node) {
    Q message =
        request.apply(
            write == null
                ? WriteId.getDefaultInstance()
                : write.nextId(maybeApplied, route.seenOffset()));
    FailureStatus tooLarge = Oversize.refusalOrNull(message, client.cluster());
    if (tooLarge != null) {
      onTooLarge(tooLarge);
      return;
    }
    isPatient |= write != null && message instanceof TxnRequest txn && txn.getGetsCount() > 0;
    Exchange next =
        node.exchange(client.options().pipelining(), rpc, message, timeoutNanos(), this);
    atSilentLeader = timeouts > 0 && route.isToLeader();
    if (atSilentLeader) {
      client.waiting().addAtSilentLeader(this);
    }
    if (isPatient) {
      client.waiting().patient().add(next, this, node, node.pulse(), System.nanoTime());
    }
    exchange = next;
    next.start(); // another thread may already make the next attempt when this returns
    if (isDone()) {
      next.cancel(BY_CALLER);
    }
  }

  /**
   * Handles a request that exceeds the cluster's size limits, as this client last saw them. An
   * operator may have raised the limits, so the call fetches them again before it fails.
   */
  private void onTooLarge(FailureStatus refusal) {
    if (lastFailure != null && lastFailure.failure() == refusal.failure()) {
      fail(refusal, null);
    } else {
      lastFailure = refusal;
      attempts--;
      learnMapAndSend();
    }
  }

  /** The time for one attempt. */
  private long timeoutNanos() {
    CallLimits options = client.options();
    if (isPatient && attempts < options.maxAttempts()) {
      return leftNanos();
    }
    long nanos =
        rpc.retryRule() == RetryRule.WRITE_ONCE // no other attempt follows a timeout
            ? options.requestTimeout().toNanos()
            : options.attemptNanos(attempts, timeouts + refusals);
    return Math.min(nanos, leftNanos());
  }

  /**
   * Returns the longest time that an attempt may take while it waits in the client's own queue, or
   * at a node that is alive. Ending that wait early would only put a retry at the back of the same
   * queue.
   */
  long queuedTimeoutNanos() {
    return attempts >= client.options().maxAttempts() ? timeoutNanos() : leftNanos();
  }

  /**
   * True for a write to a shard. Its attempt keeps waiting while the node's connection shows signs
   * of life, and times out only if the connection is silent.
   */
  boolean waitsAtLiveNode() {
    return rpc.retryRule().isWrite() && route.isToLeader();
  }

  /**
   * Returns how much longer an unanswered write may wait after its timeout; zero or less if the
   * attempt must end now. The exchange asks again when that time is over. From now on, an attempt
   * at a leader is tracked like that of a patient call, so that it ends if the leader changes.
   */
  long patienceNanos(
      Exchange slow, Node node, ConnectionLiveness liveness, long sentNanos, long timeoutNanos) {
    if (route.isToLeader()) {
      client.waiting().patient().add(slow, this, node, liveness, sentNanos);
    }
    return liveness.patienceNanos(sentNanos, timeoutNanos, isUrgent);
  }

  /** The time left until the call's deadline, at least 1 ns. */
  private long leftNanos() {
    return Math.max(1, deadlineNanos - client.timer().nanoTime());
  }

  /** Handles the answer to the attempt under way. */
  void onAnswer(Node node, A answer) {
    endAttempt();
    FailureStatus tooOld =
        answer instanceof DescribeResponse described ? Cluster.tooOldOrNull(described, node) : null;
    if (tooOld != null) {
      fail(tooOld, null);
      return;
    }
    boolean description = rpc.retryRule() == RetryRule.ANY_NODE;
    ResponseHeader header = rpc.header().apply(answer);
    // An answer from a node of another cluster is ignored, and counts as a failed attempt.
    if (!client.cluster().accepts(header, node, description)
        || (answer instanceof DescribeResponse map && !client.cluster().accepts(map, node))) {
      maybeApplied |= rpc.retryRule().isWrite();
      retryOrFail(node, client.cluster().foreign(), null);
      return;
    }
    route.onAnswer(header, Rpc.positionsOrNull(answer));
    answeredBy = node;
    node.retryBudget().onSuccess();
    leave();
    if (route.isToLeader()) {
      client.waiting().onLeaderAnswered(route);
    }
    client.onEnd(rpc, client.timer().nanoTime() - startNanos, attempts, null);
    client.callbacks().complete(this, rpc.result().apply(answer), null);
  }

  /**
   * Handles the failure of the attempt under way.
   *
   * @param departed true if the request may have reached the node
   */
  void onFailure(Node node, FailureStatus failure, @Nullable Throwable cause, boolean departed) {
    endAttempt();
    maybeApplied |= departed && rpc.retryRule().isWrite() && !Failures.isNotApplied(failure);
    if (failure.failure() == Failure.DEADLINE_EXCEEDED) {
      if (!departed && lastFailure != null && lastFailure.failure() == Failure.OVERLOADED) {
        retryOrFail(node, lastFailure, cause); // the retry has only waited in this client
        return;
      }
      timeouts++;
    }
    retryOrFail(node, failure, cause);
  }

  /**
   * Repeats the attempt as a separate gRPC call. The node does not support pipelined streams, so it
   * has not received the request.
   */
  void onNoStream(Node node) {
    endAttempt();
    sendTo(node);
  }

  /**
   * Retries once after the node has rejected the authentication token. A stream sends the token
   * only when it opens, and the token file may have changed since, so the retry uses a new stream.
   */
  void onStaleToken(Node node, FailureStatus refusal) {
    boolean isRepeated = lastFailure != null && lastFailure.failure() == refusal.failure();
    if (isRepeated
        || isDone()
        || attempts >= client.options().maxAttempts()
        || (rpc.retryRule().isWrite() && !Failures.isNotApplied(refusal))) {
      onFailure(node, refusal, null, true);
    } else {
      endAttempt();
      lastFailure = refusal;
      attempts++;
      sendTo(node);
    }
  }

  private void endAttempt() {
    Exchange ended = exchange;
    exchange = null;
    if (isPatient && ended != null) {
      client.waiting().patient().remove(ended);
    }
    if (atSilentLeader) {
      atSilentLeader = false;
      client.waiting().removeAtSilentLeader(this);
    }
  }

  /**
   * Ends an attempt at a node that no longer leads the shard, because the node may hang. The
   * outcome of the attempt is then as unknown as after a broken connection.
   */
  void leaveFormerLeader(ShardMap map) {
    Exchange current = exchange;
    if (current != null && route.missesLeader(map)) {
      current.cancel("Another node leads the shard by now.");
    }
  }

  /**
   * Cancels the attempt under way if it went straight to a node that the client now reaches by a
   * detour. The next attempt then takes the detour. Does nothing unless the call can be retried.
   */
  void leaveSilentPath() {
    Exchange current = exchange;
    if (current != null
        && route.missesDetour()
        && !isPatient
        && rpc.retryRule() != RetryRule.WRITE_ONCE
        && attempts < client.options().maxAttempts()) {
      current.cancel("its connection is silent");
    }
  }

  /**
   * Sends the request again after a pause if that is safe and the deadline allows it.
   *
   * @param node null if the shard had no leader to send it to
   */
  private void retryOrFail(@Nullable Node node, FailureStatus failure, @Nullable Throwable cause) {
    if (isDone()) {
      leave(); // the caller has cancelled it
      return;
    }
    lastFailure = failure;
    refusals += failure.failure() == Failure.OVERLOADED ? 1 : 0;
    if (client.isClosed()) {
      fail(Failures.closedMeanwhile(), cause);
      return;
    }
    if (node != null) {
      client.detours().onFailure(node, failure);
    }
    boolean isWithinBudget = isWithinBudget(node, failure);
    if (!mayRetry(failure)) {
      if (client.isLastHop() && Failures.isLost(failure)) {
        client.cluster().refresh(); // for the next call
      }
      fail(failure, cause);
      return;
    }
    long pauseNanos = route.pauseNanos(node, failure);
    if (!isWithinBudget) {
      // The node is overloaded and its retry budget is spent. Pause for a second or two. If the
      // call has too little time for that, the pause is not positive, and the call fails below.
      pauseNanos = RetryBudget.slowPauseNanos(deadlineNanos - startNanos, client.random());
      pauseNanos = Math.min(pauseNanos, leftNanos() - LAST_ATTEMPT_NANOS);
    } else if (route.awaitsLeader() && leftNanos() > 2 * LAST_ATTEMPT_NANOS) {
      pauseNanos = Math.min(pauseNanos, leftNanos() - LAST_ATTEMPT_NANOS);
    }
    if (pauseNanos < leftNanos() && (isWithinBudget || pauseNanos > 0)) {
      client.waiting().retryLater(this, pauseNanos);
    } else {
      fail(failure, cause);
    }
  }

  /**
   * False if the node has refused the call as overloaded and its retry budget is spent. Urgent
   * calls need no budget: they are few, and a lock is lost without them.
   */
  private boolean isWithinBudget(@Nullable Node node, FailureStatus failure) {
    if (node == null || isUrgent || failure.failure() != Failure.OVERLOADED) {
      return true;
    }
    budget = node.retryBudget();
    return budget.onRefusal(client.timer().nanoTime());
  }

  /**
   * True if another attempt is safe and within the limit of attempts. Some failures are left to the
   * caller, which can do better than repeat the same request.
   *
   * <ul>
   *   <li>The shards of a read may no longer have the same leader. The read <i>falls apart</i>: the
   *       caller sends it again shard by shard.
   *   <li>A key of a divisible batch is locked. The caller sends the batch again key by key.
   *   <li>This node is the second to forward the call (the <i>last hop</i>), and cannot reach the
   *       target. The first node can try other paths.
   *   <li>The leader has refused the log offset in a forwarded write id as too old. Only the client
   *       that made the id may change that offset.
   * </ul>
   */
  private boolean mayRetry(FailureStatus failure) {
    return attempts < client.options().maxAttempts()
        && !route.fallsApart(failure)
        && !(isDivisible && !maybeApplied && failure.failure() == Failure.TRANSACTION_PENDING)
        && !(client.isLastHop() && Failures.isLost(failure)) // the first hop has other paths
        && (write == null || write.mayOvercome(failure))
        && rpc.retryRule().allows(failure, maybeApplied, attempts >= client.nodes().size());
  }

  /** Makes the next attempt: the pause has ended, or there is no reason to wait any longer. */
  void retry() {
    // A write id carries the newest log offset that the client has seen of the shard. If the leader
    // has refused that offset as too old, the retry needs a newer one.
    boolean offsetRefused =
        lastFailure != null && lastFailure.failure() == Failure.SEEN_OFFSET_TOO_OLD;
    if (offsetRefused && write != null && route.forgetOffset(write.seenOffset())) {
      learnMapAndSend(); // a newer offset comes with the map
    } else {
      send();
    }
  }

  private void fail(FailureStatus failure, @Nullable Throwable cause) {
    leave();
    if (budget != null
        && (failure.failure() == Failure.OVERLOADED
            || failure.failure() == Failure.DEADLINE_EXCEEDED)) {
      budget.onFailure();
    }
    failedFor = failure.failure();
    FailureStatus withOutcome =
        rpc.retryRule().isWrite() ? failure.withWriteOutcome(finalOutcome(failure)) : failure;
    long spentNanos = client.timer().nanoTime() - startNanos;
    client.onEnd(rpc, spentNanos, attempts, failure.failure());
    FailureStatus explained =
        Failures.withStory(withOutcome, attempts, spentNanos, client.cluster().foreignerOrNull());
    client.callbacks().complete(this, null, client.exceptionOf(explained, cause));
  }

  private WriteOutcome finalOutcome(FailureStatus failure) {
    if (failure.writeOutcome() == WriteOutcome.WRITE_OUTCOME_APPLIED_BELOW_LEVEL) {
      return failure.writeOutcome();
    }
    return maybeApplied
        ? WriteOutcome.WRITE_OUTCOME_UNKNOWN
        : WriteOutcome.WRITE_OUTCOME_NOT_APPLIED;
  }

  String principal() {
    return client.principal();
  }

  Route route() {
    return route;
  }

  /** The node that answered. Only for a call that has succeeded. */
  Node answeredBy() {
    return Objects.requireNonNull(answeredBy);
  }

  /** Returns why the call failed. Only for a call that has failed. */
  Failure failedFor() {
    return failedFor;
  }

  @Override
  public boolean cancel(boolean mayInterruptIfRunning) {
    boolean cancelled = super.cancel(mayInterruptIfRunning);
    Exchange current = exchange;
    if (cancelled && current != null) {
      current.cancel(BY_CALLER);
    }
    return cancelled;
  }
}
