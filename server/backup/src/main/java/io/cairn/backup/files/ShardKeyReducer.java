package io.cairn.backup.files;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * Reduces the changes of one shard at a time to the keys that are left. The run's copy of all keys
 * is in order already, so only the other changes are sorted, and then merged with it. Thread-safe.
 *
 * @param threads the number of shards that are read at once, which share the memory
 * @param onNoScratch is told why a shard is read in {@link MultiPassSorter} instead
 */
public record ShardKeyReducer(
    RunIndex index, Path scratch, int threads, Consumer<IOException> onNoScratch) {

  /**
   * Passes on the last put of each key that is left, in key order. Frees its scratch files before
   * it returns.
   *
   * @param view is applied to each change before the sort, and may replace the value of a put
   */
  public void read(int shard, UnaryOperator<StoredChange> view, RunReader.Sink sink)
      throws IOException, InterruptedException {
    List<Extent> extents = index.extents(shard);
    List<Extent> ordered = extents.stream().filter(Extent::isOrdered).toList();
    List<Extent> others = extents.stream().filter(extent -> !extent.isOrdered()).toList();
    try (SortedChanges sorted = new SortedChanges(scratch, threads)) {
      if (sort(index.cursor(shard, others, view), sorted)) {
        sorted.read(index.cursor(shard, ordered, view), sink);
        return;
      }
    }
    MultiPassSorter.Parts parts =
        (number, changes) -> {
          SortedChanges.Cursor cursor = index.cursor(shard, List.of(extents.get(number - 1)), view);
          while (cursor.nextKeyOrNull() != null) {
            changes.accept(cursor.change());
          }
        };
    MultiPassSorter passes =
        new MultiPassSorter(parts, Runtime.getRuntime().maxMemory() / 8 / threads);
    for (int number = 1; number <= extents.size(); number++) {
      parts.read(number, passes::note);
      passes.endPart();
    }
    passes.read(sink);
  }

  /** Returns false if the scratch directory cannot take the changes. */
  private boolean sort(SortedChanges.Cursor changes, SortedChanges sorted)
      throws IOException, InterruptedException {
    while (changes.nextKeyOrNull() != null) {
      StoredChange change = changes.change();
      try {
        sorted.add(change);
      } catch (IOException failed) {
        if (Thread.interrupted()) {
          throw new InterruptedException();
        }
        onNoScratch.accept(failed);
        return false;
      }
    }
    return true;
  }
}
