package io.cairn.storage;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** Shortcuts to fill and read a store in tests. */
public final class StoreTesting {
  /** Small limits, so that a test causes flushes and cache evictions. */
  public static final StoreOptions SMALL =
      new StoreOptions(
          8 << 20,
          64 << 20,
          1 << 20,
          4,
          4096,
          List.of(StoreOptions.Compression.NONE, StoreOptions.Compression.LZ4),
          10,
          100,
          2);

  /** The cache has no room for whole filters and indexes. */
  public static final StoreOptions PARTITIONED =
      withBlockCache(SMALL, 1 << 20).withWriteBufferBytes(8 << 20);

  private StoreTesting() {}

  public static StoreOptions withBlockCache(StoreOptions base, long bytes) {
    return new StoreOptions(
        bytes,
        base.writeBuffersBytes(),
        base.writeBufferBytes(),
        base.writeBufferNumber(),
        base.blockBytes(),
        base.compressionByLevel(),
        base.bloomBitsPerKey(),
        base.maxOpenFiles(),
        base.backgroundJobs());
  }

  public static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  public static String text(byte[] bytes) {
    return new String(bytes, StandardCharsets.UTF_8);
  }

  public static void put(StoreBatch batch, byte[] key, byte[] value, long version) {
    put(batch, key, value, version, 1000 + version, 0);
  }

  public static void put(
      StoreBatch batch, byte[] key, byte[] value, long version, long modified, long expiry) {
    // As in a log record, the key does not begin at index 0 of the array.
    byte[] array = new byte[3 + key.length + value.length];
    System.arraycopy(key, 0, array, 3, key.length);
    System.arraycopy(value, 0, array, 3 + key.length, value.length);
    batch.put(array, 3, key.length, 3 + key.length, value.length, version, modified, expiry);
  }

  public static void delete(StoreBatch batch, byte[] key) {
    byte[] array = new byte[2 + key.length];
    System.arraycopy(key, 0, array, 2, key.length);
    batch.delete(array, 2, key.length);
  }

  public static void deleteRange(StoreBatch batch, byte[] start, byte[] end) {
    byte[] array = new byte[1 + start.length + end.length];
    System.arraycopy(start, 0, array, 1, start.length);
    System.arraycopy(end, 0, array, 1 + start.length, end.length);
    batch.deleteRange(array, 1, start.length, 1 + start.length, end.length);
  }

  /** Puts one key and value, and sets the applied offset to {@code version + 1}. */
  public static void apply(KeyValueStore store, String key, String value, long version) {
    try (StoreBatch batch = store.newBatch()) {
      put(batch, bytes(key), bytes(value), version);
      store.apply(batch, version + 1);
    }
  }

  public static void verifyFiles(KeyValueStore store) {
    store.tableFiles().forEach(store::verifyFile);
  }

  public static ScanRange reversed(ScanRange range) {
    return new ScanRange(range.start(), range.end(), true, range.keysOnly());
  }

  /** Returns "key=value" for each record, in the order of the scan. */
  public static List<String> scan(KeyValueStore store, ScanRange range) {
    List<String> found = new ArrayList<>();
    try (StoreCursor cursor = store.scan(range)) {
      while (cursor.next()) {
        found.add(text(cursor.key()) + "=" + text(cursor.record().value()));
      }
    }
    return found;
  }
}
