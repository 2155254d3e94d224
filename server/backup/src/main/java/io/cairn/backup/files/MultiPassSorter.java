package io.cairn.backup.files;

import io.cairn.backup.files.StoredChange.Kind;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection.Range;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Reduces a backup's changes to the last put of each surviving key, in key order. It is the
 * fallback for {@link SortedChanges} when no scratch files can be written. Each pass reads the
 * run's parts again, and keeps as many of the next keys as fit into memory. Only one thread may use
 * it.
 *
 * <p>The caller first reads all parts once, calling {@link #note} for each change and {@link
 * #endPart} after each part. That records each part's key range, so a pass can skip the parts that
 * have none of its keys. The full copy at the start of a run is in key order, so only the changes
 * after it are read many times.
 */
public final class MultiPassSorter {

  /** Reads the changes of one part again. The first part has the number 1. */
  public interface Parts {
    void read(int number, RunReader.Sink sink) throws IOException, InterruptedException;
  }

  /** A part, and a range that includes all keys that it changes. */
  private record Extent(int part, Range keys) {}

  private final Parts parts;
  private final long memoryBytes;
  private final List<Extent> extents = new ArrayList<>();
  // The part that is being noted, and the range of the keys that it has changed so far.
  private int part = 1;
  private boolean partHasChanges;
  private byte[] lowest = {};
  private byte[] highest = {};
  private boolean isUnbounded;

  public MultiPassSorter(Parts parts, long memoryBytes) {
    this.parts = parts;
    this.memoryBytes = memoryBytes;
  }

  /** Notes a change of the current part, while all parts are read for the first time. */
  public void note(StoredChange change) {
    byte[] last = change.kind() == Kind.RANGE_DELETE ? change.value() : change.key();
    isUnbounded |= change.kind() == Kind.RANGE_DELETE && last.length == 0;
    if (!partHasChanges || Arrays.compareUnsigned(change.key(), lowest) < 0) {
      lowest = change.key();
    }
    if (!partHasChanges || Arrays.compareUnsigned(last, highest) > 0) {
      highest = last;
    }
    partHasChanges = true;
  }

  /** Ends the current part. */
  public void endPart() {
    if (partHasChanges) {
      Key end = isUnbounded ? Key.EMPTY : Key.of(Arrays.copyOf(highest, highest.length + 1));
      extents.add(new Extent(part, new Range(Key.of(lowest), end)));
    }
    part++;
    partHasChanges = false;
    isUnbounded = false;
  }

  /** Passes on the last put of each key that is left, in key order. May be called again. */
  public void read(RunReader.Sink sink) throws IOException, InterruptedException {
    Key start = Key.EMPTY;
    do {
      Pass pass = new Pass(start);
      for (Extent extent : extents) {
        if (extent.keys.overlaps(pass.keys)) {
          parts.read(extent.part, pass::apply);
        }
      }
      for (StoredChange put : pass.puts.values()) {
        sink.accept(put);
      }
      start = pass.keys.end();
    } while (start.length() > 0);
  }

  /** The puts in a range of keys. The range ends earlier whenever the memory is full. */
  private final class Pass {
    final NavigableMap<Key, StoredChange> puts = new TreeMap<>();
    Range keys;
    long bytes;

    Pass(Key start) {
      keys = new Range(start, Key.EMPTY);
    }

    void apply(StoredChange change) {
      Key key = Key.of(change.key());
      if (change.kind() == Kind.RANGE_DELETE) {
        bytes -= SortedChanges.deleteRange(puts, change);
      } else if (change.kind() != Kind.PUT) {
        bytes -= SortedChanges.bytesOf(puts.remove(key));
      } else if (keys.contains(key)) {
        bytes += SortedChanges.bytesOf(change) - SortedChanges.bytesOf(puts.put(key, change));
        while (bytes > memoryBytes && puts.size() > 1) {
          Map.Entry<Key, StoredChange> last = puts.pollLastEntry();
          bytes -= SortedChanges.bytesOf(last.getValue());
          keys = new Range(keys.start(), last.getKey());
        }
      }
    }
  }
}
