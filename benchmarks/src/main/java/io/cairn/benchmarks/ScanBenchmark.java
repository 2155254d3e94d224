package io.cairn.benchmarks;

import io.cairn.client.AsyncCairnClient;
import io.cairn.client.CairnClient;
import io.cairn.client.CloseableIterator;
import io.cairn.client.KeyValue;
import io.cairn.client.ScanOptions;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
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
import org.openjdk.jmh.infra.Blackhole;

/**
 * One STRONG scan of all keys with the Java client over a loopback connection. Each scanned entry
 * counts as one operation. The baseline is RocksDB's iterator in {@link RawRocksDb#scanAll}.
 */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Fork(1)
@Warmup(iterations = 20, time = 1) // the compiler needs that long if it has no processor of its own
@Measurement(iterations = 7, time = 300, timeUnit = TimeUnit.MILLISECONDS)
public class ScanBenchmark {

  /** True to run the node in its own process, as in production. */
  @Param("false")
  boolean processes;

  private Testbed cluster;
  private CairnClient client;

  @Setup
  public void start() throws IOException, InterruptedException {
    Dataset dataset = new Dataset();
    cluster = Testbed.start(1, processes);
    client = CairnClient.builder().endpoints("127.0.0.1:" + cluster.leaderPort()).build();
    AsyncCairnClient async = client.async();
    List<CompletableFuture<Long>> puts = new ArrayList<>();
    for (int i = 0; i < Dataset.KEYS; i++) {
      puts.add(async.put(dataset.key(i), dataset.value()));
      if (puts.size() == 256) {
        puts.forEach(CompletableFuture::join);
        puts.clear();
      }
    }
    puts.forEach(CompletableFuture::join);
  }

  @TearDown
  public void stop() {
    client.close();
    cluster.close();
  }

  @Benchmark
  @OperationsPerInvocation(Dataset.KEYS)
  public void scanAll(Blackhole blackhole) {
    Planted.maybeSlowDown(Dataset.KEYS);
    int count = 0;
    try (CloseableIterator<KeyValue> entries = client.scan(ScanOptions.all())) {
      while (entries.hasNext()) {
        blackhole.consume(entries.next());
        count++;
      }
    }
    if (count != Dataset.KEYS) {
      throw new IllegalStateException("the scan had " + count + " entries");
    }
  }
}
