package io.cairn.storage.hint;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Tables in key order that do not overlap: one file of level 0, or all of another level. */
final class SortedRun {
  private final List<Table> tables;
  private final KeyHeads heads;
  private final long[] lastHeads;

  SortedRun(List<Table> tables) {
    this.tables = List.copyOf(tables);
    heads = KeyHeads.between(tables.getFirst().firstKey, tables.getLast().lastKey);
    lastHeads = tables.stream().mapToLong(table -> heads.of(table.lastKey)).toArray();
  }

  /** Returns the table whose range has the key. */
  @Nullable Table tableOrNull(byte[] key) {
    long head = heads.of(key);
    int low = 0;
    for (int high = lastHeads.length - 1; low < high; ) {
      int middle = (low + high) >>> 1;
      boolean isBefore =
          lastHeads[middle] == head
              ? Arrays.compareUnsigned(tables.get(middle).lastKey, key) < 0
              : lastHeads[middle] < head;
      if (isBefore) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    Table table = tables.get(low);
    boolean isInRange =
        Arrays.compareUnsigned(table.firstKey, key) <= 0
            && Arrays.compareUnsigned(key, table.lastKey) <= 0;
    return isInRange ? table : null;
  }
}
