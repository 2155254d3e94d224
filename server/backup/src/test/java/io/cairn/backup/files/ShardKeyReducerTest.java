package io.cairn.backup.files;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection.Range;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Writes a run, and reads it shard by shard. Keys are numbers of six digits. */
class ShardKeyReducerTest {
  private static final int KEYS = 6400;
  private static final int AFTER_CUT = 9;

  @TempDir Path folder;
  private final NavigableMap<String, Integer> model = new TreeMap<>();
  private final Random random = new Random(1);
  private Target target;
  private RunWriter run;
  private long readBytes;

  @BeforeEach
  void beginRun() throws IOException {
    target = new ObservedTarget(new DirectoryTarget(folder), bytes -> readBytes += bytes.length);
    run = RunWriter.begin(target, 0);
  }

  @ParameterizedTest
  @CsvSource({"1, ''", "4, ''", "7, absent", "64, ''", "64, absent"})
  void theShardsOfTheCutNeedNotBeThoseOfTheCopy(int shards, String scratch) throws Exception {
    for (int i = 0; i < KEYS; i++) {
      put(i % 4 * KEYS / 4 + i / 4, random.nextInt(500) == 0 ? 150_000 : random.nextInt(1500));
      int earlier = random.nextInt(4) * KEYS / 4 + random.nextInt(i / 4 + 1);
      int choice = random.nextInt(400);
      if (choice == 0 || i == KEYS - 100) {
        int end = earlier + 1 + random.nextInt(200);
        run.add(TestRuns.clear(key(earlier), key(end), 1));
        model.subMap(key(earlier), key(end)).clear();
      } else if (choice < 5) {
        run.add(TestRuns.clear(key(KEYS - 10), "", 1));
        model.tailMap(key(KEYS - 10)).clear();
      } else if (choice < 15) {
        run.add(TestRuns.delete(key(earlier), 1));
        model.remove(key(earlier));
      } else if (choice < 25) {
        run.add(TestRuns.delete(key(earlier), AFTER_CUT));
      } else if (choice < 45) {
        put(earlier, random.nextInt(1500));
      }
      if (i % 700 == 0) {
        run.flush(RunWriter.NO_CURSOR);
      }
    }
    assertShardsHaveTheModel(shards, scratch);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void neitherACopyNorChangesOfSmallShardsNeedScratchSpaceOrRepeatedReads(boolean isCopy)
      throws Exception {
    for (int i = 0; i < KEYS; i++) {
      put(isCopy ? i : random.nextInt(KEYS), 4000);
    }
    assertShardsHaveTheModel(isCopy ? 1 : 16, "absent");
    assertThat(readBytes).isLessThan(run.storedBytes() * 2);
  }

  private static String key(int number) {
    return Integer.toString(100_000 + number);
  }

  private void put(int number, int length) throws IOException {
    byte[] value = new byte[length];
    random.nextBytes(value);
    Arrays.fill(value, 0, length / 2, (byte) 0);
    run.add(StoredChange.entry(key(number).getBytes(UTF_8), value, 1, 0));
    run.maybeEndPart(RunWriter.NO_CURSOR);
    model.put(key(number), Arrays.hashCode(value));
  }

  private void assertShardsHaveTheModel(int shards, String scratch) throws Exception {
    TestRuns.cut(run, 1, AFTER_CUT, AFTER_CUT);
    Run listed = Run.list(target).get(0);
    RunReader reader = new RunReader(target, listed);
    List<Range> ranges =
        IntStream.range(0, shards)
            .mapToObj(i -> new Range(bound(i, shards), bound(i + 1, shards)))
            .toList();
    List<Map.Entry<String, Integer>> found = new ArrayList<>();
    List<IOException> refusals = new ArrayList<>();
    try (RunIndex index =
        new RunIndex(
            reader, ranges, change -> change.version() < AFTER_CUT, folder.resolve(scratch))) {
      reader.readParts(listed.cuts().get(0), part -> index.add(part, change -> {}));
      readBytes = 0;
      ShardKeyReducer keys = new ShardKeyReducer(index, folder.resolve(scratch), 1, refusals::add);
      for (int shard = 0; shard < shards; shard++) {
        keys.read(
            shard,
            change -> change,
            put ->
                found.add(Map.entry(new String(put.key(), UTF_8), Arrays.hashCode(put.value()))));
      }
    }
    assertThat(found).isEqualTo(List.copyOf(model.entrySet()));
    assertThat(refusals).isEmpty();
  }

  private static Key bound(int shard, int shards) {
    return shard % shards == 0 ? Key.EMPTY : Key.of(key(shard * KEYS / shards).getBytes(UTF_8));
  }
}
