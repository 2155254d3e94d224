package io.cairn.benchmarks;

import io.cairn.client.AsyncCairnClient;
import io.cairn.client.CairnClient;
import io.cairn.client.Watch;
import io.cairn.client.WatchOptions;
import io.cairn.timing.Lanes;
import java.io.IOException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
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

/** Measures STRONG puts on one node that also serves a watch. */
@State(Scope.Benchmark)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Fork(1)
@Warmup(iterations = 8, time = 1)
@Measurement(iterations = 8, time = 1)
public class BesideBenchmark {
  private static final int LANES = 64;

  /** With "feed", a client in this process watches every key. */
  @Param({"nothing", "feed"})
  String beside;

  private final Dataset dataset = new Dataset();
  private final LongAdder reported = new LongAdder();
  private Testbed cluster;
  private CairnClient client;
  private AsyncCairnClient async;
  private @Nullable Watch watch;

  @Setup
  public void start() throws IOException, InterruptedException {
    cluster = Testbed.start(1, false);
    client = CairnClient.connect("127.0.0.1:" + cluster.leaderPort());
    async = client.async();
    puts(Dataset.KEYS);
    if (beside.equals("feed")) {
      watch = client.watch(WatchOptions.all(), batch -> reported.add(batch.changes().size()));
    }
  }

  @TearDown
  public void stop() {
    if (watch != null) {
      System.out.println("changes reported: " + reported.sum());
      watch.close();
    }
    client.close();
    cluster.close();
  }

  private void puts(int count) throws InterruptedException {
    Lanes.run(
        LANES,
        count,
        (number, answer) -> {
          Planted.maybeSlowDown();
          byte[] key = dataset.key(ThreadLocalRandom.current().nextInt(Dataset.KEYS));
          answer.from(async.put(key, dataset.value()));
        });
  }

  /** Runs 64 puts at a time. The score is the elapsed time divided by the number of puts. */
  @Benchmark
  @BenchmarkMode(Mode.AverageTime)
  @OperationsPerInvocation(RawGrpcEcho.OPERATIONS)
  public void many() throws InterruptedException {
    puts(RawGrpcEcho.OPERATIONS);
  }
}
