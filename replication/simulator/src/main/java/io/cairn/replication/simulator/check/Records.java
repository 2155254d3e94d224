package io.cairn.replication.simulator.check;

import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.simulator.world.Failure;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Consecutive records from some offset on. */
public final class Records {
  private final List<LogRecord> records = new ArrayList<>();
  private long startOffset;
  private int crcBeforeStart;

  long startOffset() {
    return startOffset;
  }

  public long endOffset() {
    return records.isEmpty() ? startOffset : records.getLast().endOffset();
  }

  int size() {
    return records.size();
  }

  LogRecord get(int index) {
    return records.get(index);
  }

  public List<LogRecord> all() {
    return records;
  }

  void add(LogRecord record) {
    Failure.require(
        record.baseOffset() == endOffset(),
        "a record was appended at offset {}, but the log ends at {}",
        record.baseOffset(),
        endOffset());
    records.add(record);
  }

  void removeLast() {
    records.remove(records.size() - 1);
  }

  /** Removes the records from this offset on. It must be the end of a record. */
  void cut(long newEndOffset) {
    while (endOffset() > newEndOffset && !records.isEmpty()) {
      removeLast();
    }
    Failure.require(
        endOffset() == newEndOffset,
        "the log was cut at offset {}, but no record ends there: the last one before it ends at {}",
        newEndOffset,
        endOffset());
  }

  /** Removes all records. The next one will begin at this offset. */
  void reset(long offset, int previousCrc) {
    records.clear();
    startOffset = offset;
    crcBeforeStart = previousCrc;
  }

  void setTo(Records other) {
    reset(other.startOffset, other.crcBeforeStart);
    records.addAll(other.records);
  }

  /** Returns the index of the record that has this offset. */
  int indexOf(long offset) {
    Failure.require(
        startOffset <= offset && offset < endOffset(),
        "offset {} is not in the log, which begins at {} and ends at {}",
        offset,
        startOffset,
        endOffset());
    int low = 0;
    int high = records.size() - 1;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (records.get(middle).endOffset() <= offset) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  LogRecord at(long offset) {
    return records.get(indexOf(offset));
  }

  /** Returns the CRC of the record that ends at this offset, or null if none is known. */
  @Nullable Integer crcBeforeOrNull(long offset) {
    if (offset == startOffset) {
      return crcBeforeStart;
    }
    if (offset < startOffset || offset > endOffset()) {
      return null;
    }
    LogRecord record = at(offset - 1);
    return record.endOffset() == offset ? record.crc() : null;
  }
}
