package io.cairn.storage.hint;

import io.cairn.storage.hint.HintMemory.Need;
import io.cairn.storage.hint.KeyFilter.Answer;
import java.util.ArrayList;
import java.util.List;

/**
 * The search for the blocks of one batch of keys. As in RocksDB, a key's block is in the newest
 * table file whose range and filter admit the key. Only one thread may use it.
 */
final class BlockSearch {
  /** A data block of a table. */
  record Block(Table table, Extent extent) {}

  /** Loading a table takes several reads, for which the whole batch waits. */
  private static final int MAX_LOADS = 2;

  private final List<SortedRun> runs;
  private final HintMemory memory;
  private final TableReader reader;
  private final List<Block> found = new ArrayList<>();
  private int loads;

  BlockSearch(List<SortedRun> runs, HintMemory memory, TableReader reader) {
    this.runs = runs;
    this.memory = memory;
    this.reader = reader;
  }

  /**
   * Finds the blocks of stored keys. Keys whose filter or index is not in memory come last, so that
   * the disk reads those parts for all of them at once.
   */
  List<Block> findAll(List<byte[]> keys) {
    List<byte[]> later = new ArrayList<>();
    for (byte[] key : keys) {
      if (!tryFind(key, false)) {
        later.add(key);
      }
    }
    later.forEach(key -> tryFind(key, true));
    return found;
  }

  /** Returns false if the search would have to wait for the disk, and must not. */
  private boolean tryFind(byte[] key, boolean waits) {
    try {
      return find(key, waits);
    } catch (RuntimeException damagedOrGone) {
      return true; // the get will tell which
    }
  }

  private boolean find(byte[] key, boolean waits) {
    long hash = NativeCalls.hash(key);
    for (int i = 0; i < runs.size(); i++) {
      Table table = runs.get(i).tableOrNull(key);
      if (table == null) {
        continue;
      }
      Need filterNeed = i == runs.size() - 1 ? Need.SOMETIMES : Need.OFTEN;
      if (table.loadedOrNull() == null
          && loads < MAX_LOADS
          && table.load(reader, memory, filterNeed)) {
        loads++;
      }
      Table.Loaded loaded = table.loadedOrNull();
      if (loaded == null) {
        continue; // most keys are in an older table, and one with only range deletes has none
      }
      reader.select(table);
      KeyFilter filter = loaded.filter();
      Answer answer = filter == null ? Answer.MAYBE_PRESENT : filter.ask(key, hash, reader, waits);
      if (answer == Answer.ABSENT) {
        continue;
      }
      Extent block = loaded.index().blockOrNull(key, reader, waits);
      if (block == null || answer == Answer.NOT_READ_YET) {
        return false;
      }
      found.add(new Block(table, block));
      break;
    }
    return true;
  }
}
