package io.cairn.replication.core.replica;

import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.OperationCursor;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The newest operation on each key among the records that are in the log but not yet in the store.
 *
 * <p>Only the thread that calls {@link Replica#step} adds and removes. Any thread may read: first
 * here, then in the store. A record is applied before it is removed here, so a reader misses
 * nothing.
 *
 * <p>Entries and deleted ranges are two structures, and a reader may see one of them before a
 * removal and the other after it. So a removal first raises {@link #storedEndOffset}. A reader
 * checks that last, and ignores what is below it: the store has that.
 */
public final class PendingTail {

  /**
   * The newest pending operation on a key.
   *
   * @param offset its offset, which becomes the key's version
   * @param deleted true if it deleted the key
   * @param modifiedMillis milliseconds since 1970 on the leader's clock
   * @param expiryMillis when it expires, in milliseconds on the {@link ShardClock}; 0 for never
   * @param value a slice of the record's bytes; empty if deleted
   */
  public record Entry(
      long offset, boolean deleted, long modifiedMillis, long expiryMillis, Key value) {

    /** True if the key has a value that expires at this time or earlier. */
    public boolean isDue(long millis) {
      return !deleted && expiryMillis != 0 && expiryMillis <= millis;
    }
  }

  /** A range delete. If its end is empty, it has no upper bound. */
  public record DeletedRange(long offset, long modifiedMillis, Key start, Key end) {
    public boolean covers(Key key) {
      return start.compareTo(key) <= 0 && (end.length() == 0 || key.compareTo(end) < 0);
    }

    boolean covers(DeletedRange other) {
      return start.compareTo(other.start) <= 0
          && (end.length() == 0 || (other.end.length() > 0 && other.end.compareTo(end) <= 0));
    }
  }

  /** The heap of a record's objects, and of its places in the replica's queues. */
  private static final int RECORD_BYTES = 128;

  /** The heap of an entry with its map node, two keys and an array, without the key's bytes. */
  private static final int ENTRY_BYTES = 168;

  /** The tables of a tail that never had more than this are not worth shrinking. */
  private static final int SMALL_BYTES = 64 << 10;

  /**
   * The newest entry of each key. Not sorted, because each write is added and removed, and only
   * scans need an order. A cut of the log replaces the map, and so does {@link #shrink}.
   */
  private volatile ConcurrentHashMap<Key, Entry> entries = new ConcurrentHashMap<>();

  /** The pending range deletes, oldest first. The list is immutable, and replaced as a whole. */
  private volatile List<DeletedRange> ranges = List.of();

  /** Everything below is in the store. */
  private volatile long storedEndOffset;

  /** True if a scan has copied the entries; see {@link #takeWasCopied}. */
  private final AtomicBoolean wasCopied = new AtomicBoolean();

  private long heapBytes;
  private long peakBytes;

  /** The records that the entries come from, oldest first. */
  private ArrayDeque<LogRecord> records = new ArrayDeque<>();

  private final OperationCursor cursor = new OperationCursor();

  /**
   * Returns the offset below which all operations are in the store, and no longer count as pending.
   */
  long storedEndOffset() {
    return storedEndOffset;
  }

  /** Returns the heap that the records and their index take. */
  long heapBytes() {
    return heapBytes;
  }

  /** Frees the tables that an earlier burst has left. */
  void shrink() {
    if (peakBytes > SMALL_BYTES && heapBytes < peakBytes / 8) {
      entries = new ConcurrentHashMap<>(entries);
      records = new ArrayDeque<>(records);
      peakBytes = heapBytes;
    }
  }

  /** Makes the operations of the log's next record visible. */
  void add(LogRecord record) {
    records.addLast(record);
    heapBytes += RECORD_BYTES + record.lengthBytes();
    long modifiedMillis = record.timestampMillis();
    cursor.wrap(record);
    while (cursor.next()) {
      heapBytes += ENTRY_BYTES + cursor.keyLength();
      switch (cursor.kind()) {
        case PUT -> entries.put(ownKey(), entry(modifiedMillis, false));
        case DELETE -> entries.put(ownKey(), entry(modifiedMillis, true));
        case DELETE_RANGE -> addRange(modifiedMillis);
        case NO_OP, CLOCK, SYSTEM_PUT, SYSTEM_DELETE, KEEP_RANGE, IMPORT -> {}
      }
    }
  }

  /**
   * Copies the key. The map keeps the first key object while newer writes replace the entry, and a
   * slice would keep the whole first record in memory.
   */
  private Key ownKey() {
    int from = cursor.keyPosition();
    return Key.of(Arrays.copyOfRange(cursor.array(), from, from + cursor.keyLength()));
  }

  private Entry entry(long modifiedMillis, boolean deleted) {
    Key value = deleted ? Key.EMPTY : cursor.value();
    return new Entry(cursor.offset(), deleted, modifiedMillis, cursor.expiryMillis(), value);
  }

  /** Adds a range delete, and drops the older ranges that it covers. */
  private void addRange(long modifiedMillis) {
    DeletedRange added =
        new DeletedRange(cursor.offset(), modifiedMillis, cursor.key(), cursor.value());
    List<DeletedRange> more = new ArrayList<>(ranges);
    more.removeIf(added::covers);
    more.add(added);
    ranges = Collections.unmodifiableList(more);
  }

  /** True if an operation at or after this offset changes one of the keys. */
  boolean hasChanged(KeySelection keys, long fromOffset) {
    Iterator<LogRecord> newestFirst = records.descendingIterator();
    while (newestFirst.hasNext()) {
      LogRecord record = newestFirst.next();
      if (record.endOffset() <= fromOffset) {
        return false;
      }
      cursor.wrap(record);
      while (cursor.next()) {
        if (cursor.offset() >= fromOffset && keys.isChangedBy(cursor)) {
          cursor.release();
          return true;
        }
      }
    }
    return false;
  }

  /** Removes what is in the store now. */
  void removeBelow(long appliedOffset) {
    storedEndOffset = appliedOffset;
    peakBytes = Math.max(peakBytes, heapBytes);
    if (!ranges.isEmpty() && ranges.getFirst().offset() < appliedOffset) {
      List<DeletedRange> fewer = new ArrayList<>(ranges);
      fewer.removeIf(range -> range.offset() < appliedOffset);
      ranges = Collections.unmodifiableList(fewer);
    }
    while (!records.isEmpty() && records.getFirst().endOffset() <= appliedOffset) {
      removeEntries(records.removeFirst());
    }
  }

  private void removeEntries(LogRecord record) {
    heapBytes -= RECORD_BYTES + record.lengthBytes();
    cursor.wrap(record);
    while (cursor.next()) {
      heapBytes -= ENTRY_BYTES + cursor.keyLength();
      if (cursor.kind() == Operation.Kind.PUT || cursor.kind() == Operation.Kind.DELETE) {
        Key key = cursor.key();
        Entry entry = entries.get(key);
        if (entry != null && entry.offset() == cursor.offset()) {
          entries.remove(key);
        }
      }
    }
  }

  /**
   * Removes what is cut off from the log, and so restores older operations on the same keys. During
   * the cut a reader may see entries and ranges that do not fit together. That does no harm: the
   * reader sees an older state of the log, which was never committed.
   */
  void cut(long endOffset) {
    List<LogRecord> kept = new ArrayList<>(records);
    kept.removeIf(record -> record.endOffset() > endOffset);
    if (kept.size() == records.size()) {
      return;
    }
    records.clear();
    PendingTail rest = new PendingTail();
    kept.forEach(rest::add);
    records.addAll(kept);
    List<DeletedRange> restRanges = new ArrayList<>(rest.ranges);
    restRanges.removeIf(range -> range.offset() < storedEndOffset);
    ranges = Collections.unmodifiableList(restRanges);
    entries = rest.entries;
    heapBytes = rest.heapBytes;
  }

  /**
   * Returns the newest pending operation on a key, or null if the store has the key's newest state.
   * Any thread may call it.
   */
  public @Nullable Entry newestOrNull(Key key) {
    Entry entry = entries.get(key);
    List<DeletedRange> current = ranges;
    for (int i = current.size() - 1; i >= 0; i--) {
      DeletedRange range = current.get(i);
      if (entry != null && entry.offset() > range.offset()) {
        break;
      }
      if (range.covers(key)) {
        entry = new Entry(range.offset(), true, range.modifiedMillis(), 0, Key.EMPTY);
        break;
      }
    }
    return entry == null || entry.offset() < storedEndOffset ? null : entry;
  }

  /**
   * Returns a sorted copy of the entries in a range, for a scan. Call {@link #deletedRanges} next,
   * and take the store's snapshot last. Then ignore what is below the snapshot's applied offset.
   * May be called from any thread.
   */
  public NavigableMap<Key, Entry> entries(KeySelection.Range range) {
    wasCopied.set(true);
    NavigableMap<Key, Entry> sorted = new TreeMap<>();
    entries.forEach((key, entry) -> {
      if (range.contains(key)) {
        sorted.put(key, entry);
      }
    });
    return sorted;
  }

  /** True if no operation on a single key is pending. May be called from any thread. */
  public boolean hasNoEntries() {
    return entries.isEmpty();
  }

  /** True if {@link #entries} was called since the last call. A long tail makes that slow. */
  public boolean takeWasCopied() {
    return wasCopied.getAndSet(false);
  }

  /**
   * Returns the pending range deletes, oldest first, in an immutable list. Call it after {@link
   * #entries}. May be called from any thread.
   */
  public List<DeletedRange> deletedRanges() {
    return ranges;
  }
}
