package io.cairn.benchmarks;

import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ClusterSettings;
import io.cairn.replication.core.metadata.FormerShards;
import io.cairn.replication.core.metadata.NodeLocation;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.Release;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.Operation.ByteSource;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.RecoveredState;
import io.cairn.replication.core.replica.Replica;
import io.cairn.replication.core.replica.ReplicaOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;
import org.openjdk.jmh.infra.Blackhole;

/**
 * Measures writes through one replica, from the proposal to the answer, in groups of 256. Each
 * group is appended, made durable and applied before the next. The baseline only encodes the
 * record.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Fork(1)
@Warmup(iterations = 5, time = 500, timeUnit = TimeUnit.MILLISECONDS)
@Measurement(iterations = 5, time = 500, timeUnit = TimeUnit.MILLISECONDS)
public class ReplicaBenchmark {
  private static final int OPERATIONS = 256;

  private final Dataset dataset = new Dataset();
  private final List<byte[]> operations = new ArrayList<>();
  private final ProcessId self = new ProcessId(1, new UUID(0, 1), 1);
  private final Replica replica =
      new Replica(self, 0, ReplicaOptions.defaults(), RecoveredState.empty());
  private long sequence;
  private int next;

  public ReplicaBenchmark() {
    for (int i = 0; i < Dataset.KEYS; i++) {
      ByteSource key = ByteSource.of(dataset.nextKey());
      operations.add(Operation.put(key, ByteSource.of(dataset.value()), 7, i));
    }
    replica.step(new Input.MetadataChanged(alone(), 0, 0, 0), effect -> {});
    replica.step(new Input.LogDurable(0, 1, 0), effect -> {});
    replica.step(new Input.Applied(1), effect -> {});
  }

  /** The metadata of a one-node cluster, in which this replica leads the only shard. */
  private ClusterMetadata alone() {
    NodeMetadata node =
        new NodeMetadata(
            1,
            self.storeId(),
            self.incarnation(),
            List.of(),
            true,
            1,
            Release.UNKNOWN,
            NodeLocation.ANY);
    ShardMetadata shard =
        new ShardMetadata(
            0, ShardKeys.ALL, List.of(1), null, 1, 1, List.of(self.member()), 0, 0, 1, 1);
    return new ClusterMetadata(
        1,
        1,
        ClusterSettings.DEFAULTS,
        new TreeMap<>(Map.of(1, node)),
        new TreeMap<>(Map.of(0, shard)),
        new TreeSet<>(),
        FormerShards.NONE);
  }

  /** The least cost: encoding the record. */
  @Benchmark
  @OperationsPerInvocation(OPERATIONS)
  public LogRecord rawRecord256() {
    return LogRecord.of(LogRecord.Type.DATA, 1, 1000, 17, 0, nextOperations());
  }

  @Benchmark
  @OperationsPerInvocation(OPERATIONS)
  public void strong256(Blackhole blackhole) {
    Planted.maybeSlowDown(OPERATIONS);
    write(Operation.NO_CLIENT, blackhole);
  }

  @Benchmark
  @OperationsPerInvocation(OPERATIONS)
  public void identified256(Blackhole blackhole) {
    Planted.maybeSlowDown(OPERATIONS);
    write(7, blackhole);
  }

  private List<byte[]> nextOperations() {
    next = next + OPERATIONS > operations.size() - OPERATIONS ? 0 : next + OPERATIONS;
    return operations.subList(next, next + OPERATIONS);
  }

  private void write(long clientId, Blackhole blackhole) {
    List<Proposal> proposals = new ArrayList<>(OPERATIONS);
    for (byte[] operation : nextOperations()) {
      long seen = replica.status().highWatermark();
      proposals.add(
          new Proposal(operation, Consistency.STRONG, clientId, ++sequence, seen, true, this));
    }
    replica.step(new Input.Propose(proposals, 0, 0), effect -> consume(effect, blackhole));
    long end = replica.status().logEndOffset();
    replica.step(new Input.LogDurable(0, end, 0), effect -> consume(effect, blackhole));
    replica.step(new Input.Applied(end), effect -> consume(effect, blackhole));
  }

  private static void consume(Effect effect, Blackhole blackhole) {
    blackhole.consume(effect);
  }
}
