package io.cairn.replication.core.feed;

import io.cairn.replication.core.log.EpochHistory;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.log.ReplicaLog.EpochStart;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.FeedPosition;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.OperationCursor;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A replica with a log and a store in memory. A test decides when each of them advances. */
final class MemoryReplica implements FeedSource {

  /** All records ever appended, including trimmed ones. */
  final List<LogRecord> records = new ArrayList<>();

  /**
   * The cached results of {@link #stateAt}, by offset. They stay valid, because records are only
   * appended.
   */
  private final Map<Long, NavigableMap<Key, Long>> states = new HashMap<>();

  boolean isDamaged;
  private int committed;
  private int applied;
  private int trimmed;
  final NavigableMap<Key, Long> store = new TreeMap<>();

  void append(long epoch, List<byte[]> operations) {
    records.add(LogRecord.of(LogRecord.Type.DATA, epoch, endOffset(), lastCrc(), 5, operations));
  }

  /** Appends a record after which the shard has only these keys. */
  void divide(long epoch, KeySelection.Range kept) {
    records.add(
        LogRecord.of(
            LogRecord.Type.EPOCH_START,
            epoch,
            endOffset(),
            lastCrc(),
            5,
            List.of(Operation.epochStart(0), Operation.keepRange(kept.start(), kept.end()))));
  }

  private int lastCrc() {
    return records.isEmpty() ? 0 : records.getLast().crc();
  }

  /** Returns the place of all keys at the high watermark. */
  FeedPosition now(@Nullable Key copyFrom) {
    long epoch = EpochHistory.epochBefore(epochHistory(), highWatermark());
    Bound bound = new Bound(0, epoch, highWatermark());
    return new FeedPosition(KeySelection.ALL.ranges().get(0), bound, 0, copyFrom, false);
  }

  long endOffset() {
    return endOffset(records.size());
  }

  private long endOffset(int count) {
    return count == 0 ? 0 : records.get(count - 1).endOffset();
  }

  void maybeCommit() {
    committed = Math.min(committed + 1, records.size());
  }

  void maybeApply() {
    if (applied < committed) {
      apply(store, records.get(applied++), Long.MAX_VALUE);
    }
  }

  /** Deletes the first record if the store has it. */
  void maybeTrim() {
    trimmed = Math.min(trimmed + 1, applied);
  }

  @Override
  public long startOffset() {
    return endOffset(trimmed);
  }

  /** Applies the operations below an offset. {@code entries} maps each key to its version. */
  static void apply(NavigableMap<Key, Long> entries, LogRecord record, long endOffset) {
    OperationCursor operation = new OperationCursor().wrap(record);
    while (operation.next() && operation.offset() < endOffset) {
      apply(entries, operation);
    }
  }

  static void apply(NavigableMap<Key, Long> entries, OperationCursor operation) {
    Key key = operation.key();
    Key end = operation.value();
    switch (operation.kind()) {
      case PUT -> entries.put(key, operation.offset());
      case DELETE -> entries.remove(key);
      case DELETE_RANGE -> {
        NavigableMap<Key, Long> rest = entries.tailMap(key, true);
        (end.length() == 0 ? rest : rest.headMap(end, false)).clear();
      }
      case KEEP_RANGE ->
          entries.keySet().removeIf(each -> each.compareTo(key) < 0 || isBehind(each, end));
      case NO_OP, CLOCK, SYSTEM_PUT, SYSTEM_DELETE, IMPORT -> {}
    }
  }

  private static boolean isBehind(Key key, Key end) {
    return end.length() > 0 && key.compareTo(end) >= 0;
  }

  /** Returns the entries after all operations below an offset. */
  NavigableMap<Key, Long> stateAt(long offset) {
    return new TreeMap<>(states.computeIfAbsent(Math.min(offset, endOffset()), this::replay));
  }

  private NavigableMap<Key, Long> replay(long offset) {
    NavigableMap<Key, Long> state = new TreeMap<>();
    records.forEach(record -> apply(state, record, offset));
    return state;
  }

  @Override
  public long highWatermark() {
    return endOffset(committed);
  }

  @Override
  public List<EpochStart> epochHistory() {
    List<EpochStart> starts = new ArrayList<>();
    if (trimmed > 0) {
      starts.add(new EpochStart(records.get(trimmed - 1).epoch(), startOffset()));
    }
    EpochHistory history = new EpochHistory(starts);
    for (LogRecord record : records.subList(trimmed, records.size())) {
      history.append(record.epoch(), record.baseOffset());
    }
    return history.entries();
  }

  @Override
  public ReplicaLog.Reader read(long fromOffset) {
    if (isDamaged) {
      throw new ReplicaLog.LogFailedException("damaged");
    }
    if (fromOffset < startOffset()) {
      throw new ReplicaLog.OffsetOutOfRangeException("trimmed");
    }
    return new ReplicaLog.Reader() {
      private long next = fromOffset;

      @Override
      public @Nullable LogRecord nextOrNull() {
        if (next < startOffset()) {
          throw new ReplicaLog.OffsetOutOfRangeException("trimmed");
        }
        for (LogRecord record : records) {
          if (record.endOffset() > next) {
            next = record.endOffset();
            return record;
          }
        }
        return null;
      }

      @Override
      public void close() {}
    };
  }

  @Override
  public Copy copy(KeySelection.Range range) {
    NavigableMap<Key, Long> rest = new TreeMap<>(store).tailMap(range.start(), true);
    Iterator<Map.Entry<Key, Long>> entries =
        (range.end().length() == 0 ? rest : rest.headMap(range.end(), false)).entrySet().iterator();
    long appliedOffset = endOffset(applied);
    return new Entries(entries, appliedOffset);
  }

  /** A snapshot whose current entry a test can read. */
  static final class Entries implements Copy {
    private final Iterator<Map.Entry<Key, Long>> entries;
    private final long appliedOffset;
    private Map.@Nullable Entry<Key, Long> current;

    Entries(Iterator<Map.Entry<Key, Long>> entries, long appliedOffset) {
      this.entries = entries;
      this.appliedOffset = appliedOffset;
    }

    @Override
    public long appliedOffset() {
      return appliedOffset;
    }

    @Override
    public boolean next() {
      current = entries.hasNext() ? entries.next() : null;
      return current != null;
    }

    private Map.Entry<Key, Long> current() {
      if (current == null) {
        throw new IllegalStateException("on no entry");
      }
      return current;
    }

    @Override
    public byte[] key() {
      return current().getKey().toByteArray();
    }

    long version() {
      return current().getValue();
    }

    @Override
    public void close() {}
  }
}
