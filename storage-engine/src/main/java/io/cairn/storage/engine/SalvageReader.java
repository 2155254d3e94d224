package io.cairn.storage.engine;

import static io.cairn.storage.format.StoreFormat.withoutSpace;

import io.cairn.files.DurableFiles;
import io.cairn.storage.ClockMark;
import io.cairn.storage.ScanRange;
import io.cairn.storage.StoreException;
import io.cairn.storage.StoredRecord;
import io.cairn.storage.SystemEntry;
import io.cairn.storage.db.NativeLibrary;
import io.cairn.storage.format.StoreFormat;
import io.cairn.storage.format.StoredValue;
import io.cairn.storage.table.ChecksumVerifier;
import io.cairn.storage.table.StoreFolder;
import io.cairn.storage.table.TableFile;
import io.cairn.storage.table.TableScan;
import io.cairn.storage.table.TableView;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;

/**
 * Reads what is left of a closed store, in which any file may be damaged or missing, so that its
 * keys can be salvaged. It takes the list of table files from the manifest if that is usable, and
 * otherwise uses all tables that it finds. Scans skip bad blocks, and report the key ranges that
 * may have lost writes.
 *
 * <p>RocksDB sees only links or copies in a scratch folder, so the store does not change. Only one
 * thread may use it.
 */
public final class SalvageReader implements Closeable {

  /** Receives the records of a scan, in the order of their keys. */
  public interface Visitor {
    void onRecord(byte[] key, StoredRecord record) throws IOException;
  }

  /** The scratch folder with the links to the store's files. */
  private final Path copy;

  private final long logStartOffset;
  private final Consumer<String> onDamage;

  /** The tables that can be opened, although they may have bad blocks. */
  private final List<TableFile> readable = new ArrayList<>();

  /** The tables that are missing or cannot be opened. */
  private final List<TableFile> unreadable = new ArrayList<>();

  /**
   * What could be read of the column family {@code meta}: the applied offset, the format, the clock
   * and the system entries.
   */
  private final NavigableMap<byte[], byte[]> meta = new TreeMap<>(Arrays::compareUnsigned);

  /** All tables, opened through the manifest; null if the manifest is not used. */
  private @Nullable TableView manifestView;

  /**
   * A RocksDB sequence number above which all writes are also in the caller's log. Damage to a
   * table that has only such writes is no loss, because the caller replays them. {@link
   * Long#MAX_VALUE} if no such number is known.
   */
  private long loggedSequence = Long.MAX_VALUE;

  private boolean isIntact = true;

  /** True if {@link #meta} was read without a loss, and has the format version. */
  private boolean hasMeta;

  private SalvageReader(Path copy, long logStartOffset, Consumer<String> onDamage) {
    this.copy = copy;
    this.logStartOffset = logStartOffset;
    this.onDamage = onDamage;
  }

  /**
   * Opens a store, and checks all its blocks.
   *
   * @param scratch an existing directory
   * @param logStartOffset the caller replays all operations from this offset on, so damage to them
   *     is no loss
   * @param onDamage receives each finding
   * @return null if there is no table
   */
  public static @Nullable SalvageReader openOrNull(
      Path store, Path scratch, long logStartOffset, Consumer<String> onDamage) throws IOException {
    if (!Files.isDirectory(store) || files(store, "\\d{6,15}\\.sst").isEmpty()) {
      return null;
    }
    NativeLibrary.load();
    Path copy = Files.createTempDirectory(scratch, "store-").toAbsolutePath();
    SalvageReader reader = new SalvageReader(copy, logStartOffset, onDamage);
    try {
      reader.load(store);
      return reader;
    } catch (IOException | RuntimeException failed) {
      reader.close();
      throw failed;
    }
  }

  private static List<Path> files(Path folder, String pattern) throws IOException {
    return DurableFiles.list(folder).stream()
        .filter(file -> file.toFile().getName().matches(pattern))
        .toList();
  }

  private void load(Path store) throws IOException {
    List<Path> present = new ArrayList<>();
    for (Path file : files(store, "\\d{6,15}\\.sst")) {
      Path shared = copy.resolve(file.getFileName());
      TableView.share(file, shared);
      present.add(shared);
    }
    if (!loadByManifest(store, present)) {
      closeManifestView();
      readable.clear();
      unreadable.clear();
      report("the MANIFEST of its store is damaged or missing");
      for (Path file : present) {
        TableFile table = checkedOrNull(file);
        if (table == null) {
          unreadable.add(new TableFile(file, false, TableFile.ANY_KEY, 0, 0, 0));
        } else {
          readable.add(table);
        }
      }
      readMeta();
    }
  }

  /**
   * Takes the list of tables from the manifest, RocksDB's record of the files that make up the
   * store. Returns false if the manifest is unusable, or is cut short before tables that are
   * needed.
   *
   * <p>A manifest that has lost its end still opens, but describes an earlier state. The sign of
   * that is a table in the folder that is newer than all tables in the manifest. A flush or
   * compaction that a crash has interrupted leaves such a table too. So the manifest is rejected
   * only if, in addition, one of its tables is gone, or its applied offset lies before the start of
   * the caller's log.
   *
   * @param present the tables that are in the store's folder
   */
  private boolean loadByManifest(Path store, List<Path> present) throws IOException {
    List<Path> manifests = files(store, "MANIFEST-\\d+");
    if (manifests.isEmpty()) {
      return false;
    }
    Path current = store.resolve("CURRENT");
    String chosen = manifests.size() > 1 ? StoreFolder.textOf(current).trim() : "";
    Path manifest =
        manifests.stream()
            .filter(file -> file.toFile().getName().equals(chosen))
            .findAny()
            .orElse(manifests.getFirst());
    TableView.share(manifest, copy.resolve(manifest.getFileName()));
    try {
      manifestView = TableView.of(copy.resolve(manifest.getFileName()));
    } catch (RocksDBException damaged) {
      return false;
    }
    List<TableFile> named = manifestView.tables();
    long newest = named.stream().mapToLong(table -> TableFile.number(table.path())).max().orElse(0);
    boolean hasLater = present.stream().anyMatch(file -> TableFile.number(file) > newest);
    if (hasLater && named.stream().anyMatch(table -> !present.contains(table.path()))) {
      return false;
    }
    for (TableFile table : named) {
      (checkedOrNull(table.path()) == null ? unreadable : readable).add(table);
    }
    if (!isIntact) {
      findLoggedSequence();
    }
    readMeta();
    return !hasLater || appliedOffset() >= logStartOffset;
  }

  /** Reports any damage. Returns null if no block of the table can be found. */
  private @Nullable TableFile checkedOrNull(Path file) {
    TableFile table = null;
    try {
      table = TableFile.read(file);
      ChecksumVerifier.read(file);
    } catch (RocksDBException | IOException damaged) {
      String state = Files.exists(file) ? " cannot be opened" : " is missing";
      report("the table " + file.getFileName() + (table == null ? state : " has a bad block"));
    }
    return table;
  }

  private void report(String finding) {
    isIntact = false;
    onDamage.accept(finding);
  }

  /**
   * Sets {@link #loggedSequence}. Each batch ends by writing the applied offset, so a flushed table
   * of the meta family relates a log offset to a RocksDB sequence number. For example, if such a
   * table has the applied offset 500 and ends at sequence number 9,000, all writes above 9,000 have
   * offsets from 500 on. If the log starts at 500 or earlier, it has them all. The lowest such
   * number is kept.
   */
  private void findLoggedSequence() throws IOException {
    for (TableFile table : readable) {
      if (table.isMeta() && table.level() == 0 && table.firstSequence() > 0) {
        TableScan.Visitor applied =
            (key, value) -> {
              if ((long) StoredValue.LONG.get(value, 0) >= logStartOffset) {
                loggedSequence = Math.min(loggedSequence, table.lastSequence());
              }
            };
        new TableScan(copy, true, applied)
            .scan(
                List.of(table),
                StoreFormat.APPLIED_KEY,
                StoreFormat.after(StoreFormat.APPLIED_KEY));
      }
    }
  }

  private void readMeta() throws IOException {
    meta.clear();
    byte[] start = {StoreFormat.SYSTEM_SPACE};
    hasMeta = scanFamily(true, start, TableFile.ANY_KEY.end(), meta::put).isEmpty();
    byte[] format = meta.get(StoreFormat.FORMAT_KEY);
    hasMeta &= format != null;
    if (format != null
        && !new String(format, StandardCharsets.UTF_8).equals("" + StoreFormat.VERSION)) {
      throw new StoreException(
          StoreException.Category.FAILED,
          "a store has a newer format; use the version that wrote it");
    }
  }

  /** True if no damage was found. */
  public boolean isIntact() {
    return isIntact;
  }

  /**
   * True if the caller's log continues this store, and scans report all that is lost. Without a
   * manifest, a table may be missing unnoticed.
   */
  public boolean reachesLog() {
    return manifestView != null && hasMeta && appliedOffset() >= logStartOffset;
  }

  /** The applied offset. After damage it may be too low. */
  public long appliedOffset() {
    byte[] value = meta.get(StoreFormat.APPLIED_KEY);
    return value == null ? 0 : (long) StoredValue.LONG.get(value, 0);
  }

  public @Nullable ClockMark clockMarkOrNull() {
    return StoreFormat.clockMarkOrNull(meta.get(StoreFormat.CLOCK_KEY));
  }

  public List<SystemEntry> systemEntries() {
    return meta.headMap(new byte[] {StoreFormat.SYSTEM_SPACE + 1}).entrySet().stream()
        .map(entry -> new SystemEntry(withoutSpace(entry.getKey()), entry.getValue()))
        .toList();
  }

  /** Returns an estimate of the number of keys; 0 if there is none. */
  public long estimateKeys() {
    return manifestView == null ? 0 : manifestView.estimateKeys();
  }

  /**
   * Visits all readable records in [start, end).
   *
   * @param end empty to end after the last key
   * @return the ranges that have lost writes. Records in them may be old, or deleted.
   */
  public List<ScanRange> scan(byte[] start, byte[] end, Visitor visitor) throws IOException {
    List<ScanRange> lost = new ArrayList<>();
    TableScan.Visitor parser =
        (key, value) -> {
          StoredRecord record = StoredValue.parseOrNull(value, value.length, false);
          if (record == null) {
            lost.add(new ScanRange(key, StoreFormat.after(key), false, false));
          } else {
            visitor.onRecord(withoutSpace(key), record);
          }
        };
    lost.addAll(
        scanFamily(false, StoreFormat.lowerBound(start), StoreFormat.upperBound(end), parser));
    return lost.stream()
        .map(keys ->
            new ScanRange(withoutSpace(keys.start()), withoutSpace(keys.end()), false, false))
        .toList();
  }

  /**
   * Scans the column family {@code meta}, or else that of the data. Returns the ranges that could
   * not be read, except those whose writes are all in the caller's log.
   */
  private List<ScanRange> scanFamily(
      boolean isMeta, byte[] start, byte[] end, TableScan.Visitor visitor) throws IOException {
    TableScan scan = new TableScan(copy, isMeta, visitor);
    List<TableFile> tables = readable.stream().filter(table -> table.isMeta() == isMeta).toList();
    if (manifestView != null && unreadable.isEmpty()) {
      scan.scan(manifestView, tables, start, end);
    } else {
      unreadable.stream()
          .filter(table -> table.isMeta() == isMeta)
          .forEach(table -> scan.leaveOut(table, start, end));
      scan.scan(tables, start, end);
    }
    return scan.holes().stream()
        .filter(hole -> hole.table().firstSequence() <= loggedSequence)
        .map(TableScan.Hole::keys)
        .toList();
  }

  private void closeManifestView() {
    if (manifestView != null) {
      manifestView.close();
      manifestView = null;
    }
  }

  @Override
  public void close() throws IOException {
    closeManifestView();
    DurableFiles.delete(copy);
  }
}
