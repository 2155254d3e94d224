package io.cairn.backup.files;

import static io.cairn.backup.files.TestRuns.clear;
import static io.cairn.backup.files.TestRuns.delete;
import static io.cairn.backup.files.TestRuns.put;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MultiPassSorterTest {
  private final List<List<StoredChange>> parts = new ArrayList<>();
  private int partsRead;

  @ParameterizedTest
  @ValueSource(ints = {1, 400, 3000, 1_000_000})
  void thePassesGiveTheKeysOfASort(int memoryBytes, @TempDir Path scratch) throws Exception {
    Random random = new Random(memoryBytes);
    MultiPassSorter passes = passes(memoryBytes);
    try (SortedChanges sorted = new SortedChanges(scratch, 1)) {
      for (int version = 1; version <= 200; version++) {
        List<StoredChange> part = new ArrayList<>();
        for (int left = random.nextInt(6); left > 0; left--) {
          part.add(change(random, version));
          sorted.add(part.getLast());
        }
        add(passes, part);

        List<StoredChange> expected = new ArrayList<>();
        sorted.read(null, expected::add);
        List<StoredChange> found = new ArrayList<>();
        passes.read(found::add);
        assertThat(found).as("part %d", version).isEqualTo(expected);
      }
    }
  }

  private static StoredChange change(Random random, int version) {
    int number = 100 + random.nextInt(80);
    String key = "k" + number;
    int choice = random.nextInt(100);
    if (choice < 8) {
      String end = choice == 0 ? "" : "k" + (number + 1 + random.nextInt(15));
      return clear(choice == 1 ? "" : key, end, version);
    }
    return choice < 25 ? delete(key, version) : put(key, "v" + version, version);
  }

  @Test
  void aCopyInKeyOrderIsNotReadWholeInEachPass() throws Exception {
    MultiPassSorter passes = passes(4000);
    for (int first = 1000; first < 2000; first += 10) {
      add(passes, IntStream.range(first, first + 10).mapToObj(i -> put("k" + i, "", 1)).toList());
    }

    List<StoredChange> found = new ArrayList<>();
    passes.read(found::add);
    assertThat(found).hasSize(1000);
    assertThat(partsRead).isBetween(101, 200);
  }

  private MultiPassSorter passes(int memoryBytes) {
    return new MultiPassSorter(
        (number, sink) -> {
          partsRead++;
          for (StoredChange change : parts.get(number - 1)) {
            sink.accept(change);
          }
        },
        memoryBytes);
  }

  private void add(MultiPassSorter passes, List<StoredChange> part) {
    parts.add(part);
    part.forEach(passes::note);
    passes.endPart();
  }
}
