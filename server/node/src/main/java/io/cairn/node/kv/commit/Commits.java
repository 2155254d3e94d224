package io.cairn.node.kv.commit;

import static io.cairn.node.trace.Stage.FORWARD;
import static io.cairn.node.trace.Stage.OTHER;

import com.google.protobuf.ByteString;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.kv.read.DiskReads;
import io.cairn.node.kv.read.ReadPool;
import io.cairn.node.request.CallContext;
import io.cairn.node.request.Caller;
import io.cairn.node.request.RequestValidator;
import io.cairn.node.shard.ReplyLane;
import io.cairn.node.shard.Shard;
import io.cairn.node.shard.ShardTable;
import io.cairn.node.thread.Inbox;
import io.cairn.node.thread.NodeThread;
import io.cairn.node.thread.Round;
import io.cairn.node.trace.Breakdown;
import io.cairn.node.trace.SlowCalls;
import io.cairn.node.trace.Span;
import io.cairn.node.trace.Trace;
import io.cairn.node.trace.Wait;
import io.cairn.peer.v1.Commit;
import io.cairn.peer.v1.CommitAnswer;
import io.cairn.peer.v1.CommitRequest;
import io.cairn.replication.core.command.Command;
import io.cairn.replication.core.command.CommandParts;
import io.cairn.replication.core.command.CommandPhase;
import io.cairn.replication.core.command.CommandRun;
import io.cairn.replication.core.command.CommandRun.Limits;
import io.cairn.replication.core.command.CommittedOperations;
import io.cairn.replication.core.command.Reply;
import io.cairn.replication.core.command.Reply.Problem;
import io.cairn.replication.core.command.ShardLayout;
import io.cairn.replication.core.command.WriteId;
import io.cairn.replication.core.commit.DistributedCommand;
import io.cairn.replication.core.commit.Outcome;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.replica.WriteResult.Refusal;
import io.cairn.replication.core.transaction.TransactionId;
import io.cairn.v1.ResponseHeader;
import io.grpc.Status.Code;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the two-phase commit of transactions over several shards, on the commit thread. It
 * coordinates the transactions whose <i>deciding shard</i> (the shard of the first key) this node
 * leads, and takes part in those that other nodes coordinate. It also finishes transactions that a
 * failover left open. Transactions within a shard, and all other requests, never come here.
 *
 * <p>A transaction has one <i>part</i> for each shard. Each shard's coordinator and participant are
 * in its {@link ShardCommit}. This class delivers three kinds of request between them, directly or
 * through {@link CommitCalls}: <i>prepare</i> a part and vote, <i>end</i> a part by committing or
 * aborting it, and <i>ask</i> the deciding shard for the outcome.
 */
public final class Commits implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Commits.class);

  private final NodeThread thread;
  private final Inbox inbox;
  private final CallContext callContext;
  private final DiskReads diskReads;
  private final CommitLinks links;
  private final CommitCalls calls;
  private final SlowCalls slowCalls;

  /** Validates the parts that other nodes send. */
  private final RequestValidator checks;

  private final int maxTransactionBytes;
  private final Limits limits;
  private final ReplyLane lane;
  private final Map<Integer, ShardCommit> shards = new ConcurrentHashMap<>();
  private int nodeId;

  /** The cached result of {@link #layout()}, with the table from which it was computed. */
  private record KnownLayout(ShardTable table, ShardLayout layout) {}

  private volatile @Nullable KnownLayout known;

  public Commits(
      CallContext callContext,
      ReadPool pool,
      NodeConfig config,
      CommitLinks links,
      SlowCalls slowCalls) {
    this.callContext = callContext;
    this.links = links;
    this.slowCalls = slowCalls;
    diskReads = pool.diskReads();
    checks = new RequestValidator(config.limits());
    maxTransactionBytes = config.maxTransactionBytes();
    // A part logs the keys that it depends on, too.
    limits =
        new Limits(
            config.limits().maxMessageBytes(), maxTransactionBytes + maxTransactionBytes / 2);
    thread = new NodeThread("cairn-commit", callContext.shards().failStop());
    Round.eachPassOf(thread, callContext.shards().failStop());
    inbox = new Inbox(thread);
    calls = new CommitCalls(links, thread);
    lane = callContext.lanes().addThread(thread, thread::isCurrent);
    callContext.shards().whenHeld(this::onHeld);
    callContext.shards().onTick(this::tick);
  }

  private void onHeld(Shard shard) {
    nodeId = shard.nodeId();
    shards.computeIfAbsent(
        shard.number(), _ -> new ShardCommit(shard, callContext.shards(), diskReads, lane, this));
  }

  private void tick() {
    boolean hadSeveralShards = callContext.shards().table().metadata().nextNumber() > 1;
    if (hadSeveralShards && !callContext.shards().rest().isResting()) {
      thread.execute(this::onTick);
    }
  }

  private void onTick() {
    calls.onTick();
    for (ShardCommit commit : shards.values()) {
      commit.onTick();
      if (commit.hasOpenTransactions()) {
        callContext.shards().rest().disturb();
      }
    }
    shards.values().removeIf(this::isGone);
  }

  /** True if the shard was merged, and no client waits for a transaction that it coordinates. */
  private boolean isGone(ShardCommit commit) {
    return !commit.shard.isHeld() && isMerged(commit.shard.number()) && commit.coordinator.isIdle();
  }

  /**
   * Runs a task on the commit thread. A task that reads a store must catch the store's failures.
   */
  void run(Runnable task) {
    callContext.shards().rest().disturb();
    inbox.execute(task);
  }

  ScheduledExecutorService timer() {
    return thread;
  }

  /** Returns the keys of the shards, as requests are routed now. May be called from any thread. */
  ShardLayout layout() {
    ShardTable table = callContext.shards().table();
    KnownLayout last = known;
    if (last == null || !last.table.equals(table)) {
      last = new KnownLayout(table, new ShardLayout(table.metadata()));
      known = last;
    }
    return last.layout;
  }

  /** Begins a command over several shards. May be called from any thread. */
  void begin(
      Shard deciding,
      Command command,
      ShardLayout layout,
      WriteId id,
      Caller<?> caller,
      Consumer<Reply> then) {
    String principal = caller.principal();
    WholeCommit whole = caller.trace().add(new WholeCommit(command, layout));
    Consumer<Reply> answer =
        reply -> {
          whole.endedNanos = System.nanoTime();
          then.accept(reply);
        };
    run(() -> {
      whole.beganNanos = System.nanoTime();
      ShardCommit own = shards.get(deciding.number());
      if (own == null || layout.shardOf(command.decidingKey()) != deciding.number()) {
        answer.accept(Reply.Unconfirmed.refused(Refusal.NOT_LEADER));
      } else {
        new DistributedCommand(
                new CallerHost(own.shard, principal, caller.trace()),
                own.coordinator,
                command,
                layout,
                id,
                limits,
                answer)
            .begin();
      }
    });
  }

  /**
   * The trace entry of a whole transaction, for the log of slow calls. It accounts for the time
   * that the waits of the parts do not, which is mainly the second phase, in which the shards end
   * their parts.
   */
  private final class WholeCommit extends Wait {
    private final Command command;
    private final ShardLayout layout;
    long beganNanos;
    long endedNanos;

    WholeCommit(Command command, ShardLayout layout) {
      this.command = command;
      this.layout = layout;
    }

    @Override
    protected void explain(Breakdown time) {
      Set<Integer> peers = new HashSet<>();
      for (int number : new CommandParts(command, layout).others().keySet()) {
        int leader = links.leaderOf(number);
        ShardCommit own = shards.get(number);
        if (leader != nodeId) {
          peers.add(leader);
        } else if (own != null) {
          own.shard.explainStalls(time, beganNanos, endedNanos);
        }
      }
      int peer = peers.size() == 1 ? peers.iterator().next() : Breakdown.NO_PEER;
      time.claim(peers.isEmpty() ? OTHER : FORWARD, peer, beganNanos, endedNanos);
    }
  }

  /** The deciding shard of one transaction, which names its caller to the other shards. */
  private final class CallerHost extends ShardHost implements DistributedCommand.Host {
    private final String principal;
    private final Trace trace;

    CallerHost(Shard shard, String principal, Trace trace) {
      super(shard, callContext.shards(), diskReads, lane, trace);
      this.principal = principal;
      this.trace = trace;
    }

    @Override
    public void prepare(int other, TransactionId id, Command part, Consumer<Reply> reply) {
      Commits.this.prepare(other, id, part, this, reply);
    }

    @Override
    public void execute(Runnable task) {
      run(task);
    }
  }

  // Requests to the leaders of other shards. Answers arrive on the commit thread.

  private void prepare(
      int shard, TransactionId id, Command part, CallerHost caller, Consumer<Reply> then) {
    int leader = links.leaderOf(shard);
    if (leader == nodeId || leader == NodeMetadata.NONE) {
      prepareHere(shard, id, part, caller.trace, reply -> run(() -> then.accept(reply)));
      return;
    }
    Span vote = caller.trace.add(new Span(FORWARD, leader, System.nanoTime()));
    Consumer<Reply> answer =
        reply -> {
          vote.end(System.nanoTime());
          then.accept(reply);
        };
    calls.ask(
        leader,
        request(shard, id).setPrincipal(caller.principal).setPrepare(CommandCodec.toWire(part)),
        voted ->
            answer.accept(
                voted.hasPrepared()
                    ? CommandCodec.answer(voted.getPrepared(), part)
                    : CommandCodec.problem(FailureStatus.read(voted.getRefused()), shard)),
        () -> answer.accept(Problem.ofPart(shard, Refusal.NOT_SERVING)));
  }

  private void prepareHere(
      int shard, TransactionId id, Command part, Trace trace, Consumer<Reply> answer) {
    ShardCommit own = shards.get(shard);
    if (own == null) {
      answer.accept(Problem.ofPart(shard, Refusal.NOT_LEADER));
    } else {
      Consumer<Reply> vote = reply -> answer.accept(unlessHandedOver(reply, own.shard));
      ShardHost host = new ShardHost(own.shard, callContext.shards(), diskReads, lane, trace);
      new CommandRun(host, part, new CommandPhase.Prepare(id), limits, vote).begin();
    }
  }

  /**
   * Turns a refusal for a full disk into a retryable one, if another node is about to lead the
   * shard.
   */
  private static Reply unlessHandedOver(Reply reply, Shard shard) {
    boolean isFull = reply instanceof Problem problem && problem.kind() == Problem.Kind.DISK_FULL;
    return isFull && shard.mayHandOver(System.nanoTime())
        ? Problem.ofPart(shard.number(), Refusal.NOT_SERVING)
        : reply;
  }

  private static CommitRequest.Builder request(int shard, TransactionId id) {
    return CommitRequest.newBuilder().setShard(shard).setTransaction(toWire(id));
  }

  /**
   * True if the shard was merged into a neighbour. That happens only when it has no prepared
   * transaction, and no decision that other shards still need.
   */
  private boolean isMerged(int shard) {
    return callContext.shards().table().metadata().isMerged(shard);
  }

  /**
   * Tells a shard's leader to commit or abort its part. Without an answer, the callback never runs.
   */
  void end(int shard, TransactionId id, boolean commit, Consumer<CommittedOperations> done) {
    int leader = links.leaderOf(shard);
    if (isMerged(shard)) {
      done.accept(CommittedOperations.UNKNOWN);
    } else if (leader == nodeId) {
      ifShardOpen(shard, own -> own.participant.end(id, commit, done));
    } else if (leader != NodeMetadata.NONE) {
      calls.ask(
          leader,
          request(shard, id).setEnd(commit),
          ended -> done.accept(fromWire(ended.getWritten())),
          () -> {});
    }
  }

  /**
   * Asks the deciding shard for a transaction's outcome. Without an answer, the callback never
   * runs.
   */
  void ask(TransactionId id, Consumer<Outcome> answer) {
    int leader = links.leaderOf(id.shard());
    if (isMerged(id.shard())) {
      answer.accept(Outcome.ABORTED);
    } else if (leader == nodeId) {
      ifShardOpen(id.shard(), own -> answer.accept(own.coordinator.outcome(id)));
    } else if (leader != NodeMetadata.NONE) {
      calls.ask(
          leader,
          request(id.shard(), id).setAsk(true),
          told -> answer.accept(fromWire(told.getOutcome())),
          () -> {});
    }
  }

  /** Does nothing if the shard is not open yet. Whoever waits for it asks again. */
  private void ifShardOpen(int shard, Consumer<ShardCommit> task) {
    ShardCommit own = shards.get(shard);
    if (own != null) {
      task.accept(own);
    }
  }

  private static io.cairn.peer.v1.Written.Builder toWire(CommittedOperations written) {
    return io.cairn.peer.v1.Written.newBuilder()
        .setShard(written.shard())
        .setEpoch(written.epoch())
        .setOffset(written.offset())
        .addAllOperations(written.withoutValues().stream().map(ByteString::copyFrom).toList());
  }

  private static CommittedOperations fromWire(io.cairn.peer.v1.Written written) {
    return new CommittedOperations(
        written.getShard(),
        written.getEpoch(),
        written.getOffset(),
        written.getOperationsList().stream().map(ByteString::toByteArray).toList());
  }

  private static io.cairn.peer.v1.TransactionId toWire(TransactionId id) {
    return io.cairn.peer.v1.TransactionId.newBuilder()
        .setShard(id.shard())
        .setEpoch(id.epoch())
        .setNumber(id.number())
        .build();
  }

  private static TransactionId fromWire(io.cairn.peer.v1.TransactionId id) {
    return new TransactionId(id.getShard(), id.getEpoch(), id.getNumber());
  }

  private static io.cairn.peer.v1.Outcome toWire(Outcome outcome) {
    return switch (outcome) {
      case COMMITTED -> io.cairn.peer.v1.Outcome.OUTCOME_COMMITTED;
      case ABORTED -> io.cairn.peer.v1.Outcome.OUTCOME_ABORTED;
      case UNDECIDED -> io.cairn.peer.v1.Outcome.OUTCOME_UNDECIDED;
    };
  }

  private static Outcome fromWire(io.cairn.peer.v1.Outcome outcome) {
    return switch (outcome) {
      case OUTCOME_COMMITTED -> Outcome.COMMITTED;
      case OUTCOME_ABORTED -> Outcome.ABORTED;
      case OUTCOME_UNDECIDED, UNRECOGNIZED -> Outcome.UNDECIDED;
    };
  }

  // From other nodes. Any thread.

  /** Handles another node's requests, and its answers to this node's requests. */
  public void onMessage(int from, Commit message) {
    message.getAnswersList().forEach(answer -> run(() -> calls.onAnswer(answer)));
    for (CommitRequest request : message.getRequestsList()) {
      switch (request.getRequestCase()) {
        case PREPARE -> prepare(from, request);
        case END -> run(() -> end(from, request));
        case ASK -> run(() -> answerOutcome(from, request));
        case REQUEST_NOT_SET ->
            LOG.warn("Node {} sent an unknown kind of request about a transaction", from);
      }
    }
  }

  /** A connection to or from the node broke. */
  public void onLost(int lost) {
    run(() -> calls.onLost(lost));
  }

  private void prepare(int from, CommitRequest request) {
    long bytes = 2L * request.getSerializedSize();
    FailureStatus denied = links.refusalOrNull(from, request);
    FailureStatus invalid =
        denied != null ? denied : checks.txn(request.getPrepare(), maxTransactionBytes);
    Failure refused = invalid == null ? callContext.admission().enterOrRefuse(bytes) : null;
    if (invalid != null) {
      refuse(from, request, invalid);
    } else if (refused != null) {
      refuse(from, request, callContext.answers().notAdmitted(refused));
    } else {
      long arrivedNanos = System.nanoTime();
      Trace trace = new Trace();
      run(() ->
          prepareHere(
              request.getShard(),
              fromWire(request.getTransaction()),
              CommandCodec.command(request.getPrepare()),
              trace,
              reply -> {
                callContext.admission().leave(bytes);
                vote(from, request, reply);
                if (slowCalls.isSlow(System.nanoTime() - arrivedNanos)) {
                  Code code = reply instanceof Reply.Answer ? Code.OK : Code.ABORTED;
                  slowCalls.onEnd(
                      "node " + from, request.getPrepare(), null, code, arrivedNanos, trace);
                }
              }));
    }
  }

  private void vote(int to, CommitRequest request, Reply reply) {
    ShardCommit own = shards.get(request.getShard());
    switch (reply) {
      case Reply.Answer answer when own != null -> {
        ResponseHeader header = callContext.answers().header(own.shard);
        calls.answer(
            to, answerTo(request).setPrepared(CommandCodec.toWire(answer, header, 0)).build());
      }
      case Reply.Broken broken ->
          refuse(to, request, callContext.answers().ofUnread(broken.cause()));
      case Problem known -> refuse(to, request, CommandCodec.toWire(known));
      case Reply.Answer _, Reply.Unconfirmed _ -> {
        Problem silent = Problem.ofPart(request.getShard(), Refusal.NOT_SERVING);
        refuse(to, request, CommandCodec.toWire(silent));
      }
    }
  }

  private void refuse(int to, CommitRequest request, FailureStatus status) {
    calls.answer(to, answerTo(request).setRefused(status.toAnswer()).build());
  }

  /** Answers once the end of the part is committed, and never if it cannot be ended now. */
  private void end(int from, CommitRequest request) {
    Outcome wanted = request.getEnd() ? Outcome.COMMITTED : Outcome.ABORTED;
    CommitAnswer.Builder answer = answerTo(request).setOutcome(toWire(wanted));
    Consumer<CommittedOperations> done =
        written -> calls.answer(from, answer.setWritten(toWire(written)).build());
    TransactionId id = fromWire(request.getTransaction());
    ifShardOpen(request.getShard(), own -> own.participant.end(id, request.getEnd(), done));
  }

  private void answerOutcome(int from, CommitRequest request) {
    ifShardOpen(
        request.getShard(),
        own -> {
          Outcome outcome = own.coordinator.outcome(fromWire(request.getTransaction()));
          calls.answer(from, answerTo(request).setOutcome(toWire(outcome)).build());
        });
  }

  private static CommitAnswer.Builder answerTo(CommitRequest request) {
    return CommitAnswer.newBuilder().setNumber(request.getNumber());
  }

  /** Stops the commit thread, and waits until it no longer reads any store. */
  @Override
  public void close() {
    thread.execute(Round::leave);
    thread.close();
  }
}
