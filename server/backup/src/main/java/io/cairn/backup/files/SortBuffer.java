package io.cairn.backup.files;

import io.cairn.backup.files.StoredChange.Kind;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Buffers changes, and writes them sorted by key. The changes of a shard are therefore adjacent,
 * wherever the shard's boundaries are at the time of a restore point. The changes of one key keep
 * their order, and so do all changes within a deleted range. Not thread-safe.
 */
final class SortBuffer {
  /** A little less than 4 MiB, so that the buffer rarely grows beyond that. */
  private static final int FULL_BYTES = 15 << 18;

  /** Limits the memory of the sort. */
  private static final int FULL_CHANGES = 50_000;

  private record Entry(Key order, int position, int length) {}

  private final List<Range> deleted = new ArrayList<>();
  private ByteBuffer bytes = ByteBuffer.allocate(64 << 10);
  private int changes;

  /** The last key while the changes need no sort, as in the full copy of one shard; else null. */
  private byte @Nullable [] lastKeyInOrder = {};

  void add(StoredChange change) {
    int needed = bytes.position() + change.encodedBytes();
    if (needed > bytes.capacity()) {
      int capacity = needed <= FULL_BYTES ? 2 * Integer.highestOneBit(needed) : needed + needed / 8;
      bytes = ByteBuffer.allocate(capacity).put(bytes.flip());
    }
    change.write(bytes);
    changes++;
    boolean isInOrder =
        lastKeyInOrder != null
            && change.kind() != Kind.RANGE_DELETE
            && Arrays.compareUnsigned(lastKeyInOrder, change.key()) <= 0;
    lastKeyInOrder = isInOrder ? change.key() : null;
    if (change.kind() == Kind.RANGE_DELETE) {
      deleted.add(new Range(Key.of(change.key()), Key.of(change.value())));
    }
  }

  boolean isFull() {
    return bytes.position() >= FULL_BYTES || changes >= FULL_CHANGES;
  }

  /** Appends the changes to a frame, and forgets them. */
  void drainTo(BlockOutput frame) {
    if (lastKeyInOrder != null) {
      frame.write(bytes.array(), 0, bytes.position());
    } else {
      for (Entry entry : sorted()) {
        frame.write(bytes.array(), entry.position, entry.length);
      }
    }
    lastKeyInOrder = new byte[0];
    bytes.clear();
    deleted.clear();
    changes = 0;
  }

  /** The sort is stable, and all keys of a deleted range count as its first key. */
  private List<Entry> sorted() {
    NavigableMap<Key, Range> ranges = new TreeMap<>();
    KeySelection.of(deleted).ranges().forEach(range -> ranges.put(range.start(), range));
    List<Entry> entries = new ArrayList<>(changes);
    ByteBuffer unread = bytes.duplicate().flip();
    while (unread.hasRemaining()) {
      int position = unread.position();
      Key key = StoredChange.skip(unread);
      Map.Entry<Key, Range> range = ranges.floorEntry(key);
      Key order = range != null && range.getValue().contains(key) ? range.getKey() : key;
      entries.add(new Entry(order, position, unread.position() - position));
    }
    entries.sort(Comparator.comparing(Entry::order));
    return entries;
  }
}
