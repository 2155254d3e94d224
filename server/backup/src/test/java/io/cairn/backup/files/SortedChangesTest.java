package io.cairn.backup.files;

import static io.cairn.backup.files.TestRuns.clear;
import static io.cairn.backup.files.TestRuns.delete;
import static io.cairn.backup.files.TestRuns.put;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SortedChangesTest {

  @TempDir Path scratch;

  @ParameterizedTest
  @CsvSource({"400, 2", "1000, 3", "3000, 1", "2000, 80", "1000000, 80"})
  void theKeysThatAreLeftAreThoseOfAMap(int memoryBytes, int mergedFiles) throws Exception {
    Random random = new Random(memoryBytes);
    TreeMap<String, String> model = new TreeMap<>();
    try (SortedChanges sorted = new SortedChanges(scratch, memoryBytes, mergedFiles)) {
      for (int step = 1; step <= 2000; step++) {
        int number = 100 + random.nextInt(80);
        String key = "k" + number;
        int choice = random.nextInt(100);
        if (choice == 0) {
          sorted.add(clear(key, "", step));
          model.tailMap(key).clear();
        } else if (choice < 12) {
          String start = choice == 1 ? "" : key;
          String end = "k" + (number + 1 + random.nextInt(15));
          sorted.add(clear(start, end, step));
          model.subMap(start, end).clear();
        } else if (choice < 25) {
          sorted.add(delete(key, step));
          model.remove(key);
        } else {
          StoredChange put = put(key, "v" + step, step, step);
          sorted.add(put);
          model.put(key, text(put));
        }
        if (step % 20 == 0) {
          List<String> left = new ArrayList<>();
          sorted.read(null, put -> left.add(text(put)));
          assertThat(left).as("step %d", step).isEqualTo(List.copyOf(model.values()));
        }
      }
      assertThat(scratch).as("what a kill would leave").isEmptyDirectory();
    }
  }

  private static String text(StoredChange put) {
    return new String(put.key(), UTF_8)
        + new String(put.value(), UTF_8)
        + "@"
        + put.expiresMillis();
  }
}
