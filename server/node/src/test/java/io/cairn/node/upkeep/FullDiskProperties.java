package io.cairn.node.upkeep;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.node.cluster.SmallDisks;
import io.cairn.node.flow.SlowCursors;
import io.cairn.node.random.Seeds;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.ScanRange;
import io.cairn.storage.StoreBatch;
import io.cairn.storage.StoreCursor;
import io.cairn.storage.StoreException;
import io.cairn.storage.StoreOptions;
import io.cairn.storage.engine.RocksDbStore;
import io.cairn.storage.engine.StoreResources;
import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Consumer;
import net.jqwik.api.Data;
import net.jqwik.api.ForAll;
import net.jqwik.api.FromData;
import net.jqwik.api.Property;
import net.jqwik.api.Tag;
import net.jqwik.api.Tuple.Tuple1;
import org.jspecify.annotations.Nullable;

/**
 * Deleting data from a full disk frees its space, at any shape of the tree and beside any reader.
 *
 * <p>A seed draws the data, the files of level 0, the free space, the deletes and the readers. The
 * disk is real, and everything is a thirty-second of its default size.
 */
@Tag("system")
@Tag("drawn")
class FullDiskProperties {
  private static final int BUFFER_BYTES = 1 << 20;
  private static final long RESERVE_BYTES = 8L * BUFFER_BYTES;
  private static final StoreOptions OPTIONS =
      new StoreOptions(
          8 << 20,
          64 << 20,
          BUFFER_BYTES,
          6,
          4096,
          List.of(StoreOptions.Compression.LZ4),
          10,
          1000,
          2);

  private enum Deletion {
    CLEAR,
    MANY_CLEARS,
    KEYS_IN_A_ROW,
    SCATTERED_KEYS,
    EVERYTHING
  }

  private enum Readers {
    NONE,
    UNREAD,
    READ,
    READ_AND_LATER_ONES
  }

  /** Says who may have compacted between the deletes and the upkeep's first turn. */
  private enum Prelude {
    NOTHING,
    FLUSH,
    RESTART
  }

  @Data
  Iterable<Tuple1<Long>> seeds() {
    return Seeds.orElse(631521905, 564295559, 778662827);
  }

  @Property
  @FromData("seeds")
  void deletesFreeTheirSpace(@ForAll long seed) throws IOException, InterruptedException {
    Path disk = Files.createTempDirectory("cairn-full-disk");
    SmallDisks disks = new SmallDisks();
    disks.mount(disk, 1 << 30);
    Run run = new Run(new Random(new Random(seed).nextLong()), disk);
    try (run) {
      run.fill();
      run.deleteOnFullDisk();
      run.awaitSpace();
      run.checkData();
      System.out.printf("seed %d: %s; %d turns%n", seed, run.story, run.nanos / SECONDS.toNanos(1));
    } catch (RuntimeException | AssertionError failed) {
      throw Seeds.failure(getClass(), seed, run.story.toString(), failed);
    } finally {
      disks.unmountAll();
      Files.delete(disk);
    }
  }

  private static final class Run implements AutoCloseable {
    private final Random random;
    private final Path disk;
    private final StringBuilder story = new StringBuilder();
    private final StoreResources resources = StoreResources.open(OPTIONS);
    private final int valueBytes;

    /** The version of each key. */
    private final NavigableMap<String, Long> model = new TreeMap<>();

    private final List<StoreCursor> read = new ArrayList<>();
    private @Nullable StoreCursor later;
    private KeyValueStore store;
    private long nanos;
    private final Reclaimer reclaimer = new Reclaimer(() -> nanos);
    private final SlowCursors cursors = new SlowCursors(RESERVE_BYTES, () -> nanos);
    private final ScheduledExecutorService logs = Executors.newSingleThreadScheduledExecutor();
    private long wantedFreeBytes;

    Run(Random random, Path disk) {
      this.random = random;
      this.disk = disk;
      valueBytes = 256 << random.nextInt(8);
      store = RocksDbStore.open(disk.resolve("store"), OPTIONS, resources);
      Future<?> _ = logs.scheduleWithFixedDelay(this::emptyInfoLogs, 0, 10, MILLISECONDS);
    }

    /** RocksDB's info log does not shrink with the rest, and would fill a disk this small. */
    private synchronized void emptyInfoLogs() {
      for (File log : disk.resolve("store").toFile().listFiles((in, n) -> n.startsWith("LOG"))) {
        try (FileChannel file = FileChannel.open(log.toPath(), StandardOpenOption.WRITE)) {
          file.truncate(0);
        } catch (IOException renamed) {
          // The next round finds it.
        }
      }
    }

    /** Loads keys in order or at random, and then writes further files, which stay in level 0. */
    void fill() {
      int buffers = List.of(4, 8, 16, 32, 100).get(random.nextInt(5));
      int newest = random.nextInt(buffers < 100 ? 4 : 16);
      boolean isInOrder = random.nextBoolean();
      int keysPerBuffer = BUFFER_BYTES * 7 / 8 / (valueBytes + 64);
      int keys = 2 * buffers * keysPerBuffer;
      story.append(
          String.format(
              Locale.ROOT,
              "%d and %d write buffers of %d-byte values %s",
              buffers,
              newest,
              valueBytes,
              isInOrder ? "in order" : "at random"));
      for (int buffer = 0; buffer < buffers + newest; buffer++) {
        List<String> written = new ArrayList<>();
        for (int i = 0; i < keysPerBuffer; i++) {
          boolean isNext = isInOrder && buffer < buffers;
          written.add(
              String.format(
                  Locale.ROOT, "%08d", isNext ? 2 * model.size() + 2 * i : random.nextInt(keys)));
        }
        put(written);
        if (buffer >= buffers - 1) {
          store.adapt(Long.MAX_VALUE, false);
        }
        store.flush();
        awaitCompactions();
      }
    }

    private void awaitCompactions() {
      await()
          .pollDelay(Duration.ZERO)
          .pollInterval(Duration.ofMillis(2))
          .atMost(Duration.ofMinutes(1))
          .until(
              store::statistics,
              now -> now.runningCompactions() == 0 || now.backgroundErrors() > 0);
    }

    void deleteOnFullDisk() {
      Deletion deletion = draw(Deletion.values());
      Readers readers = draw(Readers.values());
      Prelude prelude = draw(Prelude.values());
      // Deletes are accepted while a quarter of the reserve is free.
      double least = RESERVE_BYTES / 4.0;
      long freeBytes = (long) (least + 3 * least * Math.pow(random.nextDouble(), 2));
      story.append(
          String.format(
              Locale.ROOT,
              ", %d KiB free, %s, readers %s, then %s",
              freeBytes >> 10,
              deletion,
              readers,
              prelude));
      emptyInfoLogs();
      // A disk cannot shrink below what a compaction that has just begun writes meanwhile.
      await().pollDelay(Duration.ZERO).untilAsserted(() -> SmallDisks.leaveFree(disk, freeBytes));
      if (readers != Readers.NONE) {
        StoreCursor reader = store.scan(ScanRange.all());
        if (readers != Readers.UNREAD) {
          read.add(reader);
        }
      }
      int before = model.size();
      delete(deletion);
      // Once puts are accepted again, nothing is urgent, and readers may keep what they see.
      long deletedBytes = (long) (before - model.size()) * valueBytes;
      wantedFreeBytes = Math.min(RESERVE_BYTES, freeBytes + deletedBytes * 9 / 10);
      if (prelude == Prelude.FLUSH) {
        store.flush();
      } else if (prelude == Prelude.RESTART) {
        read.clear();
        store.close();
        store = RocksDbStore.open(disk.resolve("store"), OPTIONS, resources);
      }
      awaitCompactions();
      if (readers == Readers.READ_AND_LATER_ONES) {
        later = store.scan(ScanRange.all());
      }
    }

    private <T extends Enum<T>> T draw(T[] kinds) {
      return kinds[random.nextInt(kinds.length)];
    }

    private void delete(Deletion deletion) {
      List<String> keys = List.copyOf(model.keySet());
      int quarter = keys.size() / 4;
      int from = random.nextInt(keys.size() - quarter);
      switch (deletion) {
        case CLEAR -> clear(keys.get(from), keys.get(from + quarter));
        case MANY_CLEARS -> {
          for (int part = 0; part < 8; part++) {
            clear(keys.get(part * quarter / 2), keys.get(part * quarter / 2 + quarter / 8));
          }
        }
        case KEYS_IN_A_ROW -> delete(keys.subList(from, from + quarter));
        case SCATTERED_KEYS -> delete(keys.stream().filter(k -> random.nextInt(4) == 0).toList());
        case EVERYTHING -> clear("", "~");
      }
    }

    /** The upkeep's time passes quickly, but RocksDB recovers from a full disk in real time. */
    void awaitSpace() {
      await()
          .pollDelay(Duration.ZERO)
          .pollInterval(Duration.ofMillis(20))
          .pollInSameThread()
          .atMost(Duration.ofSeconds(60))
          .untilAsserted(() -> {
            nanos += SECONDS.toNanos(1);
            reclaimer.takeTurns(List.of(store), freeBytes(), freeBytes() < RESERVE_BYTES);
            for (long millis = 0; millis < 1_000; millis += SlowCursors.CHECK_MILLIS) {
              read.removeIf(reader -> !readsOn(reader));
              cursors.check(List.of(store), freeBytes());
            }
            assertThat(freeBytes()).as("the free space").isGreaterThanOrEqualTo(wantedFreeBytes);
          });
    }

    /** The reader never gets to its end, so it keeps its snapshot until that is revoked. */
    private static boolean readsOn(StoreCursor reader) {
      try {
        assertThat(reader.next()).isTrue();
        reader.stepBack();
        return true;
      } catch (StoreException revoked) {
        assertThat(revoked.category()).isEqualTo(StoreException.Category.BUSY);
        return false;
      }
    }

    private long freeBytes() {
      return disk.toFile().getUsableSpace();
    }

    /** A reader that came after the deletes keeps nothing, so it must not have been ended. */
    void checkData() {
      assertThat(versions(store.scan(ScanRange.all()))).isEqualTo(model);
      if (later != null) {
        assertThat(versions(later)).isEqualTo(model);
      }
      await()
          .pollDelay(Duration.ZERO)
          .ignoreException(StoreException.class)
          .untilAsserted(() -> {
            put(List.of("last"));
            store.flush();
          });
    }

    private static Map<String, Long> versions(StoreCursor cursor) {
      Map<String, Long> found = new TreeMap<>();
      try (cursor) {
        while (cursor.next()) {
          found.put(new String(cursor.key(), UTF_8), cursor.record().version());
        }
      }
      return found;
    }

    private void put(List<String> keys) {
      long version = store.appliedOffset();
      apply(batch -> {
        for (String key : keys) {
          byte[] entry = new byte[key.length() + valueBytes];
          random.nextBytes(entry);
          System.arraycopy(key.getBytes(UTF_8), 0, entry, 0, key.length());
          batch.put(entry, 0, key.length(), key.length(), valueBytes, version, 0, 0);
          model.put(key, version);
        }
      });
    }

    private void delete(List<String> keys) {
      apply(batch -> keys.forEach(key -> batch.delete(key.getBytes(UTF_8), 0, key.length())));
      keys.forEach(model::remove);
    }

    private void clear(String start, String end) {
      byte[] both = (start + end).getBytes(UTF_8);
      apply(batch -> batch.deleteRange(both, 0, start.length(), start.length(), end.length()));
      model.subMap(start, end).clear();
    }

    private void apply(Consumer<StoreBatch> fill) {
      try (StoreBatch batch = store.newBatch()) {
        fill.accept(batch);
        store.apply(batch, store.appliedOffset() + 1);
      }
    }

    @Override
    public void close() {
      logs.shutdown();
      store.close();
      resources.close();
    }
  }
}
