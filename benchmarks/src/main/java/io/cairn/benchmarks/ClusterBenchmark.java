package io.cairn.benchmarks;

import io.cairn.timing.Lanes;
import io.cairn.v1.Consistency;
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

/**
 * Puts as unary calls to the leader of one shard, on one or three nodes on this machine. With three
 * nodes, a STRONG put is on three disks before it returns.
 */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Fork(1)
@Warmup(iterations = 6, time = 1)
@Measurement(iterations = 5, time = 1)
public class ClusterBenchmark {

  /** Fewer keys than in other benchmarks, because three nodes take long to store them. */
  private static final int KEYS = 20_000;

  @Param({"1", "3"})
  int nodes;

  @Param({"1", "64", "256"})
  int inFlight;

  /** True to run each node in its own process, as in production. */
  @Param("false")
  boolean processes;

  private Testbed cluster;
  private UnaryCalls calls;

  @Setup
  public void start() throws IOException, InterruptedException {
    cluster = Testbed.start(nodes, processes);
    calls = new UnaryCalls(cluster.leaderPort(), KEYS, key -> "");
    calls.preload();
  }

  @TearDown
  public void stop() {
    calls.close();
    cluster.close();
  }

  @Benchmark
  @OperationsPerInvocation(RawGrpcEcho.OPERATIONS)
  public void strongPut() throws InterruptedException {
    Lanes.run(inFlight, RawGrpcEcho.OPERATIONS, calls.puts(Consistency.CONSISTENCY_STRONG));
  }

  @Benchmark
  @OperationsPerInvocation(RawGrpcEcho.OPERATIONS)
  public void eventualPut() throws InterruptedException {
    Lanes.run(inFlight, RawGrpcEcho.OPERATIONS, calls.puts(Consistency.CONSISTENCY_EVENTUAL));
  }
}
