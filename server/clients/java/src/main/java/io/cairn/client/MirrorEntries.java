package io.cairn.client;

import java.util.Arrays;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/** One copy of a mirror's keys, and its size. One thread applies changes; any may read the map. */
final class MirrorEntries {

  /** The approximate heap of an entry, besides its key and value. */
  private static final int ENTRY_BYTES = 80;

  private final NavigableMap<byte[], byte[]> map =
      new ConcurrentSkipListMap<>(Arrays::compareUnsigned);
  private long bytes;

  NavigableMap<byte[], byte[]> map() {
    return map;
  }

  long bytes() {
    return bytes;
  }

  void apply(Change change) {
    byte[] key = change.key();
    byte[] value = change.value();
    if (value != null) {
      bytes += bytesOf(key, value) - bytesOf(key, map.put(key, value));
    } else if (change.type() == Change.Type.RANGE_DELETE) {
      map.tailMap(key).keySet().stream().takeWhile(change::concerns).forEach(this::remove);
    } else {
      remove(key);
    }
  }

  private void remove(byte[] key) {
    bytes -= bytesOf(key, map.remove(key));
  }

  private static long bytesOf(byte[] key, byte @Nullable [] value) {
    return value == null ? 0 : (long) ENTRY_BYTES + key.length + value.length;
  }
}
