package io.cairn.benchmarks;

import io.cairn.storage.StoreBatch;
import io.cairn.storage.StoreOptions;
import io.cairn.storage.engine.RocksDbStore;
import io.cairn.storage.engine.StoreResources;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntUnaryOperator;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Overwrites random values of 1 KiB in a store of 128 write buffers, as 4 GiB are with the
 * defaults. It is for the budget of the disk's bytes, and so lets each compaction end.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Fork(1)
@Warmup(iterations = 1, time = 100, timeUnit = TimeUnit.MILLISECONDS)
@Measurement(iterations = 5, time = 100, timeUnit = TimeUnit.MILLISECONDS)
public class CompactionBenchmark {
  private static final StoreOptions OPTIONS =
      StoreOptions.defaults().withWriteBufferBytes(64 << 10);
  private static final int KEYS = 8 << 10;
  private static final int KEYS_PER_FLUSH = 56;
  private static final int FLUSHES = 80;

  private final Random random = new Random(1);
  private final byte[] entry = new byte[Integer.BYTES + 1024];
  private TemporaryDirectory directory;
  private StoreResources resources;
  private RocksDbStore store;

  @Setup
  public void open() throws IOException {
    directory = new TemporaryDirectory();
    resources = StoreResources.open(OPTIONS);
    store = RocksDbStore.open(directory.resolve("store"), OPTIONS, resources);
    write(KEYS, index -> index);
    store.adapt(Long.MAX_VALUE, true);
  }

  @TearDown
  public void close() {
    store.close();
    resources.close();
    directory.close();
  }

  @Benchmark
  @OperationsPerInvocation(FLUSHES * KEYS_PER_FLUSH)
  public void overwrite() {
    for (int i = 0; i < FLUSHES; i++) {
      write(KEYS_PER_FLUSH, index -> random.nextInt(KEYS));
    }
  }

  private void write(int count, IntUnaryOperator keys) {
    try (StoreBatch batch = store.newBatch()) {
      for (int i = 0; i < count; i++) {
        random.nextBytes(entry);
        ByteBuffer.wrap(entry).putInt(keys.applyAsInt(i));
        batch.put(entry, 0, Integer.BYTES, Integer.BYTES, entry.length - Integer.BYTES, 1, 1, 0);
      }
      store.apply(batch, store.appliedOffset() + 1);
    }
    store.flush();
    do {
      LockSupport.parkNanos(1_000_000);
    } while (store.statistics().runningCompactions() > 0);
  }
}
