package io.cairn.replication.journal;

import io.cairn.replication.core.record.LogRecord;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * The newest records, for readers near the log's end. The log thread adds records, any thread may
 * search. The search checks what it finds, because a slot may have been reused meanwhile.
 */
final class RecentRecords {
  private static final int SLOTS = 1 << 14;

  private final AtomicReferenceArray<@Nullable LogRecord> slots = new AtomicReferenceArray<>(SLOTS);
  private final long limitBytes;
  private long bytes;
  private final AtomicLong first = new AtomicLong();
  private final AtomicLong end = new AtomicLong();

  RecentRecords(long limitBytes) {
    this.limitBytes = limitBytes;
  }

  private static int slot(long number) {
    return (int) (number & (SLOTS - 1));
  }

  void add(LogRecord record) {
    bytes += record.lengthBytes();
    while (end.get() > first.get() && (bytes > limitBytes || end.get() - first.get() == SLOTS)) {
      dropFirst();
    }
    if (bytes > limitBytes) {
      bytes = 0;
      return;
    }
    long number = end.get();
    slots.setRelease(slot(number), record);
    end.setRelease(number + 1);
  }

  private void dropFirst() {
    long number = first.get();
    LogRecord record = slots.getPlain(slot(number));
    first.setRelease(number + 1);
    slots.setRelease(slot(number), null);
    bytes -= record == null ? 0 : record.lengthBytes();
  }

  void clear() {
    while (end.get() > first.get()) {
      dropFirst();
    }
  }

  /** Returns the record that contains the offset; null if it is not in memory. */
  @Nullable LogRecord findOrNull(long offset) {
    long low = first.get();
    long high = end.get();
    while (low < high) {
      long middle = (low + high) >>> 1;
      LogRecord record = slots.getAcquire(slot(middle));
      if (record == null) {
        return null;
      }
      if (offset < record.baseOffset()) {
        high = middle;
      } else if (offset >= record.endOffset()) {
        low = middle + 1;
      } else {
        return record;
      }
    }
    return null;
  }
}
