package io.cairn.client;

import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Detects that a thread has written the key at which its own iterator stands. A loop may mark an
 * entry as taken and then remove it, and that first write must not count as a conflict.
 */
final class OwnWrites {

  /** Holds only classes of the JDK, so that a pooled thread keeps no program loaded. */
  @SuppressWarnings("ThreadLocalUsage") // nested loops over two maps have a key each
  private final ThreadLocal<Map.@Nullable Entry<byte[], AtomicBoolean>> watched =
      new ThreadLocal<>();

  /** Returns a test that is true once this thread has written the key. Ends its earlier watch. */
  BooleanSupplier watch(byte[] key) {
    AtomicBoolean isWritten = new AtomicBoolean();
    watched.set(Map.entry(key, isWritten));
    return isWritten::get;
  }

  void onWrite(byte[] key) {
    Map.Entry<byte[], AtomicBoolean> watch = watched.get();
    if (watch != null && Arrays.equals(watch.getKey(), key)) {
      watch.getValue().set(true);
    }
  }
}
