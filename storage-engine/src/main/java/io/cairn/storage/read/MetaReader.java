package io.cairn.storage.read;

import io.cairn.storage.ClockMark;
import io.cairn.storage.Deadline;
import io.cairn.storage.SystemEntry;
import io.cairn.storage.db.RocksHandles;
import io.cairn.storage.format.StoreFormat;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;

/**
 * Reads the deadlines, the system entries and the clock from a store's column family {@code meta}.
 * Thread-safe.
 */
public record MetaReader(RocksHandles handles) {

  public List<Deadline> deadlines(@Nullable Deadline after, long untilMillis, int limit) {
    // Appending one zero byte gives the smallest stored key after the previous deadline.
    byte[] first =
        after == null
            ? StoreFormat.deadline(0)
            : StoreFormat.deadline(after.millis(), after.key(), 1);
    byte[] end = StoreFormat.deadline(untilMillis + 1);
    if (Arrays.compareUnsigned(first, end) >= 0) {
      return List.of();
    }
    return handles.call(
        "reading the deadlines", () -> read(first, end, limit, MetaReader::deadline));
  }

  private static Deadline deadline(RocksIterator entry) {
    byte[] stored = entry.key();
    byte[] key = Arrays.copyOfRange(stored, StoreFormat.DEADLINE_HEADER_BYTES, stored.length);
    return new Deadline(ByteBuffer.wrap(stored).getLong(1), key);
  }

  public List<SystemEntry> systemEntries() {
    byte[] first = {StoreFormat.SYSTEM_SPACE};
    byte[] end = {StoreFormat.SYSTEM_SPACE + 1};
    Function<RocksIterator, SystemEntry> parser =
        entry -> new SystemEntry(StoreFormat.withoutSpace(entry.key()), entry.value());
    return handles.call(
        "reading the system entries", () -> read(first, end, Integer.MAX_VALUE, parser));
  }

  private <T> List<T> read(byte[] first, byte[] end, int limit, Function<RocksIterator, T> parser)
      throws RocksDBException {
    try (Slice lowerBound = new Slice(first);
        Slice upperBound = new Slice(end);
        ReadOptions options =
            new ReadOptions().setIterateLowerBound(lowerBound).setIterateUpperBound(upperBound);
        RocksIterator iterator = handles.db.newIterator(handles.meta, options)) {
      List<T> entries = new ArrayList<>();
      for (iterator.seekToFirst(); iterator.isValid() && entries.size() < limit; iterator.next()) {
        entries.add(parser.apply(iterator));
      }
      iterator.status();
      return entries;
    }
  }

  public @Nullable ClockMark clockMarkOrNull() {
    return StoreFormat.clockMarkOrNull(
        handles.call(
            "reading the clock", () -> handles.db.get(handles.meta, StoreFormat.CLOCK_KEY)));
  }
}
