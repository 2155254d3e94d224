package io.cairn.benchmarks;

import io.cairn.client.CairnClient;
import io.cairn.timing.Lanes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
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
 * STRONG gets that miss the caches of three nodes in this process. It is for the budgets of counts.
 */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Fork(1)
@Warmup(iterations = 10, time = 1)
@Measurement(iterations = 5, time = 1)
public class DiskGetBenchmark {
  private static final int KEYS = 24_000;
  private static final int GETS = 256;
  private static final Map<String, String> LITTLE_MEMORY =
      Map.of(
          "storage.block-cache", "2MiB",
          "storage.write-memory", "2MiB",
          "storage.write-buffer", "2MiB");

  @Param({"1", "64"})
  int inFlight;

  private Testbed cluster;
  private CairnClient client;

  @Setup
  public void start() throws IOException {
    cluster = Testbed.start(3, false, LITTLE_MEMORY);
    client = cluster.client().build();
    client.putAll(IntStream.range(0, KEYS).mapToObj(i -> Map.entry(key(i), value(i))).toList());
  }

  private static byte[] key(int index) {
    return ByteBuffer.allocate(Dataset.KEY_BYTES).putInt(index).array();
  }

  private static byte[] value(int index) {
    byte[] value = new byte[1024];
    new Random(index).nextBytes(value);
    return value;
  }

  @TearDown
  public void stop() {
    client.close();
    cluster.close();
  }

  /** Gets whose blocks are not in the system's file cache either. Needs Linux. */
  @Benchmark
  @OperationsPerInvocation(GETS)
  public void coldGet() throws InterruptedException {
    cluster.tableFiles().forEach(FileCache::drop);
    get();
  }

  /** Gets whose blocks the system has in its file cache. */
  @Benchmark
  @OperationsPerInvocation(GETS)
  public void get() throws InterruptedException {
    Lanes.run(
        inFlight,
        GETS,
        (number, answer) -> {
          Planted.maybeSlowDown();
          byte[] key = key(ThreadLocalRandom.current().nextInt(KEYS));
          answer.from(client.async().get(key), found -> found != null);
        });
  }
}
