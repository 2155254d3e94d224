package io.cairn.replication.core.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.commit.CommitNode;
import io.cairn.replication.core.commit.Coordinator;
import io.cairn.replication.core.commit.DistributedCommand;
import io.cairn.replication.core.commit.Outcome;
import io.cairn.replication.core.commit.Participant;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.FormerShards;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.metadata.SplitChange;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.PendingTail;
import io.cairn.replication.core.replica.PendingTail.Entry;
import io.cairn.replication.core.replica.RecoveredState;
import io.cairn.replication.core.replica.Replica;
import io.cairn.replication.core.replica.ReplicaOptions;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.ShardClock;
import io.cairn.replication.core.replica.TestMetadata;
import io.cairn.replication.core.replica.TestOptions;
import io.cairn.replication.core.replica.WriteGuard;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.replication.core.transaction.OpenTransactions;
import io.cairn.replication.core.transaction.TransactionId;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** A node that leads all shards alone, with real replicas, and logs and stores in memory. */
final class MemoryNode {
  private static final ProcessId SELF = TestMetadata.process(1);

  private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
  private final Map<Integer, Shard> shards = new TreeMap<>();
  private ClusterMetadata metadata = TestMetadata.alone(SELF, 1);
  final ShardLayout layout;
  CommandRun.Limits limits = new CommandRun.Limits(1 << 20, 1 << 20);

  MemoryNode(Collection<String> splitKeys) {
    for (String at : splitKeys) {
      ShardMetadata old = agreed(new ShardLayout(metadata).shardOf(key(at)));
      apply(new SplitChange.PlanSplit(old.shard(), key(at)));
      old = agreed(old.shard());
      apply(new SplitChange.Split(old.shard(), 1, old.epoch(), old.version(), 0, 0, 0));
    }
    layout = new ShardLayout(metadata);
    metadata.shards().keySet().forEach(number -> shards.put(number, new Shard(number)));
    shards.values().forEach(shard -> shard.step(new Input.MetadataChanged(metadata, 0, 0, 0)));
    runTasks();
  }

  static Key key(String text) {
    return Key.of(text.getBytes(UTF_8));
  }

  private ShardMetadata agreed(int shard) {
    return requireNonNull(metadata.shards().get(shard));
  }

  private void apply(MetadataChange change) {
    metadata = ((ChangeResult.Applied) metadata.apply(change)).metadata();
  }

  /** Begins a new epoch of a shard, as if an operator had forced its leader. */
  void force(int shard) {
    ShardMetadata old = agreed(shard);
    long epoch = old.epoch() + 1;
    long version = metadata.version() + 1;
    TreeMap<Integer, ShardMetadata> all = new TreeMap<>(metadata.shards());
    all.put(
        shard,
        new ShardMetadata(
            shard,
            old.keys(),
            old.replicas(),
            null,
            1,
            epoch,
            old.isr(),
            epoch,
            0,
            version,
            version));
    metadata =
        new ClusterMetadata(
            version,
            1,
            metadata.settings(),
            metadata.nodes(),
            all,
            metadata.forgotten(),
            FormerShards.NONE);
    shard(shard).step(new Input.MetadataChanged(metadata, 0, 0, 0));
    runTasks();
  }

  Shard shardOf(Key key) {
    return shard(layout.shardOf(key));
  }

  private Shard shard(int number) {
    return requireNonNull(shards.get(number));
  }

  private void runTasks() {
    while (!tasks.isEmpty()) {
      tasks.remove().run();
    }
  }

  void tick() {
    for (Shard shard : shards.values()) {
      shard.coordinator.onTick();
      shard.participant.onTick();
    }
    runTasks();
  }

  /** Returns the list that gets the reply, when nothing more happens without a tick. */
  List<Reply> begin(Command command, WriteId id) {
    List<Reply> replies = new ArrayList<>();
    Shard own = shardOf(command.decidingKey());
    if (layout.isInOneShard(command)) {
      new CommandRun(own, command, new CommandPhase.Whole(id), limits, replies::add).begin();
    } else {
      new DistributedCommand(own, own.coordinator, command, layout, id, limits, replies::add)
          .begin();
    }
    runTasks();
    return replies;
  }

  Reply run(Command command, WriteId id) {
    List<Reply> replies = begin(command, id);
    assertThat(replies).hasSize(1);
    return replies.getFirst();
  }

  /** Returns how far a scan of the range sees now. */
  Frontier scan(Range range) {
    List<Frontier.Span> spans = new ArrayList<>();
    layout.cut(
        range,
        (keys, shard) ->
            spans.add(
                new Frontier.Span(
                    keys,
                    new Bound(
                        shard, agreed(shard).epoch(), shard(shard).status().appliedOffset()))));
    return Frontier.of(spans);
  }

  NavigableMap<Key, Entry> contents() {
    NavigableMap<Key, Entry> all = new TreeMap<>();
    shards.values().forEach(shard -> all.putAll(shard.store));
    return all;
  }

  boolean locksNothing() {
    return shards.values().stream().allMatch(shard -> shard.transactions().lockNothing());
  }

  /** Returns a log that can only be read. */
  static ReplicaLog logOf(List<LogRecord> records) {
    return (ReplicaLog)
        Proxy.newProxyInstance(
            ReplicaLog.class.getClassLoader(),
            new Class<?>[] {ReplicaLog.class},
            (log, read, arguments) -> reader(records, (Long) arguments[0]));
  }

  private static ReplicaLog.Reader reader(List<LogRecord> records, long from) {
    if (records.isEmpty() || from < records.getFirst().baseOffset()) {
      throw new ReplicaLog.OffsetOutOfRangeException("trimmed");
    }
    Iterator<LogRecord> rest = records.stream().filter(each -> each.endOffset() > from).iterator();
    return new ReplicaLog.Reader() {
      @Override
      public @Nullable LogRecord nextOrNull() {
        return rest.hasNext() ? rest.next() : null;
      }

      @Override
      public void close() {}
    };
  }

  private record Waiter(Consumer<WriteResult> result) {}

  final class Shard implements CommitNode, DistributedCommand.Host {
    final List<LogRecord> log = new ArrayList<>();

    /** Lets a test change the results of this shard's proposals. */
    UnaryOperator<WriteResult> results = UnaryOperator.identity();

    /** True if the shard does not hear of decisions. */
    boolean isDeaf;

    private final int number;
    private final Replica replica;
    private final Coordinator coordinator;
    private final Participant participant;
    private final NavigableMap<Key, Entry> store = new TreeMap<>();

    Shard(int number) {
      this.number = number;
      ReplicaOptions options = TestOptions.of(2 << 20, 8 << 20, 1, 100, 1000, 1 << 20);
      replica = new Replica(SELF, number, options, RecoveredState.empty());
      coordinator = new Coordinator(number, this);
      participant = new Participant(number, this);
    }

    private void step(Input input) {
      replica.step(input, effect -> tasks.add(() -> carryOut(effect)));
    }

    private void carryOut(Effect effect) {
      switch (effect) {
        case Effect.Append append -> {
          log.add(append.record());
          step(new Input.LogDurable(0, append.record().endOffset(), 0));
        }
        case Effect.Apply apply -> {
          store(apply.record());
          step(new Input.Applied(apply.record().endOffset()));
        }
        case Effect.CompleteWrite write ->
            ((Waiter) write.proposal().context()).result.accept(results.apply(write.result()));
        default -> {}
      }
    }

    private void store(LogRecord record) {
      OperationCursor cursor = new OperationCursor().wrap(record);
      while (cursor.next()) {
        byte[] operation = cursor.operation();
        Operation.removeChanged(store, operation);
        if (cursor.kind() == Operation.Kind.PUT) {
          store.put(
              Operation.key(operation),
              new Entry(
                  cursor.offset(), false, 0, cursor.expiryMillis(), Operation.value(operation)));
        }
      }
    }

    @Override
    public int shard() {
      return number;
    }

    @Override
    public ClusterMetadata metadata() {
      return metadata;
    }

    @Override
    public ReplicaStatus status() {
      return replica.status();
    }

    @Override
    public PendingTail pendingTail() {
      return replica.pendingTail();
    }

    @Override
    public ShardClock clock() {
      return replica.clock();
    }

    @Override
    public OpenTransactions transactions() {
      return replica.transactions();
    }

    @Override
    public long nowNanos() {
      return 0;
    }

    @Override
    public ReplicaLog logOrNull(int shard) {
      return logOf(MemoryNode.this.shard(shard).log);
    }

    @Override
    public @Nullable Entry storedOrNull(Key key) {
      return store.get(key);
    }

    /** Every other key is not in the cache. */
    @Override
    public @Nullable Entry cachedOrNull(Key key) {
      return key.hashCode() % 2 == 0 ? NOT_CACHED : store.get(key);
    }

    @Override
    public boolean readLater(List<Key> keys, Runnable task) {
      return tasks.add(task);
    }

    @Override
    public void execute(Runnable task) {
      tasks.add(task);
    }

    @Override
    public void propose(WriteGuard guard, WriteId id, Consumer<WriteResult> result) {
      step(new Input.Propose(List.of(id.proposal(guard, new Waiter(result))), 0, 0));
    }

    @Override
    public void whenCommitted(
        long epoch, long offset, Consumer<WriteResult.@Nullable Refusal> then) {
      tasks.add(
          offset < status().highWatermark()
              ? () -> then.accept(null)
              : () -> whenCommitted(epoch, offset, then));
    }

    @Override
    public void recall(long offset, Consumer<CommittedOperations> answer) {
      answer.accept(CommittedOperations.recall(this, offset));
    }

    @Override
    public void prepare(int other, TransactionId id, Command part, Consumer<Reply> reply) {
      Shard host = MemoryNode.this.shard(other);
      tasks.add(new CommandRun(host, part, new CommandPhase.Prepare(id), limits, reply)::begin);
    }

    @Override
    public void end(
        int other, TransactionId id, boolean commit, Consumer<CommittedOperations> done) {
      Shard host = MemoryNode.this.shard(other);
      if (!host.isDeaf) {
        host.participant.end(id, commit, done);
      }
    }

    @Override
    public void ask(TransactionId id, Consumer<Outcome> answer) {
      if (!isDeaf) {
        answer.accept(MemoryNode.this.shard(id.shard()).coordinator.outcome(id));
      }
    }
  }
}
