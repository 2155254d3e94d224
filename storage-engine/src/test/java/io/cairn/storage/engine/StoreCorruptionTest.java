package io.cairn.storage.engine;

import static io.cairn.storage.StoreTesting.bytes;
import static io.cairn.storage.StoreTesting.reversed;
import static io.cairn.storage.StoreTesting.verifyFiles;
import static io.cairn.storage.engine.StoreInternals.handles;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.storage.KeyValueStore;
import io.cairn.storage.ScanRange;
import io.cairn.storage.StoreBatch;
import io.cairn.storage.StoreCursor;
import io.cairn.storage.StoreException;
import io.cairn.storage.StoreException.Category;
import io.cairn.storage.StoreTesting;
import io.cairn.storage.StoredRecord;
import io.cairn.storage.table.StoreFolder;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.io.TempDirFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Damaged files cause a clear error, never a wrong value, an absent key or an early end. */
class StoreCorruptionTest {
  private static final int KEYS = 2000;

  @TempDir Path directory;
  @AutoClose private final StoreResources resources = StoreResources.open(StoreTesting.SMALL);
  private Path path;

  @BeforeEach
  void fill() {
    path = directory.resolve("store");
    try (KeyValueStore store = open()) {
      fill(store);
    }
  }

  private static void fill(KeyValueStore store) {
    try (StoreBatch batch = store.newBatch()) {
      for (int i = 0; i < KEYS; i++) {
        StoreTesting.put(batch, key(i), value(i), i);
      }
      store.apply(batch, KEYS);
    }
  }

  private KeyValueStore open() {
    return RocksDbStore.open(path, StoreTesting.SMALL, resources);
  }

  private static byte[] key(int i) {
    return bytes(String.format(Locale.ROOT, "key%06d", i));
  }

  private static byte[] value(int i) {
    return bytes(("value " + i + " ").repeat(10));
  }

  /** Returns the table file with the data; the other table file has the applied offset. */
  private Path dataFile() throws IOException {
    List<Path> tables = new ArrayList<>();
    try (DirectoryStream<Path> found = Files.newDirectoryStream(path, "*.sst")) {
      found.forEach(tables::add);
    }
    tables.sort(Comparator.comparingLong(file -> file.toFile().length()));
    return tables.getLast();
  }

  private static void flipBit(Path file, long position) throws IOException {
    try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
      bytes.seek(position);
      int old = bytes.read();
      bytes.seek(position);
      bytes.write(old ^ 0x10);
    }
  }

  @Test
  void everyFlippedBitIsFoundOrHarmless() throws IOException {
    long length = Files.size(dataFile());
    int reported = 0;
    for (long position = 0; position < length; position += length / 12) {
      // Uses a copy each time, because an undamaged store may rewrite its files.
      Path damaged = Files.createDirectory(directory.resolve("damaged" + position));
      try (DirectoryStream<Path> files = Files.newDirectoryStream(path)) {
        for (Path file : files) {
          Files.copy(file, damaged.resolve(file.getFileName()));
        }
      }
      flipBit(damaged.resolve(dataFile().getFileName()), position);
      reported += readEverything(damaged);
    }
    assertThat(reported).isGreaterThan(8);
    assertThat(readEverything(path)).isZero();
  }

  /** The end of a table has its filters, indexes and properties, most of which no scan reads. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void verifyingFindsDamageInEveryBlockOfATable(boolean isPartitioned) throws IOException {
    if (isPartitioned) {
      path = directory.resolve("partitioned");
      try (KeyValueStore store = RocksDbStore.open(path, StoreTesting.PARTITIONED, resources)) {
        fill(store);
      }
    }
    Path table = dataFile();
    long beforeFooter = Files.size(table) - 53;
    List<Long> missed = new ArrayList<>();
    for (long position = beforeFooter - 1; position >= 0; position -= 97) {
      flipBit(table, position);
      try {
        StoreVerifier.verifyFile(table);
        missed.add(position);
      } catch (StoreException found) {
        assertThat(found.category()).isEqualTo(Category.CORRUPTION);
      }
      flipBit(table, position);
    }
    byte[] bytes = Files.readAllBytes(table);
    assertThat(missed).allMatch(position -> isPadding(bytes, position.intValue()));
    StoreVerifier.verifyFile(table);
  }

  /** Nothing reads the zeros between a block and the next page. */
  private static boolean isPadding(byte[] table, int position) {
    int bytes = 4096 - position % 4096;
    return bytes <= 256
        && Arrays.equals(table, position, position + bytes, new byte[256], 0, bytes);
  }

  /**
   * Reads in every way, with an empty cache. Returns 1 if damage was reported. A wrong result fails
   * the test.
   */
  private static int readEverything(Path path) {
    try (StoreResources fresh = StoreResources.open(StoreTesting.SMALL);
        KeyValueStore store = RocksDbStore.open(path, StoreTesting.SMALL, fresh)) {
      boolean reported = false;
      for (boolean reverse : new boolean[] {false, true}) {
        reported |= reported(() -> scan(store, reverse));
      }
      for (int i = 0; i < KEYS; i += 7) {
        int index = i;
        store.prefetch(List.of(key(index)));
        reported |= reported(() -> assertRight(index, store.get(key(index))));
        reported |=
            reported(() -> {
              StoredRecord cached = store.getCached(key(index));
              if (cached == null || !cached.isNotCached()) {
                assertRight(index, cached);
              }
            });
      }
      return reported ? 1 : 0;
    } catch (StoreException e) {
      assertThat(e.category()).as("%s", e).isEqualTo(Category.CORRUPTION);
      return 1;
    }
  }

  private static boolean reported(Runnable read) {
    try {
      read.run();
      return false;
    } catch (StoreException e) {
      assertThat(e.category()).as("%s", e).isEqualTo(Category.CORRUPTION);
      return true;
    }
  }

  private static void scan(KeyValueStore store, boolean reverse) {
    ScanRange range = reverse ? reversed(ScanRange.all()) : ScanRange.all();
    try (StoreCursor cursor = store.scan(range)) {
      for (int i = 0; i < KEYS; i++) {
        int index = reverse ? KEYS - 1 - i : i;
        boolean found;
        try {
          found = cursor.next();
        } catch (StoreException e) {
          // A second call must throw again, and not report the end.
          assertThatThrownBy(cursor::next).isInstanceOf(StoreException.class);
          throw e;
        }
        assertThat(found).as("record %s", index).isTrue();
        assertThat(cursor.key()).isEqualTo(key(index));
        assertRight(index, cursor.record());
      }
      assertThat(cursor.next()).isFalse();
    }
  }

  private static void assertRight(int index, @Nullable StoredRecord record) {
    assertThat(record).as("record %s", index).isNotNull();
    assertThat(record.value()).isEqualTo(value(index));
    assertThat(record.version()).isEqualTo(index);
  }

  @Test
  void verifyNamesTheDamagedFile() throws IOException {
    Path file = dataFile();
    flipBit(file, Files.size(file) / 2);
    try (KeyValueStore store = open()) {
      assertThatThrownBy(() -> verifyFiles(store))
          .isInstanceOf(StoreException.class)
          .hasMessageStartingWith("file " + file + ": verify failed: block checksum mismatch")
          .extracting(e -> ((StoreException) e).category())
          .isEqualTo(Category.CORRUPTION);
    }
  }

  /** On tmpfs, the folder that stands for an unreadable file would look like a truncated one. */
  @Test
  void verifyFindsDamageThatCachesHide(
      @TempDir(factory = TempDirFactory.Standard.class) Path onDisk) throws IOException {
    path = onDisk.resolve("other");
    // The open cursor keeps RocksDB from rewriting the file.
    try (KeyValueStore store = open();
        StoreCursor pin = store.scan(ScanRange.all())) {
      assertThat(pin.next()).isFalse();
      fill(store);
      store.flush();
      scan(store, false);
      verifyFiles(store);
      Path file = dataFile();
      flipBit(file, Files.size(file) / 2);
      scan(store, false);
      assertThatThrownBy(() -> verifyFiles(store)).hasMessageContaining(file.toString());
      Files.delete(file);
      assertThatThrownBy(() -> verifyFiles(store))
          .isInstanceOf(StoreException.class)
          .hasMessageContaining(file.toString())
          .extracting(e -> ((StoreException) e).category())
          .isEqualTo(Category.CORRUPTION);
      // An unreadable file is a failure, but not corruption.
      Files.createDirectory(file);
      assertThatThrownBy(() -> verifyFiles(store))
          .isInstanceOf(StoreException.class)
          .hasMessageContaining(file.toString())
          .extracting(e -> ((StoreException) e).category())
          .isEqualTo(Category.FAILED);
      Files.delete(file);
    }
  }

  @Test
  void aStoreRemembersTheDamageThatAReadHasMet() throws IOException {
    flipBit(dataFile(), 100);
    try (KeyValueStore store = open()) {
      assertThat(store.damageOrNull()).isNull();
      assertThatThrownBy(() -> scan(store, false)).isSameAs(store.damageOrNull());
    }
  }

  @Test
  @Timeout(60)
  void damageThatOnlyACompactionMeetsIsFound() throws IOException {
    flipBit(dataFile(), 100);
    try (KeyValueStore store = open()) {
      for (int files = 1; files < 4; files++) { // the fourth file starts a compaction
        fill(store);
        reported(store::flush); // the compaction may fail before the last one returns
      }
      while (store.statistics().backgroundErrors() == 0) {
        LockSupport.parkNanos(1_000_000);
      }
      assertThat(store.damageOrNull()).hasMessageContaining("checksum mismatch");
    }
  }

  @Test
  void aTableThatVanishesIsDamage() throws IOException {
    try (KeyValueStore store = open()) {
      Files.delete(dataFile());
      assertThatThrownBy(() -> store.checkpoint(directory.resolve("copy")))
          .isInstanceOf(StoreException.class);
      assertThat(store.damageOrNull()).hasMessageContaining("is missing");
    }
  }

  @Test
  void aCopyIsRefusedIfAnyFileIsDamagedOrAbsent() throws IOException {
    Path copy = directory.resolve("copy");
    try (KeyValueStore store = open()) {
      store.checkpoint(copy);
    }
    assertThat(StoreVerifier.verify(copy)).isEqualTo(KEYS);
    List<Path> files = new ArrayList<>();
    try (DirectoryStream<Path> found = Files.newDirectoryStream(copy, "{*.sst,MANIFEST*,CUR*}")) {
      found.forEach(files::add);
    }
    for (Path file : files) {
      for (long position : new long[] {10, Files.size(file) / 2, Files.size(file) - 3}) {
        flipBit(file, position);
        assertThat(reported(() -> verifyCopy(copy))).as("%s at %d", file, position).isTrue();
        flipBit(file, position);
      }
    }
    Files.delete(copy.resolve(dataFile().getFileName()));
    assertThat(reported(() -> verifyCopy(copy))).isTrue();
  }

  private static void verifyCopy(Path copy) {
    try {
      StoreVerifier.verify(copy);
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  @Test
  void refusesToOpenWithoutATable() throws IOException {
    Files.delete(dataFile());
    assertThatThrownBy(this::readAll).isInstanceOf(StoreException.class);
  }

  @Test
  void refusesToOpenWithATruncatedTable() throws IOException {
    Path file = dataFile();
    try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
      bytes.setLength(bytes.length() / 2);
    }
    assertThatThrownBy(this::readAll).isInstanceOf(StoreException.class);
  }

  @Test
  void refusesToTakeAStoreWithoutCurrentForANewOne() throws IOException {
    Path file = dataFile();
    Files.delete(path.resolve("CURRENT"));
    Files.delete(manifest());
    assertThatThrownBy(this::open)
        .isInstanceOf(StoreException.class)
        .hasMessage("store " + path + ": the file CURRENT is missing");
    assertThat(file).exists();
  }

  @Test
  void refusesADamagedManifest() throws IOException {
    try (DirectoryStream<Path> found = Files.newDirectoryStream(path, "MANIFEST-*")) {
      for (Path manifest : found) {
        flipBit(manifest, 20);
      }
    }
    assertThatThrownBy(this::open)
        .isInstanceOf(StoreException.class)
        .extracting(e -> ((StoreException) e).category())
        .isEqualTo(Category.CORRUPTION);
  }

  @Test
  void filesWithoutDataAreMadeAnew() throws IOException {
    for (String kind : List.of("CURRENT", "IDENTITY", "OPTIONS-*", "*.log", "LOCK", "LOG")) {
      for (int harm = 0; harm < 4; harm++) {
        for (Path file : StoreFolder.files(path, kind)) {
          switch (harm) {
            case 0 -> flipBit(file, Math.max(0, Files.size(file) - 1));
            case 1 -> cut(file, Files.size(file) / 2);
            case 2 -> cut(file, 0);
            default -> Files.delete(file);
          }
        }
        assertThat(StoreVerifier.appliedOffset(path)).as(kind).isEqualTo(KEYS);
        readAll();
      }
    }
  }

  @Test
  void aRunningStoreRenewsItsOptionsAndChecksItsManifest() throws IOException {
    try (KeyValueStore store = open()) {
      Path manifest = manifest();
      for (Path file : StoreFolder.files(path, "{CURRENT,OPTIONS-*}")) {
        Files.delete(file);
      }
      assertThat(store.checkpoint(directory.resolve("copy"))).isEqualTo(KEYS);
      store.verifyManifest();
      StoreTesting.apply(store, "a", "1", KEYS);
      store.flush();
      cut(manifest, Files.size(manifest) - 1);
      assertThatThrownBy(store::verifyManifest).isSameAs(store.damageOrNull());
    }
  }

  /** Only the running store may decide that a file is obsolete. */
  @Test
  void theCheckOfARunningStoreChangesNoFile() throws Exception {
    try (RocksDbStore store = RocksDbStore.open(path, StoreTesting.SMALL, resources)) {
      handles(store).db.disableFileDeletions();
      handles(store).db.getSortedWalFiles(); // waits for the deletions that the opening began
      Files.copy(dataFile(), path.resolve("000001.sst")); // like a table that no manifest names yet
      List<Path> files = StoreFolder.files(path, "*");
      store.verifyManifest();
      assertThat(StoreFolder.files(path, "*")).isEqualTo(files);
      assertThat(StoreFolder.files(directory, "*")).containsExactly(path);
    }
  }

  @Test
  void aRunningStoreFindsEachDamageThatWouldKeepItFromOpening() throws IOException {
    try (KeyValueStore store = open()) {
      StoreTesting.apply(store, "a", "1", KEYS);
      store.flush();
      Path manifest = manifest();
      for (long at = 0; at < Files.size(manifest); at += 13) {
        flipBit(manifest, at);
        assertThat(reported(store::verifyManifest)).as("at %d", at).isTrue();
        flipBit(manifest, at);
      }
    }
  }

  @Test
  void aDamagedManifestIsFoundWithoutDeletingATable() throws IOException {
    open().close(); // begins a manifest with a list of all files
    List<Path> files = StoreFolder.files(path, "*");
    Path manifest = manifest();
    byte[] sound = Files.readAllBytes(manifest);
    for (int at = 0; at < sound.length; at += 5) {
      Files.write(manifest, sound);
      if (at % 2 == 0) {
        cut(manifest, at);
      } else {
        flipBit(manifest, at);
      }
      try {
        assertThat(StoreVerifier.appliedOffset(path)).as("at %d", at).isEqualTo(KEYS);
      } catch (StoreException refused) {
        assertThat(refused.category()).as("%s", refused).isEqualTo(Category.CORRUPTION);
      }
      assertThat(StoreFolder.files(path, "*")).isEqualTo(files);
    }
  }

  @Test
  void aFlippedBitInAFooterIsDamage() throws IOException {
    Path table = dataFile();
    for (long at = Files.size(table) - 53; at < Files.size(table); at++) {
      flipBit(table, at);
      assertThat(reported(() -> StoreVerifier.verifyFile(table))).as("at %d", at).isTrue();
      flipBit(table, at);
    }
  }

  @Test
  void flushesAndCompactionsDoNotMakeAManifestLookDamaged() {
    try (KeyValueStore store = open()) {
      CompletableFuture<Void> writer =
          CompletableFuture.runAsync(() -> {
            for (int i = 0; i < 100; i++) {
              StoreTesting.apply(store, "a", "1", KEYS + i);
              store.flush();
            }
          });
      while (!writer.isDone()) {
        store.verifyManifest();
      }
      writer.join();
    }
  }

  @Test
  @Tag("system")
  void anUnreadableManifestIsDamage() throws IOException {
    try (KeyValueStore store = open()) {
      spoilManifest();
      assertThatThrownBy(store::verifyManifest)
          .isSameAs(store.damageOrNull())
          .hasMessageContaining("While reading");
    }
    spoilManifest(); // closing has written a new one
    assertThat(reported(this::readAll)).isTrue();
  }

  /** Linux answers a read of a process's address 0 with EIO. */
  private void spoilManifest() throws IOException {
    Path manifest = manifest();
    Files.delete(manifest);
    Files.createSymbolicLink(manifest, Path.of("/proc/self/mem"));
  }

  /** Returns the manifest, and deletes an older one that RocksDB has yet to delete. */
  private Path manifest() throws IOException {
    List<Path> all = StoreFolder.files(path, "MANIFEST-*");
    for (Path old : all.subList(0, all.size() - 1)) {
      Files.deleteIfExists(old);
    }
    return all.getLast();
  }

  private static void cut(Path file, long length) throws IOException {
    try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
      bytes.setLength(length);
    }
  }

  private void readAll() {
    try (KeyValueStore store = open()) {
      scan(store, false);
    }
  }
}
