package io.cairn.benchmarks;

import io.cairn.node.peer.PeerCodec;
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
import io.cairn.replication.core.replica.PeerMessage;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.RecoveredState;
import io.cairn.replication.core.replica.Replica;
import io.cairn.replication.core.replica.ReplicaOptions;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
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
 * The cost of replication itself: three replicas in one thread, with disks and a network that take
 * no time. Also measures how records are encoded for the network. The baseline is one replica alone
 * ({@link ReplicaBenchmark}).
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Fork(1)
@Warmup(iterations = 5, time = 500, timeUnit = TimeUnit.MILLISECONDS)
@Measurement(iterations = 5, time = 500, timeUnit = TimeUnit.MILLISECONDS)
public class ReplicationBenchmark {
  private static final int OPERATIONS = 256;
  private static final int NODES = 3;

  /** An input that a replica has yet to handle. */
  private record Pending(int nodeId, Input input) {}

  private final Dataset dataset = new Dataset();
  private final List<byte[]> operations = new ArrayList<>();
  private final List<ProcessId> processes = new ArrayList<>();
  private final List<Replica> replicas = new ArrayList<>();
  private final ArrayDeque<Pending> pending = new ArrayDeque<>();

  /** The first records of the leader's log, for followers that join later. */
  private final List<LogRecord> firstRecords = new ArrayList<>();

  private final LogRecord record;
  private final io.cairn.peer.v1.PeerMessage encoded;
  private @Nullable Blackhole answers;
  private int stepping;
  private int next;

  public ReplicationBenchmark() {
    for (int i = 0; i < Dataset.KEYS; i++) {
      ByteSource key = ByteSource.of(dataset.nextKey());
      operations.add(Operation.put(key, ByteSource.of(dataset.value()), Operation.NO_CLIENT, 0));
    }
    record = LogRecord.of(LogRecord.Type.DATA, 1, 1, 0, 0, operations.subList(0, OPERATIONS));
    encoded = PeerCodec.encode(0, append());
    for (int nodeId = 1; nodeId <= NODES; nodeId++) {
      ProcessId process = new ProcessId(nodeId, new UUID(0, nodeId), 1);
      processes.add(process);
      replicas.add(new Replica(process, 0, ReplicaOptions.defaults(), RecoveredState.empty()));
    }
    Input.MetadataChanged led = new Input.MetadataChanged(ledByTheFirst(), 0, 0, 0);
    for (int nodeId = 1; nodeId <= NODES; nodeId++) {
      pending.add(new Pending(nodeId, led));
    }
    settle();
    // Followers that asked to join before node 1 became leader retry after some ticks.
    for (int i = 0; i < 20; i++) {
      for (int nodeId = 1; nodeId <= NODES; nodeId++) {
        pending.add(new Pending(nodeId, new Input.Tick(0)));
      }
      settle();
    }
    if (replicas.getFirst().status().highWatermark() == 0) {
      throw new IllegalStateException("the three replicas do not work together");
    }
  }

  private ClusterMetadata ledByTheFirst() {
    TreeMap<Integer, NodeMetadata> nodes = new TreeMap<>();
    for (ProcessId process : processes) {
      nodes.put(
          process.nodeId(),
          new NodeMetadata(
              process.nodeId(),
              process.storeId(),
              1,
              List.of(),
              true,
              1,
              Release.UNKNOWN,
              NodeLocation.ANY));
    }
    ShardMetadata shard =
        new ShardMetadata(
            0,
            ShardKeys.ALL,
            List.of(1, 2, 3),
            null,
            1,
            1,
            processes.stream().map(ProcessId::member).toList(),
            0,
            0,
            1,
            1);
    return new ClusterMetadata(
        1,
        1,
        ClusterSettings.DEFAULTS,
        nodes,
        new TreeMap<>(Map.of(0, shard)),
        new TreeSet<>(),
        FormerShards.NONE);
  }

  private PeerMessage.Append append() {
    return new PeerMessage.Append(1, List.of(record), 7, 9, 0, 0, 0);
  }

  /** Measures writes from the proposal to the answer, through the leader and two followers. */
  @Benchmark
  @OperationsPerInvocation(OPERATIONS)
  public void strong256(Blackhole blackhole) {
    Planted.maybeSlowDown(OPERATIONS);
    answers = blackhole;
    next = next + OPERATIONS > operations.size() - OPERATIONS ? 0 : next + OPERATIONS;
    List<Proposal> proposals = new ArrayList<>(OPERATIONS);
    for (byte[] operation : operations.subList(next, next + OPERATIONS)) {
      proposals.add(
          new Proposal(operation, Consistency.STRONG, Operation.NO_CLIENT, 0, 0, true, this));
    }
    pending.add(new Pending(1, new Input.Propose(proposals, 0, 0)));
    settle();
  }

  private void settle() {
    for (Pending first = pending.poll(); first != null; first = pending.poll()) {
      stepping = first.nodeId;
      replicas.get(stepping - 1).step(first.input, this::carryOut);
    }
  }

  private void carryOut(Effect effect) {
    switch (effect) {
      case Effect.ReadLog read ->
          pending.add(
              new Pending(stepping, new Input.LogRead(read.to(), read.fromOffset(), firstRecords)));
      case Effect.Append append -> {
        if (stepping == 1 && answers == null) {
          firstRecords.add(append.record());
        }
        pending.add(new Pending(stepping, new Input.LogDurable(0, append.record().endOffset(), 0)));
      }
      case Effect.Apply apply ->
          pending.add(new Pending(stepping, new Input.Applied(apply.record().endOffset())));
      case Effect.Send send ->
          pending.add(
              new Pending(
                  send.to().nodeId(),
                  new Input.Received(processes.get(stepping - 1), send.message())));
      default -> {
        if (answers != null) {
          answers.consume(effect);
        }
      }
    }
  }

  /** Encodes a message as for the network, except for the copy into the network's own buffer. */
  @Benchmark
  @OperationsPerInvocation(OPERATIONS)
  public int encode256() {
    Planted.maybeSlowDown(OPERATIONS);
    return PeerCodec.encode(0, append()).getSerializedSize();
  }

  /** Decodes a message. Checks the checksum of each record and reads each operation. */
  @Benchmark
  @OperationsPerInvocation(OPERATIONS)
  public PeerMessage decode256() {
    Planted.maybeSlowDown(OPERATIONS);
    return PeerCodec.decode(encoded);
  }
}
