package io.cairn.storage.engine;

import static io.cairn.storage.StoreTesting.bytes;
import static io.cairn.storage.StoreTesting.text;
import static io.cairn.storage.StoreTesting.withBlockCache;
import static io.cairn.storage.engine.StoreInternals.handles;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.storage.KeyValueStore;
import io.cairn.storage.ScanRange;
import io.cairn.storage.StoreBatch;
import io.cairn.storage.StoreClosedException;
import io.cairn.storage.StoreCursor;
import io.cairn.storage.StoreException;
import io.cairn.storage.StoreOptions;
import io.cairn.storage.StoreTesting;
import io.cairn.storage.StoredRecord;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Readers race with a writer on each of two stores, which share a tiny row cache. Each answer must
 * be a state that the store had during the call, and no older than any earlier answer.
 */
class StoreCachesModelTest {
  private static final StoreOptions OPTIONS = withBlockCache(StoreOptions.defaults(), 1 << 20);
  private static final int KEYS = 400;
  private static final int BATCHES = Integer.getInteger("cairn.batches", 700);

  @TempDir Path directory;
  private final StoreResources resources = StoreResources.open(OPTIONS);

  @Test
  void noReadIsStaleAndNoScanMissesAKey() throws Exception {
    ExecutorService threads = Executors.newCachedThreadPool();
    try (resources) {
      List<Future<?>> all = new ArrayList<>();
      for (int seed = 0; seed < 2; seed++) {
        History history = new History(seed);
        Future<?> writer = threads.submit(history::write);
        all.add(writer);
        for (int reader = 0; reader < 2; reader++) {
          Random random = new Random(all.size());
          all.add(
              threads.submit(() -> {
                while (!writer.isDone()) {
                  history.read(random);
                }
              }));
        }
      }
      for (Future<?> each : all) {
        each.get();
      }
      assertThat(resources.rowCacheStatistics().hits()).isPositive();
    } finally {
      threads.shutdown();
      assertThat(threads.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
    }
  }

  private static byte[] key(int number) {
    return bytes(Integer.toString(1000 + number));
  }

  private static byte[] value(int version) {
    byte[] value = new byte[version % 3 == 0 ? version * 31 % 2200 : 700];
    Arrays.fill(value, (byte) version);
    return value;
  }

  private static int version(@Nullable StoredRecord record) {
    if (record == null) {
      return 0;
    }
    int version = (int) record.version();
    assertThat(Arrays.equals(record.value(), value(version))).isTrue();
    assertThat(record.expiryMillis()).isEqualTo(version % 2);
    return version;
  }

  private final class History {
    /** For each applied offset, the version of each key; 0 if it is absent. */
    private final Map<Long, int[]> states = new ConcurrentHashMap<>(Map.of(0L, new int[KEYS]));

    private final AtomicLong seenOffset = new AtomicLong();
    private final Random chance;
    private final int seed;
    private volatile RocksDbStore store;
    private int lastVersion;

    History(int seed) {
      this.seed = seed;
      chance = new Random(seed);
      store = RocksDbStore.open(directory.resolve("first-" + seed), OPTIONS, resources);
    }

    void write() {
      try (StoreBatch batch = store.newBatch()) {
        int[] state = new int[KEYS];
        for (long offset = 1; offset <= BATCHES; offset++) {
          if (chance.nextInt(20) == 0) {
            fill(batch, state.clone());
            failToApply(batch, offset);
            read(chance);
          }
          fill(batch, state);
          states.put(offset, state.clone());
          if (offset % 300 == 0) {
            replaceByANewerCopy(batch, offset);
          } else {
            store.apply(batch, offset);
          }
          seenOffset.accumulateAndGet(offset, Math::max);
          read(chance);
        }
      } finally {
        store.close();
      }
    }

    private void fill(StoreBatch batch, int[] state) {
      batch.clear();
      for (int i = chance.nextInt(12); i > 0; i--) {
        int first = someKey(chance);
        int end = Math.min(KEYS, first + chance.nextInt(60));
        int kind = chance.nextInt(400);
        if (kind == 0) { // a clear or a split
          StoreTesting.deleteRange(batch, key(first), key(end));
          Arrays.fill(state, first, end, 0);
        } else if (kind < 20) { // an expiry
          for (int key = first; key < end; key++) {
            StoreTesting.delete(batch, key(key));
            state[key] = 0;
          }
          batch.clock(1, 1);
        } else if (kind == 20) {
          batch.forgetDeadlines(1);
          batch.putSystem(key(first), 0, 4, 0, 4);
          batch.deleteSystem(key(end), 0, 4);
        } else {
          state[first] = ++lastVersion;
          StoreTesting.put(batch, key(first), value(lastVersion), lastVersion, 0, lastVersion % 2);
        }
      }
    }

    /** RocksDB refuses to sync without a write-ahead log. */
    private void failToApply(StoreBatch batch, long offset) {
      handles(store).writeOptions.setSync(true);
      assertThatThrownBy(() -> store.apply(batch, offset)).isInstanceOf(StoreException.class);
      handles(store).writeOptions.setSync(false);
    }

    /** Like a snapshot or a repair, which bring writes that this cache has not seen. */
    private void replaceByANewerCopy(StoreBatch batch, long offset) {
      Path copy = directory.resolve(seed + "-" + offset);
      store.checkpoint(copy);
      try (StoreResources elsewhere = StoreResources.open(OPTIONS);
          KeyValueStore other = RocksDbStore.open(copy, OPTIONS, elsewhere)) {
        other.apply(batch, offset);
      }
      store.close();
      store = RocksDbStore.open(copy, OPTIONS, resources);
    }

    void read(Random random) {
      long offset = seenOffset.get();
      Map<Integer, Integer> found = new TreeMap<>();
      int key = someKey(random);
      try {
        switch (random.nextInt(8)) {
          case 0 -> scan(key, key + random.nextInt(KEYS - key + 1), random.nextBoolean(), found);
          case 1 -> store.prefetch(List.of(key(0), key(1), key(key)));
          case 2, 3 -> found.put(key, version(store.get(key(key))));
          default -> {
            StoredRecord record = store.getCached(key(key));
            if (record == null || !record.isNotCached()) {
              found.put(key, version(record));
            }
          }
        }
      } catch (StoreClosedException replaced) {
        return;
      }
      while (!agrees(states.get(offset), found)) {
        offset++;
      }
      seenOffset.accumulateAndGet(offset, Math::max);
    }

    private void scan(int first, int end, boolean reverse, Map<Integer, Integer> found) {
      IntStream.range(first, end).forEach(key -> found.put(key, 0));
      try (StoreCursor cursor = store.scan(new ScanRange(key(first), key(end), reverse, false))) {
        while (cursor.next()) {
          int key = Integer.parseInt(text(cursor.key())) - 1000;
          if (key % 3 == 0) {
            cursor.stepBack();
            cursor.release();
            assertThat(cursor.next()).isTrue();
            assertThat(cursor.key()).isEqualTo(key(key));
          }
          assertThat(found.put(key, version(cursor.record()))).isZero();
        }
        assertThat(agrees(states.get(cursor.appliedOffset()), found)).isTrue();
      }
    }
  }

  private static int someKey(Random random) {
    return random.nextInt(random.nextInt(3) == 0 ? 4 : KEYS);
  }

  private static boolean agrees(int @Nullable [] state, Map<Integer, Integer> found) {
    if (state == null) {
      throw new AssertionError("no current state has the versions " + found);
    }
    return found.entrySet().stream().allMatch(key -> state[key.getKey()] == key.getValue());
  }
}
