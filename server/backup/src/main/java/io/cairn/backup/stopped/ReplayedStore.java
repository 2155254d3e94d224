package io.cairn.backup.stopped;

import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.core.transaction.OpenTransactions;
import io.cairn.storage.ClockMark;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.ScanRange;
import io.cairn.storage.StoreBatch;
import io.cairn.storage.StoreCursor;
import io.cairn.storage.StoredRecord;
import io.cairn.storage.engine.SalvageReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A view of a possibly damaged store with the shard's log replayed on top of it, from which a
 * salvage reads the keys. A damaged store takes no writes, so the log's changes go into a scratch
 * store, and scans merge the two.
 */
final class ReplayedStore {
  /**
   * The version that marks a tombstone in {@link #changes}. A key that the log deletes is stored
   * there with this version, so that it hides the key in {@link #base}.
   */
  private static final long DELETED = -1;

  private static final long BATCH_BYTES = 4 << 20;

  /** The possibly damaged store; null if there is only the log. */
  private final @Nullable SalvageReader base;

  /** The scratch store, which has the last put or delete of each key in the replayed log. */
  private final KeyValueStore changes;

  /** The ranges that the log deletes. They hide the keys of {@link #base}. */
  private final List<Range> cleared = new ArrayList<>();

  /** The store's system entries after the replay, which include the open transactions. */
  private final Map<Key, Key> system = new TreeMap<>();

  /**
   * The latest known reading of the shard's own clock, by which its keys expire, with the
   * wall-clock time of that moment.
   */
  private @Nullable ClockMark clock;

  /**
   * Replays the log.
   *
   * @param base null to begin with no keys
   * @param history the shard's log, pieced together from its replicas
   * @param changes an empty store
   */
  ReplayedStore(@Nullable SalvageReader base, ShardHistory history, KeyValueStore changes)
      throws IOException {
    this.base = base;
    this.changes = changes;
    long from = 0;
    if (base != null) {
      clock = base.clockMarkOrNull();
      base.systemEntries().forEach(entry -> system.put(Key.of(entry.key()), Key.of(entry.value())));
      // A damaged store may have lost applied operations, so replay those too. That is safe only
      // from an offset after which the log has no gap up to the store's applied offset.
      long applied = base.appliedOffset();
      from = base.isIntact() ? applied : history.unbrokenStartOffset(applied);
    }
    try (StoreBatch batch = changes.newBatch()) {
      history.read(from, record -> add(record, batch));
      StoreBatches.apply(batch, changes, 0);
    }
  }

  private void add(LogRecord record, StoreBatch batch) {
    OperationCursor at = new OperationCursor().wrap(record);
    while (at.next()) {
      Key key = at.key();
      Key value = at.value();
      switch (at.kind()) {
        case PUT -> put(at, at.offset(), batch);
        case IMPORT -> put(at, at.importedVersion(), batch);
        case DELETE -> batch.put(at.array(), key.position(), key.length(), 0, 0, DELETED, 0, 0);
        case DELETE_RANGE -> clear(at.array(), key, value, batch);
        // Sets the shard's range to [key, value), and deletes all keys outside it.
        case KEEP_RANGE -> {
          if (key.length() > 0) {
            clear(at.array(), Key.EMPTY, key, batch);
          }
          if (value.length() > 0) {
            clear(at.array(), value, Key.EMPTY, batch);
          }
        }
        case SYSTEM_PUT -> system.put(copy(key), copy(value));
        case SYSTEM_DELETE -> system.remove(key);
        case NO_OP, CLOCK -> {}
      }
      if (at.hasClock()) {
        clock = new ClockMark(at.expiryMillis(), record.timestampMillis());
      }
    }
    if (batch.sizeBytes() >= BATCH_BYTES) {
      StoreBatches.apply(batch, changes, 0);
    }
  }

  private static void put(OperationCursor at, long version, StoreBatch batch) {
    batch.put(
        at.array(),
        at.keyPosition(),
        at.keyLength(),
        at.valuePosition(),
        at.valueLength(),
        version,
        0,
        at.expiryMillis());
  }

  private void clear(byte[] array, Key start, Key end, StoreBatch batch) {
    batch.deleteRange(array, start.position(), start.length(), end.position(), end.length());
    cleared.add(new Range(copy(start), copy(end)));
  }

  /** A slice would keep its whole record in memory. */
  private static Key copy(Key slice) {
    return Key.of(slice.toByteArray());
  }

  OpenTransactions transactions() {
    OpenTransactions open = new OpenTransactions();
    open.load(
        system.entrySet().stream()
            .map(entry -> new OpenTransactions.Entry(entry.getKey(), entry.getValue()))
            .toList());
    return open;
  }

  /** Converts an expiry on the shard's clock to milliseconds since 1970. */
  LongUnaryOperator wallMillis() {
    long behindMillis = clock == null ? 0 : clock.wallMillis() - clock.millis();
    return expiry -> expiry == 0 ? 0 : expiry + behindMillis;
  }

  long estimateKeys() {
    return changes.estimateKeys() + (base == null ? 0 : base.estimateKeys());
  }

  /** Visits the records in order. Returns the keys for which the store has lost writes. */
  KeySelection scan(KeySelection keys, SalvageReader.Visitor visitor) throws IOException {
    KeySelection gone = KeySelection.of(cleared);
    List<ScanRange> lost = new ArrayList<>();
    for (Range range : keys.ranges()) {
      byte[] start = range.start().toByteArray();
      byte[] end = range.end().toByteArray();
      try (StoreCursor newer = changes.scanUncached(new ScanRange(start, end, false, false))) {
        Merge merge = new Merge(newer, gone, visitor);
        if (base != null) {
          lost.addAll(base.scan(start, end, merge));
        }
        while (merge.hasChange) {
          merge.takeChange();
        }
      }
    }
    return selection(lost);
  }

  static KeySelection selection(List<ScanRange> ranges) {
    return KeySelection.of(
        ranges.stream().map(keys -> new Range(Key.of(keys.start()), Key.of(keys.end()))).toList());
  }

  /**
   * Merges the log's changes into a scan of the base store. A change overrides the stored record.
   */
  private static final class Merge implements SalvageReader.Visitor {
    private final StoreCursor newer;
    private final KeySelection gone;
    private final SalvageReader.Visitor visitor;
    private boolean hasChange;

    Merge(StoreCursor newer, KeySelection gone, SalvageReader.Visitor visitor) {
      this.newer = newer;
      this.gone = gone;
      this.visitor = visitor;
      hasChange = newer.next();
    }

    @Override
    public void onRecord(byte[] key, StoredRecord record) throws IOException {
      while (hasChange && Arrays.compareUnsigned(newer.key(), key) < 0) {
        takeChange();
      }
      if (!(hasChange && Arrays.equals(newer.key(), key)) && !gone.contains(Key.of(key))) {
        visitor.onRecord(key, record);
      }
    }

    void takeChange() throws IOException {
      if (newer.record().version() != DELETED) {
        visitor.onRecord(newer.key(), newer.record());
      }
      hasChange = newer.next();
    }
  }
}
