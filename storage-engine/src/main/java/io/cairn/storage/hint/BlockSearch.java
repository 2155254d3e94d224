package io.cairn.storage.hint;

import io.cairn.storage.hint.HintMemory.Need;
import io.cairn.storage.hint.KeyFilter.Answer;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds the data blocks that RocksDB will read for one batch of gets, so that they can be announced
 * to the kernel. As in RocksDB, a key's block is in the newest table file whose key range and Bloom
 * filter admit the key. A wrong or missing result costs only time, because RocksDB still answers
 * each get. Only one thread may use it.
 */
final class BlockSearch {
  /** A data block of a table. */
  record Block(Table table, Extent extent) {}

  /**
   * The most tables that one batch may <i>load</i>, that is, prepare their filter and index for
   * lookups. Loading takes several reads, for which the whole batch waits.
   */
  private static final int MAX_LOADS = 2;

  /**
   * The store's tables, newest first. A <i>run</i> is one file of level 0, or all files of another
   * level, so at most one table of each run can have a key.
   */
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
   * Finds the blocks of keys, which are given as RocksDB stores them. The first pass never waits
   * for a part of a filter or an index, but asks the kernel to read the missing part, and postpones
   * the key. So the disk reads those parts for all keys at once, and the second pass waits for
   * them.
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

  /**
   * Adds the key's block to the result, if one can be found.
   *
   * @param waits true to wait for the disk if a part of a filter or an index is not in memory
   * @return false if such a part was missing, so that the key must be tried again with waiting
   */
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
      // Most gets ask the filters of the newer runs on their way to the oldest one, so those
      // filters have the stronger claim to memory.
      Need filterNeed = i == runs.size() - 1 ? Need.SOMETIMES : Need.OFTEN;
      if (table.loadedOrNull() == null
          && loads < MAX_LOADS
          && table.load(reader, memory, filterNeed)) {
        loads++;
      }
      Table.Loaded loaded = table.loadedOrNull();
      if (loaded == null) {
        // The table is not loaded yet, or cannot be. Guess that it lacks the key: most keys are in
        // an older table, and a table with only range deletes has no keys at all.
        continue;
      }
      reader.select(table);
      KeyFilter filter = loaded.filter();
      Answer answer = filter == null ? Answer.MAYBE_PRESENT : filter.ask(key, hash, reader, waits);
      if (answer == Answer.ABSENT) {
        continue;
      }
      // The index is asked even if the filter has not answered yet, so that both reads begin now.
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
