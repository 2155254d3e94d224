package io.cairn.storage.read;

import static io.cairn.storage.StoreTesting.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.cairn.storage.OpenCursor;
import io.cairn.storage.ScanRange;
import io.cairn.storage.StoreBatch;
import io.cairn.storage.StoreOptions;
import io.cairn.storage.StoreTesting;
import io.cairn.storage.engine.RocksDbStore;
import io.cairn.storage.engine.StoreResources;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The measured space of snapshots is the true one, whatever has changed. */
class SnapshotSpaceTest {
  private static final int DATA_BYTES = 4 << 20;
  private static final int SAMPLES = 256;

  @TempDir Path directory;
  private final Random random = new Random(1);
  @AutoClose private final StoreResources resources = StoreResources.open(StoreOptions.defaults());
  @AutoClose private RocksDbStore store;

  @BeforeEach
  void open() {
    store = RocksDbStore.open(directory, StoreOptions.defaults(), resources);
  }

  @ParameterizedTest
  @CsvSource({
    "overwrite, 200, 0.25", "overwrite, 65536, 0.25", "shrink, 1000, 0.25",
    "delete, 200, 0.25", "delete, 65536, 0.25", "clear, 200, 0.25",
    "clear, 65536, 0.25", "hot key, 16384, 0", "insert, 1000, 0",
    "clear new keys, 1000, 0"
  })
  void aSnapshotKeepsTheValuesThatAreGone(String change, int valueBytes, double share) {
    int keys = DATA_BYTES / valueBytes;
    put(keys, i -> true, "", valueBytes);
    long dataBytes = store.statistics().diskBytes();
    store.scan(ScanRange.all());
    List<Integer> quarter = random.ints(0, keys).distinct().limit(keys / 4).boxed().toList();
    IntPredicate isChosen = Set.copyOf(quarter)::contains;
    switch (change) {
      case "overwrite" -> put(keys, isChosen, "", valueBytes);
      case "shrink" -> put(keys, isChosen, "", 1);
      case "delete" -> apply(batch -> quarter.forEach(i -> StoreTesting.delete(batch, key(i, ""))));
      case "clear" ->
          apply(batch -> StoreTesting.deleteRange(batch, key(keys / 4, ""), key(keys / 2, "")));
      case "hot key" -> IntStream.range(0, 3).forEach(i -> put(1, k -> true, "", DATA_BYTES / 4));
      case "insert" -> put(keys, i -> true, "/new", valueBytes);
      default -> {
        put(2 * keys, i -> i >= keys, "", valueBytes);
        apply(batch -> StoreTesting.deleteRange(batch, key(keys, ""), key(2 * keys, "")));
      }
    }

    List<OpenCursor> cursors = store.openCursors();
    long kept = store.keptBytes(cursors, SAMPLES).getOrDefault(Set.copyOf(cursors), 0L);
    assertThat((double) kept / dataBytes).isCloseTo(share, within(share == 0 ? 0.02 : 0.07));
  }

  @Test
  void valuesThatSeveralSnapshotsKeepCountOnce() {
    put(1_000, i -> true, "", 1_000);
    store.scan(ScanRange.all());
    OpenCursor older = store.openCursors().get(0);
    put(1_000, i -> i < 500, "", 1_000);
    store.scan(ScanRange.all());
    Set<OpenCursor> both = Set.copyOf(store.openCursors());
    put(1_000, i -> i >= 500, "", 1_000);

    Map<Set<OpenCursor>, Long> shares = store.keptBytes(store.openCursors(), SAMPLES);

    assertThat(shares).containsOnlyKeys(Set.of(), Set.of(older), both);
    assertThat(shares.get(Set.of())).isCloseTo(1_000_000, within(100_000L));
    assertThat(shares.get(Set.of(older))).isCloseTo(500_000, within(50_000L));
    assertThat(shares.get(both)).isCloseTo(500_000, within(50_000L));
  }

  private static byte[] key(int number, String suffix) {
    return bytes("key/" + (1_000_000 + number) + suffix);
  }

  private void put(int keys, IntPredicate isChosen, String suffix, int valueBytes) {
    byte[] value = new byte[valueBytes];
    apply(batch ->
        IntStream.range(0, keys)
            .filter(isChosen)
            .forEach(i -> {
              random.nextBytes(value);
              StoreTesting.put(batch, key(i, suffix), value, store.appliedOffset());
            }));
  }

  private void apply(Consumer<StoreBatch> fill) {
    try (StoreBatch batch = store.newBatch()) {
      fill.accept(batch);
      store.apply(batch, store.appliedOffset() + 1);
    }
    store.flush();
  }
}
