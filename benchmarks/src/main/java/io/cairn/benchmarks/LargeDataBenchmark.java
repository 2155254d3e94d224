package io.cairn.benchmarks;

import io.cairn.client.AsyncCairnClient;
import io.cairn.client.CairnClient;
import io.cairn.timing.Lanes;
import java.io.IOException;
import java.nio.ByteBuffer;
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
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.FlushOptions;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteOptions;

/**
 * Random gets of 1 KiB, with ten times as much data as the store has memory. Compares the Java
 * client, with a node in the same process, to one thread that reads from RocksDB.
 */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Fork(1)
@Warmup(iterations = 60, time = 1) // the compiler needs that long if it has no processor of its own
@Measurement(iterations = 5, time = 500, timeUnit = TimeUnit.MILLISECONDS)
public class LargeDataBenchmark {
  private static final int VALUE_BYTES = 1024;
  private static final int LOADING_LANES = 256;
  private static final long MIN_WRITE_BUFFER_BYTES = 2L << 20;

  /** The number of keys. 10,000,000 keys need 12 GB of disk and minutes to load. */
  @Param("80000")
  int keys;

  @Param("64")
  int inFlight;

  private long cacheBytes() {
    return Math.max(2 * MIN_WRITE_BUFFER_BYTES, (long) keys * VALUE_BYTES / 10);
  }

  /** Returns a quarter of the cache size, at most 32 MiB, in line with a node's defaults. */
  private long writeBufferBytes() {
    return Math.min(32L << 20, cacheBytes() / 4);
  }

  private static byte[] key(int index) {
    return ByteBuffer.allocate(Dataset.KEY_BYTES).putInt(index).putLong(index * 31L).array();
  }

  private static byte[] value() {
    byte[] value = new byte[VALUE_BYTES];
    ThreadLocalRandom.current().nextBytes(value);
    return value;
  }

  private byte[] randomKey() {
    return key(ThreadLocalRandom.current().nextInt(keys));
  }

  /** A node and a client. */
  @State(Scope.Benchmark)
  public static class Node {
    private Testbed cluster;
    private CairnClient client;
    private AsyncCairnClient async;

    @Setup
    public void start(LargeDataBenchmark data) throws IOException, InterruptedException {
      cluster =
          Testbed.start(
              1,
              false,
              Map.of(
                  "storage.block-cache", (data.cacheBytes() - data.writeBufferBytes()) + "B",
                  "storage.write-memory", data.writeBufferBytes() + "B",
                  "storage.write-buffer", data.writeBufferBytes() + "B"));
      client = CairnClient.builder().endpoints("127.0.0.1:" + cluster.leaderPort()).build();
      async = client.async();
      Lanes.run(
          LOADING_LANES,
          data.keys,
          (number, answer) -> answer.from(async.put(key((int) number), value())));
    }

    @TearDown
    public void stop() {
      client.close();
      cluster.close();
    }
  }

  /** RocksDB with the same data and memory. */
  @State(Scope.Benchmark)
  public static class Raw {
    private TemporaryDirectory directory;
    private LRUCache cache;
    private BloomFilter bloomFilter;
    private Options options;
    private RocksDB db;

    @Setup
    public void open(LargeDataBenchmark data) throws IOException, RocksDBException {
      RocksDB.loadLibrary();
      directory = new TemporaryDirectory();
      cache = new LRUCache(data.cacheBytes());
      bloomFilter = new BloomFilter(10, false);
      options =
          new Options()
              .setCreateIfMissing(true)
              .setWriteBufferSize(data.writeBufferBytes())
              .setTableFormatConfig(
                  new BlockBasedTableConfig()
                      .setBlockCache(cache)
                      .setCacheIndexAndFilterBlocks(true)
                      .setFilterPolicy(bloomFilter));
      db = RocksDB.open(options, directory.resolve("raw").toString());
      try (WriteOptions withoutLog = new WriteOptions().setDisableWAL(true);
          FlushOptions wait = new FlushOptions().setWaitForFlush(true)) {
        for (int i = 0; i < data.keys; i++) {
          db.put(withoutLog, key(i), value());
        }
        db.flush(wait);
      }
    }

    @TearDown
    public void close() {
      db.close();
      options.close();
      bloomFilter.close();
      cache.close();
      directory.close();
    }
  }

  @Benchmark
  @OperationsPerInvocation(RawGrpcEcho.OPERATIONS)
  public void get(Node node) throws InterruptedException {
    Lanes.run(
        inFlight,
        RawGrpcEcho.OPERATIONS,
        (number, answer) -> {
          Planted.maybeSlowDown();
          answer.from(node.async.get(randomKey()));
        });
  }

  @Benchmark
  @Warmup(iterations = 4, time = 1)
  public byte[] rawGet(Raw raw) throws RocksDBException {
    byte[] value = raw.db.get(randomKey());
    if (value == null) {
      throw new IllegalStateException("a key is missing");
    }
    return value;
  }
}
