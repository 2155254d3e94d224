package io.cairn.node.kv;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.request.Caller;
import io.cairn.node.request.Checks;
import io.cairn.node.request.Surroundings;
import io.cairn.node.shard.ReplyLane;
import io.cairn.peer.v1.Commit;
import io.cairn.peer.v1.CommitAnswer;
import io.cairn.peer.v1.CommitRequest;
import io.cairn.replication.core.commit.Coordinator;
import io.cairn.replication.core.commit.Outcome;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.transaction.TransactionId;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.TxnResponse;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The thread that commits transactions over several shards. It coordinates the transactions whose
 * deciding shard (the shard of the first key) this node leads, and takes part in those that other
 * nodes coordinate. It also finishes transactions that a failover left open. Transactions within a
 * shard, and all other requests, never come here.
 */
public final class Commits implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Commits.class);

  private final ThreadPoolExecutor thread;
  private volatile long threadId;
  private final Surroundings around;
  private final DiskReads diskReads;
  private final CommitLinks links;
  private final CommitCalls calls;
  private final Checks checks;
  private final int maxTransactionBytes;
  private final int maxMessageBytes;
  private final ReplyLane lane;
  private final Map<Integer, ShardCommit> shards = new ConcurrentHashMap<>();
  private int nodeId;

  private Commits(Surroundings around, ReadPool pool, NodeConfig config, CommitLinks links) {
    this.around = around;
    this.links = links;
    diskReads = pool.diskReads();
    checks = new Checks(config.limits());
    maxTransactionBytes = config.maxTransactionBytes();
    maxMessageBytes = config.limits().maxMessageBytes();
    thread =
        new ThreadPoolExecutor(
            1,
            1,
            0,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(), // requests hold a share of the bytes in flight
            task -> {
              Thread made = new Thread(task, "cairn-commit");
              made.setDaemon(true);
              threadId = made.getId();
              return made;
            },
            // Answers that arrive after shutdown are not needed.
            new ThreadPoolExecutor.DiscardPolicy());
    calls = new CommitCalls(links, this::run);
    lane = around.lanes().addThread(thread, () -> Thread.currentThread().getId() == threadId);
  }

  public static Commits start(
      Surroundings around, ReadPool pool, NodeConfig config, CommitLinks links) {
    Commits commits = new Commits(around, pool, config, links);
    around
        .shards()
        .whenHeld(
            shard -> {
              commits.nodeId = shard.nodeId();
              commits.shards.computeIfAbsent(
                  shard.number(), unused -> new ShardCommit(shard, commits.lane, commits));
            });
    around.shards().onTick(commits::tick);
    return commits;
  }

  private void tick() {
    if (around.shards().table().metadata().nextNumber() > 1) { // also if the others are merged
      run(calls::onTick);
      run(this::tickShards);
    }
  }

  private void tickShards() {
    shards.values().forEach(ShardCommit::onTick);
    shards.values().removeIf(this::isGone);
  }

  /** True if the shard was merged, and no client waits for a transaction that it coordinates. */
  private boolean isGone(ShardCommit commit) {
    return !commit.shard.isHeld() && isMerged(commit.shard.number()) && commit.coordinator.isIdle();
  }

  /**
   * Runs a task on the commit thread. If the task throws, the exception is only logged, and a later
   * tick has to finish the work.
   */
  void run(Runnable task) {
    thread.execute(
        () -> {
          try {
            task.run();
          } catch (IllegalStateException closed) {
            LOG.debug("A shard is being closed or replaced: {}", closed.getMessage());
          } catch (RuntimeException failed) {
            LOG.warn("A step of a transaction over several shards failed", failed);
          }
        });
  }

  Surroundings around() {
    return around;
  }

  int maxMessageBytes() {
    return maxMessageBytes;
  }

  /** Begins a transaction over several shards. */
  void begin(TxnRequest request, long bytes, Caller<TxnResponse> caller) {
    run(() -> new DistributedTxn(this, request, bytes, caller).begin());
  }

  ShardCommit of(int shard) {
    ShardCommit commit = shards.get(shard);
    if (commit == null) {
      throw new IllegalStateException("shard " + shard + " is not open");
    }
    return commit;
  }

  // Requests to the leaders of other shards. Answers arrive on the commit thread.

  void prepare(
      int shard,
      TransactionId id,
      TxnRequest part,
      Consumer<TxnResponse> answer,
      Consumer<FailureStatus> failed) {
    int leader = links.leaderOf(shard);
    if (leader == nodeId) {
      prepareHere(
          shard,
          id,
          part,
          new PartCaller<>(
              response -> run(() -> answer.accept(response)),
              status -> run(() -> failed.accept(status))));
      return;
    }
    if (leader == NodeMetadata.NONE) {
      failed.accept(unreachable(shard));
      return;
    }
    calls.ask(
        leader,
        request(shard, id).setPrepare(part),
        voted -> {
          if (voted.hasPrepared()) {
            answer.accept(voted.getPrepared());
          } else {
            failed.accept(FailureStatus.read(voted.getRefused()));
          }
        },
        () -> failed.accept(unreachable(shard)));
  }

  private static FailureStatus unreachable(int shard) {
    return FailureStatus.ofRead(
        Failure.NOT_SERVING, "Shard " + shard + " has no leader that this node can reach.");
  }

  private static CommitRequest.Builder request(int shard, TransactionId id) {
    return CommitRequest.newBuilder().setShard(shard).setTransaction(toWire(id));
  }

  /**
   * True if the shard was merged into a neighbour. That happens only when it has no prepared
   * transaction, and no decision that other shards still need.
   */
  private boolean isMerged(int shard) {
    return around.shards().table().metadata().isMerged(shard);
  }

  void end(int shard, TransactionId id, boolean commit, Runnable done) {
    int leader = links.leaderOf(shard);
    if (isMerged(shard)) {
      done.run();
    } else if (leader == nodeId) {
      of(shard).participant.end(id, commit, done);
    } else if (leader != NodeMetadata.NONE) {
      calls.ask(leader, request(shard, id).setEnd(commit), ended -> done.run(), () -> {});
    }
  }

  void ask(TransactionId id, Consumer<Outcome> answer) {
    int leader = links.leaderOf(id.shard());
    if (isMerged(id.shard())) {
      answer.accept(Outcome.ABORTED);
    } else if (leader == nodeId) {
      answer.accept(of(id.shard()).coordinator.outcome(id));
    } else if (leader != NodeMetadata.NONE) {
      calls.ask(
          leader,
          request(id.shard(), id).setAsk(true),
          told -> answer.accept(fromWire(told.getOutcome())),
          () -> {});
    }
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
        case ASK -> run(() -> tell(from, request));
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
    CommitAnswer.Builder answer = CommitAnswer.newBuilder().setNumber(request.getNumber());
    Caller<TxnResponse> caller =
        new PartCaller<>(
            response -> calls.answer(from, answer.setPrepared(response).build()),
            status -> calls.answer(from, answer.setRefused(status.toAnswer()).build()));
    long bytes = 2L * request.getSerializedSize();
    Failure refused = around.admission().enterOrRefuse(bytes);
    if (refused != null) {
      caller.fail(around.answers().notAdmitted(refused));
      return;
    }
    run(
        () -> {
          try {
            prepareHere(
                request.getShard(),
                fromWire(request.getTransaction()),
                request.getPrepare(),
                caller);
          } finally {
            around.admission().leave(bytes);
          }
        });
  }

  /**
   * Handles a request to commit or abort one shard's prepared part of a transaction. Answers once
   * the operation that ends the part is committed. Sends no answer if the part cannot be ended now.
   */
  private void end(int from, CommitRequest request) {
    Outcome wanted = request.getEnd() ? Outcome.COMMITTED : Outcome.ABORTED;
    of(request.getShard())
        .participant
        .end(
            fromWire(request.getTransaction()),
            request.getEnd(),
            () -> answer(from, request, wanted));
  }

  private void tell(int from, CommitRequest request) {
    Coordinator coordinator = of(request.getShard()).coordinator;
    answer(from, request, coordinator.outcome(fromWire(request.getTransaction())));
  }

  private void answer(int to, CommitRequest request, Outcome outcome) {
    calls.answer(
        to,
        CommitAnswer.newBuilder()
            .setNumber(request.getNumber())
            .setOutcome(toWire(outcome))
            .build());
  }

  private void prepareHere(
      int shard, TransactionId id, TxnRequest part, Caller<TxnResponse> caller) {
    FailureStatus problem =
        shards.containsKey(shard) ? checks.txn(part, maxTransactionBytes) : unreachable(shard);
    if (problem != null) {
      caller.fail(problem);
    } else {
      call(shard, part, caller, new TxnStage.Prepare(id)).begin();
    }
  }

  TxnCall call(int shard, TxnRequest part, Caller<TxnResponse> caller, TxnStage stage) {
    return TxnCall.of(
        around,
        diskReads,
        of(shard).shard,
        part,
        0,
        caller,
        maxMessageBytes,
        maxTransactionBytes,
        stage);
  }

  /** Stops the commit thread, and waits until it no longer reads any store. */
  @Override
  public void close() {
    thread.shutdownNow();
    try {
      thread.awaitTermination(1, TimeUnit.MINUTES);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
