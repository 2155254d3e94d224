package io.cairn.backup.files;

import io.cairn.backup.files.StoredChange.Kind;
import io.cairn.replication.core.record.Key;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.PriorityQueue;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Reduces any number of a backup's changes to the last put of each surviving key, in key order, so
 * that a restore writes each key once. It is an external merge sort. Only one thread may use it.
 *
 * <p>The changes lie in layers: the newest in memory, and each older one in a {@link ScratchFile}.
 * A layer is sorted, and has the last put or delete of each of its keys. Its range deletes apply
 * only to older layers.
 */
public final class SortedChanges implements AutoCloseable {

  /** Reads one layer. A value is read only when needed, so a merge holds one at a time. */
  interface Cursor {
    /** Moves to the next change, and returns its key; null at the end. */
    byte @Nullable [] nextKeyOrNull() throws IOException;

    /** Must be called once after each key. */
    StoredChange change() throws IOException;
  }

  /**
   * A layer in a file.
   *
   * @param merges its size class: 0 if it was written from memory alone, 1 if it was merged from
   *     files of class 0, and so on
   */
  private record Layer(ScratchFile file, int merges) {}

  private static final long MEMORY_BYTES = 16 << 20;

  /** The fan-in: the number of files of one size that are merged into a larger one. */
  private static final int MERGED_FILES = 80;

  /** The approximate memory of a change besides its key and value. */
  private static final long CHANGE_BYTES = 150;

  private final Path scratch;
  private final long memoryBytes;
  private final int mergedFiles;

  /** The oldest first. */
  private final List<Layer> layers = new ArrayList<>();

  private final NavigableMap<Key, StoredChange> newest = new TreeMap<>();
  private final List<StoredChange> rangeDeletes = new ArrayList<>();

  /** The approximate memory of the newest layer: {@link #newest} and {@link #rangeDeletes}. */
  private long bytes;

  /**
   * @param scratch a directory, which is used only if the changes exceed the memory
   * @param sorts the number of sorts that share 16 MiB of memory
   */
  SortedChanges(Path scratch, int sorts) {
    this(scratch, MEMORY_BYTES / sorts, MERGED_FILES);
  }

  SortedChanges(Path scratch, long memoryBytes, int mergedFiles) {
    this.scratch = scratch;
    this.memoryBytes = memoryBytes;
    this.mergedFiles = mergedFiles;
  }

  /** Adds a change that is later than all before it. A range must not be empty. */
  public void add(StoredChange change) throws IOException, InterruptedException {
    Key key = Key.of(change.key());
    bytes += bytesOf(change);
    if (change.kind() == Kind.RANGE_DELETE) {
      bytes -= deleteRange(newest, change);
      rangeDeletes.add(change);
    } else {
      bytes -= bytesOf(newest.put(key, change));
    }
    if (bytes >= memoryBytes) {
      spill();
    }
  }

  /** Applies a range delete to changes in memory, and returns the memory that it has freed. */
  static long deleteRange(NavigableMap<Key, StoredChange> changes, StoredChange delete) {
    Key start = Key.of(delete.key());
    byte[] end = delete.value();
    var deleted = end.length == 0 ? changes.tailMap(start) : changes.subMap(start, Key.of(end));
    long freed = deleted.values().stream().mapToLong(SortedChanges::bytesOf).sum();
    deleted.clear();
    return freed;
  }

  static long bytesOf(@Nullable StoredChange change) {
    return change == null ? 0 : CHANGE_BYTES + change.bytes();
  }

  /**
   * Moves the newest layer from memory to a file. If the last {@link #mergedFiles} files all have
   * size class 0, they are merged into the new file too, which then has class 1. The same then
   * applies to the files of class 1 before them, and so on, like the carry of a counter. That
   * bounds the number of files.
   */
  private void spill() throws IOException, InterruptedException {
    int first = layers.size();
    int merges = 0;
    while (first >= mergedFiles && layers.get(first - mergedFiles).merges == merges) {
      first -= mergedFiles;
      merges++;
    }
    ScratchFile file = new ScratchFile(scratch);
    layers.add(new Layer(file, merges));
    List<Layer> merged = layers.subList(first, layers.size() - 1);
    file.fill(sink -> merge(merged, null, sink));
    drop(merged);
  }

  /**
   * Passes on the last put of each key that is left, in key order. May be called again.
   *
   * @param oldest a further layer, which is older than all changes that were added
   */
  void read(@Nullable Cursor oldest, RunReader.Sink sink) throws IOException, InterruptedException {
    merge(
        layers,
        oldest,
        change -> {
          if (change.kind() == Kind.PUT) {
            sink.accept(change);
          }
        });
  }

  /**
   * A layer during a merge, with the key of its next change. Heads sort by that key, and among
   * equal keys the newest layer comes first.
   */
  private static final class Head implements Comparable<Head> {
    final Cursor cursor;

    /** 0 for the newest layer. */
    final int age;

    byte[] key = {};

    Head(Cursor cursor, int age) {
      this.cursor = cursor;
      this.age = age;
    }

    void advanceIn(PriorityQueue<Head> heads) throws IOException {
      byte[] next = cursor.nextKeyOrNull();
      if (next != null) {
        key = next;
        heads.add(this);
      }
    }

    @Override
    public int compareTo(Head other) {
      int order = Arrays.compareUnsigned(key, other.key);
      return order != 0 ? order : Integer.compare(age, other.age);
    }
  }

  /**
   * Merges the layer in memory, these files and {@code oldest} into one layer, and passes it to the
   * sink. Of the puts and deletes of a key, only the newest is passed on, and not even that if a
   * range delete of a newer layer covers the key. Range deletes are always passed on, because they
   * still apply to any older layers outside this merge.
   */
  private void merge(List<Layer> older, @Nullable Cursor oldest, RunReader.Sink sink)
      throws IOException, InterruptedException {
    PriorityQueue<Head> heads = new PriorityQueue<>();
    new Head(newestCursor(), 0).advanceIn(heads);
    for (int age = 1; age <= older.size(); age++) {
      new Head(older.get(older.size() - age).file.cursor(), age).advanceIn(heads);
    }
    if (oldest != null) {
      new Head(oldest, older.size() + 1).advanceIn(heads);
    }
    // For each layer, by its age: how far the range deletes reach that the merge has met in it so
    // far. An empty end means no upper bound.
    NavigableMap<Integer, byte[]> ends = new TreeMap<>();
    byte[] lastKey = null;
    for (Head head = heads.poll(); head != null; head = heads.poll()) {
      StoredChange change = head.cursor.change();
      if (change.kind() == Kind.RANGE_DELETE) {
        ends.merge(head.age, change.value(), (a, b) -> a.length > 0 && isBelow(a, b) ? b : a);
        sink.accept(change);
      } else if (!Arrays.equals(change.key(), lastKey)) {
        lastKey = change.key();
        // Find the newest layer with a range delete that still covers this key. It hides the change
        // only if it is newer (has a lower age) than the change's own layer.
        while (!ends.isEmpty() && !isBelow(lastKey, ends.firstEntry().getValue())) {
          ends.pollFirstEntry();
        }
        if (ends.isEmpty() || ends.firstKey() >= head.age) {
          sink.accept(change);
        }
      }
      head.advanceIn(heads);
    }
  }

  private static boolean isBelow(byte[] key, byte[] end) {
    return end.length == 0 || Arrays.compareUnsigned(key, end) < 0;
  }

  private Cursor newestCursor() {
    List<StoredChange> sorted = new ArrayList<>(newest.values());
    sorted.addAll(rangeDeletes);
    sorted.sort(Comparator.comparing(StoredChange::key, Arrays::compareUnsigned));
    return new Cursor() {
      private int next;

      @Override
      public byte @Nullable [] nextKeyOrNull() {
        return next < sorted.size() ? sorted.get(next).key() : null;
      }

      @Override
      public StoredChange change() {
        return sorted.get(next++);
      }
    };
  }

  /** Forgets these layers and the newest. */
  private void drop(List<Layer> older) {
    older.forEach(layer -> layer.file.close());
    older.clear();
    newest.clear();
    rangeDeletes.clear();
    bytes = 0;
  }

  @Override
  public void close() {
    drop(layers);
  }
}
