package io.cairn.node.flow;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.storage.KeyValueStore;
import io.cairn.storage.ScanRange;
import io.cairn.storage.StoreBatch;
import io.cairn.storage.StoreCursor;
import io.cairn.storage.StoreException;
import io.cairn.storage.StoreOptions;
import io.cairn.storage.engine.RocksDbStore;
import io.cairn.storage.engine.StoreResources;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SlowCursorsTest {
  private static final int KEYS = 64;
  private static final int VALUE_BYTES = 1 << 10;
  private static final long DATA_BYTES = KEYS * VALUE_BYTES;
  private static final long RESERVE_BYTES = 4 * DATA_BYTES;
  private static final long ROOM_BYTES = 1L << 40;

  @TempDir Path directory;
  private final SlowCursors cursors = new SlowCursors(4 * DATA_BYTES, RESERVE_BYTES, () -> 0);
  @AutoClose private StoreResources shared;
  @AutoClose private KeyValueStore store;

  @BeforeEach
  void open() {
    List<StoreOptions.Compression> none = List.of(StoreOptions.Compression.NONE);
    StoreOptions options = new StoreOptions(8 << 20, 16 << 20, 8 << 20, 4, 4096, none, 10, 100, 2);
    shared = StoreResources.open(options);
    store = RocksDbStore.open(directory, options, shared);
    write(0);
    store.flush();
  }

  @Test
  void anUnreadCursorKeepsNoWriteBuffer() {
    for (int round = 0; round < 16; round++) {
      write(0);
    }
    StoreCursor unread = store.scan(ScanRange.all());
    unread.next();
    store.flush();
    assertThat(store.statistics().memoryBytes()).isGreaterThan(16 * DATA_BYTES);

    cursors.check(List.of(store), ROOM_BYTES);

    assertThat(store.statistics().memoryBytes()).isLessThan(4 * DATA_BYTES);
    assertThat(restOf(unread)).isEqualTo(KEYS - 1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSlowReaderSeesItsSnapshotWhateverIsWritten(boolean reverse) {
    StoreCursor slow = store.scan(new ScanRange(new byte[0], new byte[0], reverse, false));
    List<Integer> keys = new ArrayList<>();
    while (slow.next()) {
      write(keys.size() % 2 * KEYS / 2);
      if (keys.size() % 16 == 0) {
        store.flush();
      }
      cursors.check(List.of(store), ROOM_BYTES);
      keys.add(ByteBuffer.wrap(slow.key()).getInt());
      assertThat(slow.record().version()).isZero();
    }

    assertThat(keys)
        .isEqualTo(IntStream.range(0, KEYS).mapToObj(i -> reverse ? KEYS - 1 - i : i).toList());
  }

  @Test
  void unreadCursorsLoseTheirCopiesBeforeAnOlderOneThatIsRead() {
    StoreCursor slow = store.scan(ScanRange.all());
    List<StoreCursor> unread = new ArrayList<>();
    for (int round = 0; round < 30; round++) {
      write(0);
      unread.add(store.scan(ScanRange.all()));
      store.flush();
      assertThat(slow.next()).isTrue();
      cursors.check(List.of(store), ROOM_BYTES);
    }
    assertThat(slow.next()).isTrue();
    checkUntilAllAreSlow(ROOM_BYTES);

    assertThat(store.openCursors()).hasSizeBetween(2, 6);
    assertThat(restOf(unread.get(0))).isEqualTo(-1);
    assertThat(restOf(unread.get(29))).isEqualTo(KEYS);
    assertThat(restOf(slow)).isEqualTo(KEYS - 31);
  }

  @Test
  void manyReadersOfOneStateShareOneCopy() {
    List<StoreCursor> unread =
        IntStream.range(0, 30).mapToObj(i -> store.scan(ScanRange.all())).toList();
    for (int round = 0; round < 30; round++) {
      write(round * KEYS / 2);
      store.flush();
      cursors.check(List.of(store), ROOM_BYTES);
    }

    assertThat(unread).map(SlowCursorsTest::restOf).containsOnly(KEYS);
  }

  @Test
  void withoutRoomOnlyACursorThatKeepsNothingStays() {
    StoreCursor old = store.scan(ScanRange.all());
    checkUntilAllAreSlow(-1);
    assertThat(old.next()).isTrue();

    write(0);
    StoreCursor recent = store.scan(ScanRange.all());
    store.flush();
    checkUntilAllAreSlow(-1);

    assertThat(restOf(old)).isEqualTo(-1);
    assertThat(restOf(recent)).isEqualTo(KEYS);
  }

  @Test
  void withoutRoomACursorThatIsReadMayKeepALittle() {
    StoreCursor export = store.scan(ScanRange.all());
    put(0, 1);
    store.flush();
    for (int key = 0; key < KEYS / 2; key++) {
      assertThat(export.next()).isTrue();
      cursors.check(List.of(store), RESERVE_BYTES - 1);
    }

    assertThat(restOf(export)).isEqualTo(KEYS / 2);
  }

  @Test
  void aKeyThatIsOverwrittenAgainAndAgainIsKeptOnce() {
    StoreCursor export = store.scan(ScanRange.all());
    for (int round = 1; round <= 5 * KEYS; round++) {
      put(7, 8);
      if (round % KEYS == 0) {
        store.flush();
      }
    }
    checkUntilAllAreSlow(DATA_BYTES / 16);

    assertThat(restOf(export)).isEqualTo(KEYS);
  }

  @Test
  void newKeysAreNotKeptForAReader() {
    StoreCursor export = store.scan(ScanRange.all());
    put(KEYS, 5 * KEYS);
    store.flush();
    checkUntilAllAreSlow(-1);

    assertThat(restOf(export)).isEqualTo(KEYS);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void deletedValuesAreKeptUntilTheRoomRunsOut(boolean isClear) {
    StoreCursor export = store.scan(ScanRange.all());
    try (StoreBatch batch = store.newBatch()) {
      if (isClear) {
        batch.deleteRange(ByteBuffer.allocate(8).putInt(4, KEYS / 2).array(), 0, 4, 4, 4);
      } else {
        for (int key = 0; key < KEYS; key += 2) {
          batch.delete(ByteBuffer.allocate(4).putInt(key).array(), 0, 4);
        }
      }
      store.apply(batch, store.appliedOffset() + 1);
    }
    checkUntilAllAreSlow(DATA_BYTES / 2);
    assertThat(export.next()).isTrue();

    cursors.check(List.of(store), RESERVE_BYTES - 1);
    assertThat(restOf(export)).isEqualTo(-1);
  }

  private void checkUntilAllAreSlow(long roomBytes) {
    for (int i = 0; i <= SlowCursors.SLOW_CHECKS; i++) {
      cursors.check(List.of(store), RESERVE_BYTES + roomBytes);
    }
  }

  /** Returns the number of records that are left, or -1 if the cursor was revoked. */
  private static int restOf(StoreCursor cursor) {
    int records = 0;
    try (cursor) {
      while (cursor.next()) {
        records++;
      }
    } catch (StoreException revoked) {
      assertThat(revoked.category()).isEqualTo(StoreException.Category.BUSY);
      return -1;
    }
    return records;
  }

  private void write(int firstKey) {
    put(firstKey, firstKey + KEYS);
  }

  private void put(int firstKey, int endKey) {
    try (StoreBatch batch = store.newBatch()) {
      for (int key = firstKey; key < endKey; key++) {
        byte[] entry = ByteBuffer.allocate(4 + VALUE_BYTES).putInt(key).array();
        batch.put(entry, 0, 4, 4, VALUE_BYTES, store.appliedOffset(), 0, 0);
      }
      store.apply(batch, store.appliedOffset() + 1);
    }
  }
}
