package io.cairn.benchmarks;

import io.cairn.timing.Lanes;
import io.cairn.v1.Consistency;
import java.io.IOException;
import java.util.Locale;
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
 * STRONG puts and gets as unary calls to one node over a loopback connection, answered on the event
 * loop. A put is on disk before it returns. {@link RawGrpcEcho} does the same without a node.
 */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Fork(1)
@Warmup(iterations = 6, time = 1)
@Measurement(iterations = 5, time = 1)
public class EndToEndBenchmark {

  @Param({"1", "64", "256"})
  int inFlight;

  /** More than one shard spreads the writes over several logs, which are fsynced separately. */
  @Param("1")
  int shards;

  private Testbed cluster;
  private UnaryCalls calls;

  @Setup
  public void start() throws IOException, InterruptedException {
    cluster = Testbed.start(1, false, Testbed.shards(shards, EndToEndBenchmark::firstKey));
    calls = new UnaryCalls(cluster.leaderPort(), Dataset.KEYS, key -> firstKey(key % shards));
    calls.preload();
  }

  /** Returns the prefix of all keys in this shard. */
  private static String firstKey(int shard) {
    return String.format(Locale.ROOT, "%03d", shard);
  }

  @TearDown
  public void stop() {
    calls.close();
    cluster.close();
  }

  @Benchmark
  @OperationsPerInvocation(RawGrpcEcho.OPERATIONS)
  public void put() throws InterruptedException {
    Lanes.run(inFlight, RawGrpcEcho.OPERATIONS, calls.puts(Consistency.CONSISTENCY_STRONG));
  }

  @Benchmark
  @OperationsPerInvocation(RawGrpcEcho.OPERATIONS)
  public void get() throws InterruptedException {
    Lanes.run(inFlight, RawGrpcEcho.OPERATIONS, calls.gets());
  }
}
