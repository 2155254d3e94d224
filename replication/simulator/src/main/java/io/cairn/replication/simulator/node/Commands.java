package io.cairn.replication.simulator.node;

import io.cairn.replication.core.command.Command;
import io.cairn.replication.core.command.CommandPhase;
import io.cairn.replication.core.command.CommandRun;
import io.cairn.replication.core.command.CommittedOperations;
import io.cairn.replication.core.command.Reply;
import io.cairn.replication.core.command.ShardLayout;
import io.cairn.replication.core.command.WriteId;
import io.cairn.replication.core.commit.CommitNode;
import io.cairn.replication.core.commit.Coordinator;
import io.cairn.replication.core.commit.DistributedCommand;
import io.cairn.replication.core.commit.Outcome;
import io.cairn.replication.core.commit.Participant;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.replica.PendingTail;
import io.cairn.replication.core.replica.ReadBarrier;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.ShardClock;
import io.cairn.replication.core.replica.WriteGuard;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.replication.core.transaction.OpenTransactions;
import io.cairn.replication.core.transaction.TransactionId;
import io.cairn.replication.simulator.check.Waiter;
import io.cairn.replication.simulator.check.WatchedGuard;
import io.cairn.replication.simulator.world.Failure;
import io.cairn.replication.simulator.world.Keys;
import io.cairn.replication.simulator.world.SimulatedStore.Versioned;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Runs the product's commands and their two-phase commit on one replica. */
final class Commands implements CommitNode {
  private static final int ANSWER_BYTES = 1 << 20;

  private final SimulatedProcess process;
  private final RunningReplica replica;
  private final RequestHandler requests;
  private final Parts parts;
  private final Coordinator coordinator;
  private final Participant participant;
  private final CommandRun.Limits limits;

  Commands(SimulatedProcess process, RunningReplica replica) {
    this.process = process;
    this.replica = replica;
    requests = replica.requests();
    parts = process.cluster.parts;
    CommitNode node = parts.commitNode(this);
    coordinator = new Coordinator(replica.shard(), node);
    participant = new Participant(replica.shard(), node);
    limits =
        new CommandRun.Limits(
            ANSWER_BYTES, process.options().maxRecordBytes() - LogRecord.HEADER_BYTES);
  }

  void onTick() {
    if (process.shards().table().nextNumber() > 1) {
      coordinator.onTick();
      participant.onTick();
    }
  }

  void run(Request.Run run, Consumer<Response> client) {
    Command command =
        run.lease() == 0
            ? run.command()
            : run.command().fencedBy(() -> process.notes().holds(run.lease()));
    ShardLayout layout = new ShardLayout(process.shards().table());
    Consumer<Reply> caller = reply -> client.accept(respond(command, parts.reply(reply)));
    if (layout.shardOf(command.decidingKey()) != replica.shard()) {
      caller.accept(Reply.Unconfirmed.refused(WriteResult.Refusal.MOVED));
    } else if (layout.isInOneShard(command)) {
      run(command, new CommandPhase.Whole(run.id()), run.scanned(), caller);
    } else {
      Host host = new Host(command, null, run.scanned());
      new DistributedCommand(
              host, coordinator, command, layout, run.id(), limits, host.checking(caller))
          .begin();
    }
  }

  private void run(
      Command command,
      CommandPhase stage,
      Map<String, @Nullable Versioned> scanned,
      Consumer<Reply> caller) {
    Host host = new Host(command, stage, scanned);
    new CommandRun(host, command, stage, limits, host.checking(caller)).begin();
  }

  private Response respond(Command command, Reply reply) {
    KeySelection.Range first = KeySelection.Range.only(command.decidingKey());
    return switch (reply) {
      case Reply.Answer answer -> requests.response(null, first, Map.of()).with(answer);
      case Reply.Unconfirmed unconfirmed ->
          requests.response(unconfirmed.result(), first, Map.of());
      case Reply.Problem problem ->
          switch (problem.kind()) {
            case INVALID_TRANSACTION -> Response.TOO_LARGE;
            case TRANSACTION_PENDING, NOT_ENOUGH_REPLICAS, NOT_SERVING, OVERLOADED, DISK_FULL ->
                requests.refusal(WriteResult.Refusal.LOCKED, first.start());
            case NOT_A_NUMBER,
                ANSWER_TOO_LARGE,
                INVALID_WRITE_ID,
                UNAUTHENTICATED,
                PERMISSION_DENIED ->
                throw new Failure("a valid command was refused: " + problem);
          };
      case Reply.Broken broken -> throw broken.cause();
    };
  }

  // For coordinator and participant

  @Override
  public ReplicaStatus status() {
    return replica.status();
  }

  @Override
  public OpenTransactions transactions() {
    return replica.machine().replica.transactions();
  }

  @Override
  public void propose(WriteGuard guard, WriteId id, Consumer<WriteResult> answer) {
    propose("commit", new WatchedGuard(guard, Map.of()), id, answer);
  }

  private void propose(
      String name, WatchedGuard watched, WriteId id, Consumer<WriteResult> answer) {
    Waiter waiter =
        new Waiter(name, watched, result -> requests.later(() -> answer.accept(result)));
    requests.later(() -> requests.propose(id.proposal(watched.guard(), waiter)));
  }

  @Override
  public void recall(long offset, Consumer<CommittedOperations> answer) {
    Host host = new Host(new Command(List.of(), List.of(), List.of()), null, Map.of());
    requests.later(() -> answer.accept(CommittedOperations.recall(host, offset)));
  }

  @Override
  public void end(int shard, TransactionId id, boolean commit, Consumer<CommittedOperations> done) {
    if (process.shards().table().isMerged(shard)) {
      done.accept(CommittedOperations.UNKNOWN);
    } else {
      call(shard, (other, answer) -> other.participant.end(id, commit, answer), done);
    }
  }

  @Override
  public void ask(TransactionId id, Consumer<Outcome> done) {
    if (process.shards().table().isMerged(id.shard())) {
      done.accept(Outcome.ABORTED);
    } else {
      call(id.shard(), (other, answer) -> answer.accept(other.coordinator.outcome(id)), done);
    }
  }

  /**
   * Asks the leader of a shard, as far as this node knows it. The request and the answer may get
   * lost.
   */
  private <T> void call(int shard, BiConsumer<Commands, Consumer<T>> request, Consumer<T> done) {
    ShardMetadata known = process.agent().known().shards().get(shard);
    if (known == null || !known.hasLeader()) {
      return;
    }
    SimulatedNode to = process.cluster.node(known.leader());
    process
        .wiring()
        .sendOnce(
            to,
            () ->
                to.run(theirs -> {
                  RunningReplica other = theirs.shards().replicaOrNull(shard);
                  if (other != null && other.isRecovered()) {
                    request.accept(
                        other.commands(),
                        value ->
                            theirs
                                .wiring()
                                .sendOnce(
                                    process.node(),
                                    () -> replica.schedule(0, () -> done.accept(value))));
                  }
                }));
  }

  /** The replica as one command sees it. Checks what the command reads. */
  private final class Host implements DistributedCommand.Host {
    private final Command command;
    private final @Nullable CommandPhase stage;
    private final Map<String, @Nullable Versioned> scanned;
    private final StrongRead read;

    /** The check that is due if the reply rests on an evaluation that has written nothing. */
    private @Nullable Runnable verdict;

    /**
     * @param stage null in the deciding shard of a command over several
     */
    Host(Command command, @Nullable CommandPhase stage, Map<String, @Nullable Versioned> scanned) {
      this.command = command;
      this.stage = stage;
      this.scanned = scanned;
      read =
          new StrongRead(process, replica, Keys.within(Keys.select(command.hull()).and(ownKeys())));
    }

    private KeySelection ownKeys() {
      ShardMetadata agreed = metadata().shards().get(shard());
      return agreed == null ? KeySelection.of(List.of()) : metadata().keysOf(agreed);
    }

    Consumer<Reply> checking(Consumer<Reply> caller) {
      return reply -> {
        if (verdict != null && reply instanceof Reply.Answer) {
          verdict.run();
        }
        caller.accept(reply);
      };
    }

    @Override
    public void propose(WriteGuard guard, WriteId id, Consumer<WriteResult> answer) {
      Map<String, @Nullable Versioned> own = new TreeMap<>(scanned);
      own.keySet().retainAll(Keys.within(KeySelection.of(command.scanned()).and(ownKeys())));
      WatchedGuard watched = new WatchedGuard(parts.guard(guard, command, stage), own);
      Commands.this.propose(
          Waiter.COMMAND,
          watched,
          id,
          result -> {
            if (result instanceof WriteResult.NotMet notMet && watched.isMade()) {
              verdict = () -> read.check(notMet.offset(), watched.found());
            }
            answer.accept(result);
          });
    }

    @Override
    public void whenCommitted(
        long epoch, long offset, Consumer<WriteResult.@Nullable Refusal> then) {
      requests.await(
          ReadBarrier.committed(
              epoch, offset, new PendingRead(true, () -> then.accept(null), then)));
    }

    @Override
    public void prepare(int shard, TransactionId id, Command part, Consumer<Reply> reply) {
      call(
          shard,
          (other, answer) -> other.run(part, new CommandPhase.Prepare(id), scanned, answer),
          reply);
    }

    @Override
    public void execute(Runnable task) {
      replica.schedule(1, task);
    }

    @Override
    public int shard() {
      return replica.shard();
    }

    @Override
    public ClusterMetadata metadata() {
      return process.shards().table();
    }

    @Override
    public ReplicaStatus status() {
      return replica.status();
    }

    @Override
    public PendingTail pendingTail() {
      return replica.machine().replica.pendingTail();
    }

    @Override
    public ShardClock clock() {
      return replica.machine().replica.clock();
    }

    @Override
    public long nowNanos() {
      return process.nanos();
    }

    @Override
    public @Nullable ReplicaLog logOrNull(int shard) {
      HeldShard held = process.shards().heldOrNull(shard);
      return held == null ? null : held.log;
    }

    @Override
    public PendingTail.@Nullable Entry storedOrNull(Key key) {
      Versioned stored = replica.folder().store.get(Keys.text(key));
      return stored == null ? null : stored.entry();
    }

    @Override
    public PendingTail.@Nullable Entry cachedOrNull(Key key) {
      return process.chance.coin() ? NOT_CACHED : storedOrNull(key);
    }

    @Override
    public boolean readLater(List<Key> keys, Runnable task) {
      requests.later(task);
      return true;
    }
  }
}
