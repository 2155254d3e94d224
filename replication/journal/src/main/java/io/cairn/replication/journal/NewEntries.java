package io.cairn.replication.journal;

import io.cairn.replication.core.record.LogRecord;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The entries of a log's open segment that are not durable yet, for the {@link SharedJournal}. Only
 * for the thread that appends.
 */
final class NewEntries {
  private final List<LogRecord> records = new ArrayList<>();
  private long[] positions = new long[8];
  private long bytes;

  /**
   * @param position of the record's entry in the segment's file
   */
  void add(LogRecord record, long position) {
    bytes += JournalReader.HEADER_BYTES + Entry.OVERHEAD_BYTES + record.lengthBytes();
    if (suitJournal()) {
      if (records.size() == positions.length) {
        positions = Arrays.copyOf(positions, 2 * positions.length);
      }
      positions[records.size()] = position;
      records.add(record);
    }
  }

  boolean isEmpty() {
    return bytes == 0;
  }

  /**
   * True if there are entries, and few enough that writing them twice, also to the journal, is
   * worthwhile.
   */
  boolean suitJournal() {
    return bytes > 0 && bytes <= SharedJournal.MAX_BYTES_OF_A_LOG;
  }

  /** The space that {@link #writeTo} takes. */
  long bytes() {
    return bytes;
  }

  /**
   * Writes each entry as it is in the segment's file, after a header that says where it belongs.
   *
   * @param target little-endian
   */
  void writeTo(ByteBuffer target, long salt, long durableMark) {
    for (int i = 0; i < records.size(); i++) {
      LogRecord record = records.get(i);
      int length = record.lengthBytes();
      target.putLong(salt).putLong(positions[i]).putInt(Entry.OVERHEAD_BYTES + length);
      target.putInt(Entry.PREFIX_BYTES + length);
      target.putLong(durableMark).putInt(Entry.check(salt, durableMark, record.crc()));
      target.put(record.bytes());
    }
  }

  void clear() {
    records.clear();
    bytes = 0;
  }
}
