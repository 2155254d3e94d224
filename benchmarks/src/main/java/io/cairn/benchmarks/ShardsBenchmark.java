package io.cairn.benchmarks;

import io.cairn.client.AsyncCairnClient;
import io.cairn.client.CairnClient;
import io.cairn.client.Txn;
import io.cairn.rig.load.Lanes;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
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
 * Transfers between two keys on three nodes, within one shard and across two. Single puts are
 * measured for comparison.
 */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Fork(1)
@Warmup(iterations = 5, time = 1)
@Measurement(iterations = 5, time = 1)
public class ShardsBenchmark {
  private static final int KEYS = 5_000;
  private static final int OPERATIONS = 1_024;

  @Param({"1", "64"})
  int inFlight;

  private Testbed cluster;
  private CairnClient client;
  private AsyncCairnClient async;

  @Setup
  public void start() throws IOException {
    cluster = Testbed.start(3, false, Map.of("split-keys", "1"));
    client = CairnClient.builder().endpoints("127.0.0.1:" + cluster.leaderPort()).build();
    async = client.async();
  }

  @TearDown
  public void stop() {
    client.close();
    cluster.close();
  }

  private static String key(int shard) {
    return shard + "/account/" + ThreadLocalRandom.current().nextInt(KEYS);
  }

  @Benchmark
  @OperationsPerInvocation(OPERATIONS)
  public void put() throws InterruptedException {
    byte[] value = {'1'};
    Lanes.run(
        inFlight,
        OPERATIONS,
        (number, answer) -> answer.from(async.put(key(0).getBytes(StandardCharsets.UTF_8), value)));
  }

  @Benchmark
  @OperationsPerInvocation(OPERATIONS)
  public void transferWithinShard() throws InterruptedException {
    transfer(0);
  }

  @Benchmark
  @OperationsPerInvocation(OPERATIONS)
  public void transferOverShards() throws InterruptedException {
    transfer(1);
  }

  private void transfer(int to) throws InterruptedException {
    Lanes.run(
        inFlight,
        OPERATIONS,
        (number, answer) -> {
          String payer = key(0);
          String payee = key(to);
          Txn txn = new Txn().increment(payer, payer.equals(payee) ? 0 : -1);
          answer.from(async.txn(payer.equals(payee) ? txn : txn.increment(payee, 1)));
        });
  }
}
