package io.cairn.benchmarks;

import io.cairn.storage.KeyValueStore;
import io.cairn.storage.ScanRange;
import io.cairn.storage.StoreBatch;
import io.cairn.storage.StoreCursor;
import io.cairn.storage.StoreOptions;
import io.cairn.storage.engine.RocksDbStore;
import io.cairn.storage.engine.StoreResources;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/** One turn of a queue in a store: a put, a delete, and a scan for the first key of a prefix. */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Fork(1)
@Warmup(iterations = 2, time = 300, timeUnit = TimeUnit.MILLISECONDS)
@Measurement(iterations = 5, time = 300, timeUnit = TimeUnit.MILLISECONDS)
public class QueueBenchmark {
  private static final int LENGTH = 1000;
  private static final int PAST_ITEMS = 50_000;
  private static final byte QUIET = 'a';
  private static final byte BUSY = 'q';

  private TemporaryDirectory directory;
  private StoreResources resources;
  private KeyValueStore store;
  private StoreBatch batch;
  private long head;

  @Setup
  public void open() throws IOException {
    directory = new TemporaryDirectory();
    resources = StoreResources.open(StoreOptions.defaults());
    store = RocksDbStore.open(directory.resolve("store"), StoreOptions.defaults(), resources);
    batch = store.newBatch();
    for (int i = 0; i < LENGTH; i++) {
      put(key(QUIET, i));
      put(key(BUSY, i));
    }
    while (head < PAST_ITEMS) {
      turn();
    }
  }

  @TearDown
  public void close() {
    batch.close();
    store.close();
    resources.close();
    directory.close();
  }

  @Benchmark
  public boolean busyHead() {
    Planted.maybeSlowDown();
    turn();
    return scan(BUSY);
  }

  /** The baseline, which scans keys that never change. */
  @Benchmark
  public boolean quietHead() {
    turn();
    return scan(QUIET);
  }

  private void turn() {
    put(key(BUSY, head + LENGTH));
    byte[] oldest = key(BUSY, head++);
    batch.delete(oldest, 0, oldest.length);
    store.apply(batch, head);
    batch.clear();
  }

  private boolean scan(byte prefix) {
    try (StoreCursor cursor =
        store.scan(new ScanRange(key(prefix, 0), key(prefix, Long.MAX_VALUE), false, false))) {
      return cursor.next();
    }
  }

  private void put(byte[] key) {
    batch.put(key, 0, key.length, 0, key.length, head, 0, 0);
  }

  private static byte[] key(byte prefix, long number) {
    return ByteBuffer.allocate(1 + Long.BYTES).put(prefix).putLong(number).array();
  }
}
