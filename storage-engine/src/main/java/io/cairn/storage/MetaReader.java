package io.cairn.storage;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;

/**
 * Reads the deadlines, the system entries and the clock from a store's column family {@code meta}.
 * Any thread.
 */
final class MetaReader {
  private final RocksHandles handles;

  MetaReader(RocksHandles handles) {
    this.handles = handles;
  }

  List<Deadline> deadlines(@Nullable Deadline after, long untilMillis, int limit) {
    byte[] first =
        after == null
            ? StoreFormat.deadline(0)
            : StoreFormat.deadline(after.millis(), after.key(), 1);
    byte[] end = StoreFormat.deadline(untilMillis + 1);
    if (Arrays.compareUnsigned(first, end) >= 0) {
      return List.of();
    }
    handles.enter();
    try (Slice lowerBound = new Slice(first);
        Slice upperBound = new Slice(end);
        ReadOptions options =
            new ReadOptions().setIterateLowerBound(lowerBound).setIterateUpperBound(upperBound);
        RocksIterator iterator = handles.db.newIterator(handles.meta, options)) {
      List<Deadline> deadlines = new ArrayList<>();
      for (iterator.seekToFirst();
          iterator.isValid() && deadlines.size() < limit;
          iterator.next()) {
        ByteBuffer key = ByteBuffer.wrap(iterator.key());
        key.get();
        long millis = key.getLong();
        byte[] rest = new byte[key.remaining()];
        key.get(rest);
        deadlines.add(new Deadline(millis, rest));
      }
      iterator.status();
      return deadlines;
    } catch (RocksDBException e) {
      throw handles.errors.of("reading the deadlines", e);
    } finally {
      handles.exit();
    }
  }

  List<SystemEntry> systemEntries() {
    handles.enter();
    try (Slice lowerBound = new Slice(new byte[] {StoreFormat.SYSTEM_SPACE});
        Slice upperBound = new Slice(new byte[] {StoreFormat.SYSTEM_SPACE + 1});
        ReadOptions options =
            new ReadOptions().setIterateLowerBound(lowerBound).setIterateUpperBound(upperBound);
        RocksIterator iterator = handles.db.newIterator(handles.meta, options)) {
      List<SystemEntry> entries = new ArrayList<>();
      for (iterator.seekToFirst(); iterator.isValid(); iterator.next()) {
        byte[] key = iterator.key();
        entries.add(new SystemEntry(Arrays.copyOfRange(key, 1, key.length), iterator.value()));
      }
      iterator.status();
      return entries;
    } catch (RocksDBException e) {
      throw handles.errors.of("reading the system entries", e);
    } finally {
      handles.exit();
    }
  }

  @Nullable ClockMark clockMarkOrNull() {
    handles.enter();
    try {
      byte[] mark = handles.db.get(handles.meta, handles.readOptions, StoreFormat.CLOCK_KEY);
      return mark == null
          ? null
          : new ClockMark(
              (long) StoredValue.LONG.get(mark, 0), (long) StoredValue.LONG.get(mark, Long.BYTES));
    } catch (RocksDBException e) {
      throw handles.errors.of("reading the clock", e);
    } finally {
      handles.exit();
    }
  }
}
