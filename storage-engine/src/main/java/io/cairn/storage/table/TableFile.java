package io.cairn.storage.table;

import io.cairn.files.DurableFiles;
import io.cairn.storage.ScanRange;
import io.cairn.storage.format.StoreFormat;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Comparator;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;

/**
 * Describes one of RocksDB's table files for the {@code SalvageReader}, which reads a damaged
 * store. The description comes from the store's manifest if that is usable ({@link #named}).
 * Otherwise it comes from the file alone ({@link #read}), which leaves its key range, level and
 * first sequence number unknown.
 *
 * @param isMeta true if it belongs to the column family {@code meta}, and false if it has the
 *     users' keys and values
 * @param keys encloses its keys, as RocksDB stores them; {@link #ANY_KEY} if they are unknown
 * @param level its level in the LSM tree; 0 if that is unknown
 * @param firstSequence RocksDB's sequence number of its oldest write; 0 if that is unknown
 * @param lastSequence the same for its newest write
 */
public record TableFile(
    Path path, boolean isMeta, ScanRange keys, int level, long firstSequence, long lastSequence) {

  /** Encloses the stored keys of both column families. */
  public static final ScanRange ANY_KEY =
      new ScanRange(new byte[] {0}, new byte[] {-1}, false, false);

  /** Orders tables so that a later one has the newer data. Deeper levels are older. */
  static final Comparator<TableFile> OLDEST_FIRST =
      Comparator.comparingInt(TableFile::level)
          .reversed()
          .thenComparingLong(TableFile::lastSequence)
          .thenComparingLong(table -> number(table.path));

  /**
   * The end of the name of the table property that has the newest sequence number. The Java binding
   * does not offer this property.
   */
  private static final String LAST_SEQUENCE = "largest.seqno";

  /** How much of a file's end is searched for that property. */
  private static final int PROPERTIES_BYTES = 8192;

  /** Describes a table as the manifest does. Its file need not exist. */
  static TableFile named(Path folder, LiveFileMetaData table) {
    return new TableFile(
        Path.of(folder + table.fileName()),
        !Arrays.equals(table.columnFamilyName(), RocksDB.DEFAULT_COLUMN_FAMILY),
        new ScanRange(table.smallestKey(), StoreFormat.after(table.largestKey()), false, false),
        table.level(),
        table.smallestSeqno(),
        table.largestSeqno());
  }

  /** Describes a table by its file alone. Throws if its index or its properties are unreadable. */
  public static TableFile read(Path path) throws RocksDBException, IOException {
    try (Options options = new Options();
        SstFileReader reader = new SstFileReader(options)) {
      reader.open(path.toString());
      boolean isMeta = reader.getTableProperties().getColumnFamilyId() != 0;
      return new TableFile(path, isMeta, ANY_KEY, 0, 0, readLastSequence(path));
    }
  }

  /**
   * Searches the end of the file for the property's name, and decodes the varint that follows it.
   * Returns 0 if the name is not found.
   */
  private static long readLastSequence(Path path) throws IOException {
    ByteBuffer tail = ByteBuffer.allocate(PROPERTIES_BYTES);
    try (FileChannel file = DurableFiles.open(path, StandardOpenOption.READ)) {
      file.read(tail, Math.max(0, file.size() - PROPERTIES_BYTES));
    }
    int name = new String(tail.array(), StandardCharsets.ISO_8859_1).lastIndexOf(LAST_SEQUENCE);
    long sequence = 0;
    for (int i = 0, next = -1; name >= 0 && next < 0; i++) {
      next = tail.get(name + LAST_SEQUENCE.length() + i);
      sequence |= (next & 0x7fL) << (7 * i);
    }
    return sequence;
  }

  /** Returns the number in a file's name. Later files have higher ones. */
  public static long number(Path file) {
    return Long.parseLong(file.toFile().getName().replaceAll("\\D", ""));
  }

  String name() {
    return path.toFile().getName();
  }

  /** Returns the part of a range of stored keys in which this table may have writes. */
  ScanRange within(byte[] start, byte[] end) {
    return new ScanRange(
        Arrays.compareUnsigned(start, keys.start()) > 0 ? start : keys.start(),
        Arrays.compareUnsigned(end, keys.end()) < 0 ? end : keys.end(),
        false,
        false);
  }
}
