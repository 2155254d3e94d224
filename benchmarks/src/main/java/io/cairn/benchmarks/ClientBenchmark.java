package io.cairn.benchmarks;

import io.cairn.client.AsyncCairnClient;
import io.cairn.client.CairnClient;
import io.cairn.client.Condition;
import io.cairn.client.Txn;
import io.cairn.timing.Lanes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/**
 * STRONG puts and gets with the Java client over a loopback connection, pipelined or as unary
 * calls. The allocated bytes include those of the nodes, unless the nodes have their own processes.
 */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Fork(1)
@Warmup(iterations = 6, time = 1)
@Measurement(iterations = 5, time = 1)
public class ClientBenchmark {
  private static final int PRELOAD_LANES = 256;
  private static final int BULK_ENTRIES = 10_000;

  @Param("1")
  int nodes;

  @Param({"1", "64", "256"})
  int inFlight;

  @Param({"true", "false"})
  boolean pipelining;

  /** True to run each node in its own process, as in production. */
  @Param("false")
  boolean processes;

  private final byte[][] keys = new byte[Dataset.KEYS][];
  private byte[] value;
  private Testbed cluster;
  private CairnClient client;
  private AsyncCairnClient async;

  @Setup
  public void start() throws IOException, InterruptedException {
    Dataset dataset = new Dataset();
    for (int i = 0; i < keys.length; i++) {
      keys[i] = dataset.key(i);
    }
    value = dataset.value();
    cluster = Testbed.start(nodes, processes);
    client =
        CairnClient.builder()
            .endpoints("127.0.0.1:" + cluster.leaderPort())
            .pipelining(pipelining)
            .build();
    async = client.async();
    Lanes.run(
        PRELOAD_LANES,
        Dataset.KEYS,
        (number, answer) -> answer.from(async.put(randomKey(), value)));
  }

  @TearDown
  public void stop() {
    client.close();
    cluster.close();
  }

  @Benchmark
  @OperationsPerInvocation(RawGrpcEcho.OPERATIONS)
  public void put() throws InterruptedException {
    Lanes.run(
        inFlight,
        RawGrpcEcho.OPERATIONS,
        (number, answer) -> {
          Planted.maybeSlowDown();
          answer.from(async.put(randomKey(), value));
        });
  }

  /** One entry of a large putAll, which has its own window and ignores {@link #inFlight}. */
  @Benchmark
  @OperationsPerInvocation(BULK_ENTRIES)
  public void putAll() {
    List<Map.Entry<byte[], byte[]>> entries = new ArrayList<>(BULK_ENTRIES);
    for (int i = 0; i < BULK_ENTRIES; i++) {
      Planted.maybeSlowDown();
      entries.add(Map.entry(randomKey(), value));
    }
    client.putAll(entries);
  }

  /** Conditional puts. Each expects the one value that this benchmark always writes. */
  @Benchmark
  @OperationsPerInvocation(RawGrpcEcho.OPERATIONS)
  public void conditionalPut() throws InterruptedException {
    Condition unchanged = Condition.value(value);
    Lanes.run(
        inFlight,
        RawGrpcEcho.OPERATIONS,
        (number, answer) -> {
          Planted.maybeSlowDown();
          answer.from(async.putIf(randomKey(), value, unchanged));
        });
  }

  /** Transactions that check one key and write it. */
  @Benchmark
  @OperationsPerInvocation(RawGrpcEcho.OPERATIONS)
  public void transaction() throws InterruptedException {
    Lanes.run(
        inFlight,
        RawGrpcEcho.OPERATIONS,
        (number, answer) -> {
          Planted.maybeSlowDown();
          byte[] key = randomKey();
          answer.from(async.txn(new Txn().ifValue(key, value).put(key, value)));
        });
  }

  @Benchmark
  @OperationsPerInvocation(RawGrpcEcho.OPERATIONS)
  public void get() throws InterruptedException {
    Lanes.run(
        inFlight,
        RawGrpcEcho.OPERATIONS,
        (number, answer) -> {
          Planted.maybeSlowDown();
          answer.from(async.get(randomKey()));
        });
  }

  private byte[] randomKey() {
    return keys[ThreadLocalRandom.current().nextInt(keys.length)];
  }
}
