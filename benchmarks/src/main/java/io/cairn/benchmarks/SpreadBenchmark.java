package io.cairn.benchmarks;

import io.cairn.client.CairnClient;
import io.cairn.rig.load.Lanes;
import java.io.IOException;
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

/** The load of {@link SpreadPuts}, with the three nodes in this process, for a budget. */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Fork(1)
@Warmup(iterations = 10, time = 1)
@Measurement(iterations = 5, time = 1)
public class SpreadBenchmark {
  private static final int IN_FLIGHT = 256;

  @Param({"1", "24"})
  int shards;

  private final byte[] value = new byte[Dataset.VALUE_BYTES];
  private Testbed cluster;
  private CairnClient client;

  @Setup
  public void start() throws IOException {
    cluster = SpreadPuts.start(shards, false);
    client = cluster.client().build();
    // The first put of each shard makes files and loads classes. All at once, they can take so long
    // on a busy machine that followers drop out.
    for (int i = 0; i < 4 * shards; i++) {
      client.put(SpreadPuts.randomKey(), value);
    }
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
        IN_FLIGHT,
        RawGrpcEcho.OPERATIONS,
        (number, answer) -> {
          Planted.maybeSlowDown();
          answer.from(client.async().put(SpreadPuts.randomKey(), value));
        });
  }
}
