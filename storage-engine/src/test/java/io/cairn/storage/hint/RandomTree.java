package io.cairn.storage.hint;

import io.cairn.files.DurableFiles;
import io.cairn.testdefaults.MemoryFolders;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.CompressionType;
import org.rocksdb.FlushOptions;
import org.rocksdb.IndexType;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Snapshot;
import org.rocksdb.WriteOptions;

/** An LSM tree of random keys, whose table files have the forms that any release has written. */
final class RandomTree implements AutoCloseable {
  enum Keys {
    BINARY,
    COUNTED,
    COMMON_PREFIX,
    /** As {@code tenant/7/orders/…}: long runs of keys share more than their file does. */
    NESTED,
    /** Keys that are prefixes of each other, with the lowest and the highest byte. */
    AWKWARD
  }

  private static final int KEYS = 3_000;

  final Path folder = MemoryFolders.create("cairn-hints");
  final List<byte[]> keys = new ArrayList<>();
  private final Random random;
  private final Keys shape;
  private final int valueBytes;
  private Options options;
  RocksDB db;

  RandomTree(Keys shape, long seed) throws RocksDBException, IOException {
    RocksDB.loadLibrary();
    this.shape = shape;
    random = new Random(seed);
    valueBytes = pick(List.of(16, 128, 1_024, 4_096));
    for (int i = 0; i < KEYS; i++) {
      keys.add(newKey());
    }
    open();
    write(keys);
    db.compactRange();
    for (int files = pick(List.of(0, 1, 4, 12)); files > 0; files--) {
      if (random.nextInt(3) == 0) {
        closeDb();
        open();
      }
      if (random.nextInt(8) == 0) {
        deleteNothingFromEndToEnd();
      }
      write(random.ints(KEYS / 20, 0, KEYS).mapToObj(keys::get).toList());
    }
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  byte[] newKey() {
    String id = new UUID(random.nextLong(), random.nextLong()).toString();
    return switch (shape) {
      case BINARY -> ByteBuffer.allocate(9).put((byte) 1).putLong(random.nextLong()).array();
      case COUNTED -> bytes("user" + random.nextInt(1_000_000));
      case COMMON_PREFIX -> bytes("p".repeat(50) + id.substring(0, 30));
      case NESTED -> bytes("tenant/" + random.nextInt(9) + "/orders/of/the/year/2027/" + id);
      case AWKWARD -> {
        byte[] key = new byte[1 + random.nextInt(12)];
        for (int i = 0; i < key.length; i++) {
          key[i] = pick(List.of((byte) 0, (byte) 1, (byte) -1));
        }
        yield key;
      }
    };
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  private void open() throws RocksDBException {
    BlockBasedTableConfig table =
        new BlockBasedTableConfig()
            .setFormatVersion(pick(List.of(6, 7)))
            .setBlockSize(pick(List.of(4_088, 8_192)))
            .setSuperBlockAlignmentSize(pick(List.of(0, 4_096)))
            .setSuperBlockAlignmentSpaceOverheadRatio(16)
            .setIndexBlockRestartInterval(pick(List.of(1, 8)))
            .setEnableIndexCompression(random.nextBoolean())
            .setMetadataBlockSize(pick(List.of(512, 4_096)));
    if (random.nextInt(3) == 0) {
      table.setIndexType(IndexType.kTwoLevelIndexSearch).setPartitionFilters(true);
    }
    try (BloomFilter filter = new BloomFilter(10)) {
      options =
          new Options()
              .setCreateIfMissing(true)
              .setDisableAutoCompactions(true)
              .setWriteBufferSize(2 << 20)
              .setTargetFileSizeBase(1 << 20)
              .setCompressionType(
                  pick(List.of(CompressionType.NO_COMPRESSION, CompressionType.LZ4_COMPRESSION)))
              .setTableFormatConfig(table.setFilterPolicy(filter));
    }
    db = RocksDB.open(options, folder.toString());
  }

  /** Flushes writes of the keys. Snapshots may keep the versions of one key in several blocks. */
  private void write(List<byte[]> written) throws RocksDBException {
    List<Snapshot> snapshots = new ArrayList<>();
    try (WriteOptions unlogged = new WriteOptions().setDisableWAL(true);
        FlushOptions waiting = new FlushOptions()) {
      for (byte[] key : written) {
        byte[] value = new byte[valueBytes];
        random.nextBytes(value);
        Arrays.fill(value, 0, random.nextInt(valueBytes), (byte) 0);
        if (random.nextInt(20) == 0) {
          db.delete(unlogged, key);
        } else {
          db.put(unlogged, key, value);
        }
      }
      for (int versions = pick(List.of(0, 4)); versions > 0; versions--) {
        snapshots.add(db.getSnapshot());
        db.put(unlogged, written.getFirst(), new byte[9_000]);
      }
      db.flush(waiting);
    }
    snapshots.forEach(db::releaseSnapshot);
  }

  /** Flushes a file without keys, whose range deletes lie before and after all keys. */
  private void deleteNothingFromEndToEnd() throws RocksDBException {
    byte[] high = new byte[20];
    Arrays.fill(high, (byte) -1);
    db.deleteRange(new byte[0], new byte[1]);
    db.deleteRange(high, Arrays.copyOf(high, 21));
    try (FlushOptions waiting = new FlushOptions()) {
      db.flush(waiting);
    }
  }

  List<Path> files() {
    return db.getLiveFilesMetaData().stream().map(RandomTree::path).toList();
  }

  private static Path path(LiveFileMetaData file) {
    return Path.of(file.path(), file.fileName());
  }

  private void closeDb() {
    db.close();
    options.close();
  }

  @Override
  public void close() throws IOException {
    closeDb();
    DurableFiles.delete(folder);
  }
}
