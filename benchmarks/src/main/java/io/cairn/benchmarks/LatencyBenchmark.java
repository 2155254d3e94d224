package io.cairn.benchmarks;

import io.cairn.client.CairnClient;
import io.cairn.client.ConsistencyLevel;
import io.cairn.timing.Lanes;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/**
 * The percentiles of single puts and gets with the Java client, one at a time. Each node has its
 * own process. JMH prints p50, p99 and p99.9 as p0.50, p0.99 and p0.999.
 */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.SampleTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Fork(1)
@Warmup(iterations = 6, time = 5)
@Measurement(iterations = 4, time = 5)
public class LatencyBenchmark {
  @Param("3")
  int nodes;

  @Param({"STRONG", "EVENTUAL"})
  ConsistencyLevel level;

  private final Dataset dataset = new Dataset();
  private Testbed cluster;
  private CairnClient client;

  /** Puts every key, so that each get finds a value. */
  @Setup
  public void start() throws IOException, InterruptedException {
    cluster = Testbed.start(nodes, true);
    client = cluster.client().defaultConsistency(level).build();
    Lanes.run(
        256,
        Dataset.KEYS,
        (number, answer) ->
            answer.from(client.async().put(dataset.key((int) number), dataset.value())));
  }

  @TearDown
  public void stop() {
    client.close();
    cluster.close();
  }

  @Benchmark
  public void put() {
    client.put(dataset.nextKey(), dataset.value());
  }

  @Benchmark
  public @Nullable Object get() {
    return client.get(dataset.nextKey());
  }
}
