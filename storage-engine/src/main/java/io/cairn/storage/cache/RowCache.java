package io.cairn.storage.cache;

import io.cairn.storage.RowCacheStatistics;
import io.cairn.storage.format.StoredValue;
import java.lang.foreign.Arena;
import java.util.Arrays;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;

/**
 * The small records that were read lately, for all stores of a node. A key's hash chooses one of
 * several {@link RowRing}s, each with its own lock. {@link StoreRows} keeps the rows current.
 * Thread-safe.
 */
public final class RowCache {
  private static final int MAX_RINGS = 16;
  private static final int MIN_RING_BYTES = 8 * NativePages.PAGE_BYTES;

  /**
   * The memory of all rings. They share one arena, because closing an arena takes a handshake with
   * every thread. Unlike direct buffers, it does not count towards the limit of direct memory that
   * the network and an embedding program need, and it is freed without a garbage collection.
   */
  private final Arena arena = Arena.ofShared();

  private final RowRing[] rings;
  private final AtomicLong generations = new AtomicLong(ThreadLocalRandom.current().nextLong());
  private final LongAdder misses = new LongAdder();

  public RowCache(long bytes) {
    int count = Integer.highestOneBit(Math.clamp(bytes / MIN_RING_BYTES, 1, MAX_RINGS));
    rings = new RowRing[count];
    Arrays.setAll(rings, _ -> new RowRing(arena, Math.toIntExact(bytes / count)));
  }

  /** Returns a number that no row has yet. */
  long newGeneration() {
    return generations.incrementAndGet();
  }

  /** Returns a hash that is never 0. Bits 24 to 27 choose the ring, and the lowest its bucket. */
  static int hash(long generation, byte[] key, int from, int length) {
    long hash = mix(generation) + length;
    int at = from;
    for (; at + Long.BYTES <= from + length; at += Long.BYTES) {
      hash = mix(hash ^ (long) StoredValue.LONG.get(key, at));
    }
    long rest = 0;
    for (; at < from + length; at++) {
      rest = (rest << Byte.SIZE) | Byte.toUnsignedLong(key[at]);
    }
    return (int) mix(mix(hash ^ rest)) | Integer.MIN_VALUE;
  }

  private static long mix(long bits) {
    long product = bits * 0x9E3779B97F4A7C15L;
    return product ^ (product >>> Integer.SIZE);
  }

  RowRing ring(int hash) {
    return rings[(hash >>> 24) & (rings.length - 1)];
  }

  void onMiss() {
    misses.increment();
  }

  public RowCacheStatistics statistics() {
    return new RowCacheStatistics(
        Arrays.stream(rings).mapToLong(RowRing::hits).sum(),
        misses.sum(),
        Arrays.stream(rings).mapToLong(RowRing::bytes).sum());
  }

  /** Frees the memory. Call it once; readers and writers may continue, and find no rows. */
  public void close() {
    Arrays.stream(rings).forEach(RowRing::close);
    arena.close();
  }
}
