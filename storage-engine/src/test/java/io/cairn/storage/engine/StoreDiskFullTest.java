package io.cairn.storage.engine;

import static io.cairn.storage.StoreTesting.bytes;
import static io.cairn.storage.StoreTesting.verifyFiles;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoreBatch;
import io.cairn.storage.StoreException;
import io.cairn.storage.StoreException.Category;
import io.cairn.storage.StoreTesting;
import io.cairn.storage.StoredRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * On a full disk, the store refuses writes at once, serves reads, and recovers once space is freed.
 */
@Tag("system")
class StoreDiskFullTest {
  @TempDir Path directory;
  private Path disk;

  @BeforeEach
  void mount() throws IOException, InterruptedException {
    disk = Files.createDirectory(directory.resolve("disk"));
    assertThat(run("mount", "-t", "tmpfs", "-o", "size=12m", "tmpfs", disk.toString()))
        .as("only root can mount a file system")
        .isTrue();
  }

  @AfterEach
  void unmount() throws IOException, InterruptedException {
    run("umount", disk.toString());
  }

  private static boolean run(String... command) throws IOException, InterruptedException {
    try {
      Process process =
          new ProcessBuilder(command)
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .redirectError(ProcessBuilder.Redirect.DISCARD)
              .start();
      return process.waitFor(20, TimeUnit.SECONDS) && process.exitValue() == 0;
    } catch (IOException e) {
      return false; // no such command
    }
  }

  @Test
  void refusesServesReadsAndRecovers() throws IOException {
    Path ballast = disk.resolve("ballast");
    Files.write(ballast, new byte[6 << 20]);
    try (StoreResources resources = StoreResources.open(StoreTesting.SMALL);
        KeyValueStore store =
            RocksDbStore.open(disk.resolve("store"), StoreTesting.SMALL, resources)) {
      StoreTesting.apply(store, "first", "1", 0);
      store.flush();
      long applied = fillUntilRefused(store);
      long flushed = store.flushedOffset();
      assertThat(flushed).isLessThanOrEqualTo(applied);
      assertThat(StoreTesting.text(value(store, "first"))).isEqualTo("1");

      Files.delete(ballast);

      // Flushes are so frequent here that the store would not recover if it passed each one to
      // RocksDB.
      Awaitility.await()
          .atMost(Duration.ofSeconds(30))
          .pollInterval(Duration.ofMillis(50))
          .until(() -> flushes(store));
      assertThat(store.flushedOffset()).isEqualTo(applied);
      StoreTesting.apply(store, "last", "2", applied);
      assertThat(StoreTesting.text(value(store, "last"))).isEqualTo("2");
      verifyFiles(store);
      assertThat(value(store, "key" + (applied - 1))).hasSize(100_000);
    }
  }

  /** A split asks for its copy again and again, and each checkpoint begins with a flush. */
  @Test
  void recoversWhileCheckpointsAreTried() throws IOException {
    Path ballast = disk.resolve("ballast");
    Files.write(ballast, new byte[6 << 20]);
    try (StoreResources resources = StoreResources.open(StoreTesting.SMALL);
        KeyValueStore store =
            RocksDbStore.open(disk.resolve("store"), StoreTesting.SMALL, resources)) {
      StoreTesting.apply(store, "first", "1", 0);
      long applied = fillUntilRefused(store);

      Files.delete(ballast);

      Awaitility.await()
          .atMost(Duration.ofSeconds(30))
          .pollInterval(Duration.ofMillis(50))
          .ignoreException(StoreException.class)
          .until(() -> store.checkpoint(disk.resolve("copy")) == applied);
    }
  }

  private static byte[] value(KeyValueStore store, String key) {
    StoredRecord record = store.get(bytes(key));
    assertThat(record).as(key).isNotNull();
    return record.value();
  }

  private static boolean flushes(KeyValueStore store) {
    try {
      store.flush();
      return true;
    } catch (StoreException e) {
      assertThat(e.category()).as("%s", e).isIn(Category.NO_SPACE, Category.BUSY);
      return false;
    }
  }

  /** Returns the applied offset. Writes may be refused only because the disk is full. */
  private static long fillUntilRefused(KeyValueStore store) {
    byte[] value = new byte[100_000];
    new Random(1).nextBytes(value);
    boolean noSpace = false;
    long version = 1;
    while (!noSpace && version < 1000) {
      try (StoreBatch batch = store.newBatch()) {
        StoreTesting.put(batch, bytes("key" + version), value, version);
        store.apply(batch, version + 1);
        version++;
      } catch (StoreException e) {
        assertThat(e.category()).as("%s", e).isIn(Category.NO_SPACE, Category.BUSY);
        noSpace = !flushes(store);
      }
    }
    assertThat(noSpace).isTrue();
    assertThat(List.of(version, store.appliedOffset())).containsOnly(version);
    return version;
  }
}
