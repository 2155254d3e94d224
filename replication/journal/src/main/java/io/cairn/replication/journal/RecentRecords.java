package io.cairn.replication.journal;

import io.cairn.replication.core.record.LogRecord;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory cache of a log's newest records, which saves a {@link LogReader} near the log's end
 * from reading files. The log thread adds records, any thread may search. The search checks what it
 * finds, because a slot may have been reused meanwhile.
 */
final class RecentRecords {
  private static final int FIRST_SLOTS = 1 << 6;
  private static final int MAX_SLOTS = 1 << 14;

  /** Only the log thread changes a ring. Any thread may replace it by an empty one. */
  private volatile Ring ring = new Ring(FIRST_SLOTS);

  private volatile long limitBytes;

  RecentRecords(long limitBytes) {
    this.limitBytes = limitBytes;
  }

  /**
   * Changes the limit. Drops all records if they far exceed it: an idle log adds none. May be
   * called from any thread.
   */
  void limit(long newLimitBytes) {
    limitBytes = newLimitBytes;
    if (ring.bytes.get() > 2 * newLimitBytes) {
      clear();
    }
  }

  void add(LogRecord record) {
    Ring now = ring;
    long room = limitBytes - record.lengthBytes();
    while (now.size() > 0 && (now.bytes.get() > room || now.size() == MAX_SLOTS)) {
      now.dropFirst();
    }
    if (room < 0) {
      return;
    }
    if (now.size() == now.slots.length()) {
      now = now.doubled();
      ring = now;
    }
    now.add(record);
  }

  void clear() {
    ring = new Ring(FIRST_SLOTS);
  }

  /**
   * A ring buffer. Records are numbered as they are added, and it holds the numbers from {@code
   * first} to {@code end}, exclusive. Its number of slots is a power of two.
   */
  private static final class Ring {
    final AtomicReferenceArray<@Nullable LogRecord> slots;
    final AtomicLong first = new AtomicLong();
    final AtomicLong end = new AtomicLong();
    final AtomicLong bytes = new AtomicLong();

    Ring(int size) {
      slots = new AtomicReferenceArray<>(size);
    }

    long size() {
      return end.get() - first.get();
    }

    int slot(long number) {
      return (int) (number & (slots.length() - 1));
    }

    void add(LogRecord record) {
      long number = end.get();
      slots.setRelease(slot(number), record);
      end.setRelease(number + 1);
      bytes.setRelease(bytes.get() + record.lengthBytes());
    }

    void dropFirst() {
      long number = first.get();
      bytes.setRelease(bytes.get() - at(number).lengthBytes());
      first.setRelease(number + 1);
      slots.setRelease(slot(number), null);
    }

    Ring doubled() {
      Ring larger = new Ring(2 * slots.length());
      for (long number = first.get(); number < end.get(); number++) {
        larger.add(at(number));
      }
      return larger;
    }

    private LogRecord at(long number) {
      return Objects.requireNonNull(slots.getPlain(slot(number)));
    }
  }

  /** Returns the record that contains the offset; null if it is not in memory. */
  @Nullable LogRecord findOrNull(long offset) {
    Ring now = ring;
    long low = now.first.get();
    long high = now.end.get();
    while (low < high) {
      long middle = (low + high) >>> 1;
      LogRecord record = now.slots.getAcquire(now.slot(middle));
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
