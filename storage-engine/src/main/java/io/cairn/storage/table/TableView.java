package io.cairn.storage.table;

import io.cairn.files.DurableFiles;
import io.cairn.storage.format.StoreFormat;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.DBOptions;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/**
 * A read-only database in a scratch folder, for {@code SalvageReader}. The Java binding has no
 * repair, and its reader of single tables hides deletes. So this class writes a manifest of its own
 * to let RocksDB merge a choice of tables.
 */
public final class TableView implements AutoCloseable {
  private static final int OPEN_FILES = 64;

  // The format of RocksDB's manifest: blocks of records, each a list of tagged fields.
  private static final int BLOCK_BYTES = 32 << 10;
  private static final int HEADER_BYTES = 7;
  private static final byte WHOLE_RECORD = 1;
  private static final int CRC_MASK = 0xa282ead8;
  private static final int LOG_NUMBER = 2;
  private static final int NEXT_FILE = 3;
  private static final int LAST_SEQUENCE = 4;
  private static final int NEW_FILE = 100;

  /** Above every real file number and sequence number. */
  private static final long ABOVE_ALL = 1L << 55;

  private final DBOptions options =
      new DBOptions()
          .setParanoidChecks(false)
          .setMaxOpenFiles(OPEN_FILES)
          .setSkipStatsUpdateOnDbOpen(true);
  private final ColumnFamilyOptions familyOptions = new ColumnFamilyOptions();
  private final List<ColumnFamilyHandle> families = new ArrayList<>();
  private final Path folder;
  private final RocksDB db;

  private TableView(Path manifest, String... names) throws RocksDBException, IOException {
    folder = manifest.resolveSibling("");
    List<ColumnFamilyDescriptor> descriptors = new ArrayList<>();
    for (String name : names) {
      descriptors.add(new ColumnFamilyDescriptor(bytes(name), familyOptions));
    }
    try {
      write(folder.resolve("CURRENT"), bytes(manifest.getFileName() + "\n"));
      db = RocksDB.openReadOnly(options, folder.toString(), descriptors, families);
    } catch (RocksDBException | IOException failed) {
      options.close();
      familyOptions.close();
      throw failed;
    }
  }

  /** Opens the copy of a store, even if tables are missing. */
  public static TableView of(Path manifest) throws RocksDBException, IOException {
    return new TableView(manifest, "default", StoreFormat.META_FAMILY);
  }

  /** Opens some tables of one column family, in an empty folder. */
  static TableView of(List<TableFile> tables, Path folder) throws RocksDBException, IOException {
    ByteArrayOutputStream manifest = new ByteArrayOutputStream();
    append(manifest, numbers(LOG_NUMBER, 0, NEXT_FILE, ABOVE_ALL, LAST_SEQUENCE, ABOVE_ALL));
    long rank = 0; // orders level 0, so that a range delete hides only older tables' keys
    for (TableFile table : tables.stream().sorted(TableFile.OLDEST_FIRST).toList()) {
      share(table.path(), folder.resolve(table.name()));
      ByteArrayOutputStream edit =
          numbers(NEW_FILE, 0, TableFile.number(table.path()), Files.size(table.path()));
      for (byte[] bound : List.of(TableFile.ANY_KEY.start(), TableFile.ANY_KEY.end())) {
        edit.write(bound.length + Long.BYTES);
        edit.writeBytes(bound);
        edit.writeBytes(new byte[Long.BYTES]);
      }
      rank++;
      numbers(rank, rank).writeTo(edit);
      append(manifest, edit);
    }
    Path file = folder.resolve("MANIFEST-000001");
    write(file, manifest.toByteArray());
    return new TableView(file, "default");
  }

  /** Links a file that never changes, or else copies it. */
  public static void share(Path file, Path copy) throws IOException {
    try {
      DurableFiles.link(copy, file.toRealPath());
    } catch (FileSystemException | UnsupportedOperationException noLinks) {
      copyPastBadPages(file, copy);
    }
  }

  /** An unreadable page becomes zeros, which fail the checksum of their block. */
  private static void copyPastBadPages(Path file, Path copy) throws IOException {
    ByteBuffer page = ByteBuffer.allocate(4096);
    try (FileChannel from = DurableFiles.open(file, StandardOpenOption.READ);
        FileChannel to = create(copy)) {
      for (long at = 0, size = from.size(); at < size; at += page.capacity()) {
        int length = (int) Math.min(page.capacity(), size - at);
        page.clear().limit(length);
        try {
          while (page.hasRemaining() && from.read(page, at + page.position()) >= 0) {}
        } catch (IOException badSector) {
          page.put(new byte[page.remaining()]);
        }
        writeAll(to, page.flip());
      }
    }
  }

  private static ByteArrayOutputStream numbers(long... numbers) {
    ByteArrayOutputStream varints = new ByteArrayOutputStream();
    for (long number : numbers) {
      long rest = number;
      for (; rest > 0x7f; rest >>>= 7) {
        varints.write((int) rest | 0x80);
      }
      varints.write((int) rest);
    }
    return varints;
  }

  /** RocksDB skips the rest of a block that continues with zeros. */
  private static void append(ByteArrayOutputStream manifest, ByteArrayOutputStream edit) {
    int free = BLOCK_BYTES - manifest.size() % BLOCK_BYTES;
    if (free < HEADER_BYTES + edit.size()) {
      manifest.writeBytes(new byte[free]);
    }
    CRC32C crc = new CRC32C();
    crc.update(WHOLE_RECORD);
    crc.update(edit.toByteArray());
    manifest.writeBytes(
        ByteBuffer.allocate(HEADER_BYTES + edit.size())
            .order(ByteOrder.LITTLE_ENDIAN)
            .putInt(Integer.rotateRight((int) crc.getValue(), 15) + CRC_MASK)
            .putShort((short) edit.size())
            .put(WHOLE_RECORD)
            .put(edit.toByteArray())
            .array());
  }

  private static void write(Path file, byte[] bytes) throws IOException {
    try (FileChannel channel = create(file)) {
      writeAll(channel, ByteBuffer.wrap(bytes));
    }
  }

  private static FileChannel create(Path file) throws IOException {
    return DurableFiles.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
  }

  private static void writeAll(FileChannel channel, ByteBuffer bytes) throws IOException {
    while (bytes.hasRemaining()) {
      channel.write(bytes);
    }
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  public List<TableFile> tables() {
    return db.getLiveFilesMetaData().stream().map(file -> TableFile.named(folder, file)).toList();
  }

  RocksIterator iterator(boolean isMeta, ReadOptions read) {
    return db.newIterator(families.get(isMeta ? families.size() - 1 : 0), read);
  }

  /** Returns an estimate of the number of keys; 0 if there is none. */
  public long estimateKeys() {
    try {
      return db.getLongProperty(families.getFirst(), "rocksdb.estimate-num-keys");
    } catch (RocksDBException unknown) {
      return 0;
    }
  }

  @Override
  public void close() {
    families.forEach(ColumnFamilyHandle::close);
    db.close();
    options.close();
    familyOptions.close();
  }
}
