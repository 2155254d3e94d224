package io.cairn.storage.read;

import io.cairn.storage.format.StoreFormat;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.WeakHashMap;

/** One thread's buffers for RocksDB's keys and values. */
final class ReadBuffers {
  // A program's thread refers to its buffers weakly. Otherwise it would keep Cairn's classes
  // loaded.
  private static final ThreadLocal<WeakReference<ReadBuffers>> OF_THREAD =
      ThreadLocal.withInitial(ReadBuffers::create);
  private static final Map<Thread, ReadBuffers> KEPT =
      Collections.synchronizedMap(new WeakHashMap<>());

  private static final int VALUE_BYTES = 16 << 10;

  final ByteBuffer firstByte = ByteBuffer.allocateDirect(1);

  /** RocksDB's count for this thread, when {@link Prefetcher} last looked at it. */
  long indexAndFilterReads;

  private final byte[] value = new byte[VALUE_BYTES];

  /** Spares large values a second lookup, and is kept only until the next garbage collection. */
  private WeakReference<byte[]> largeValue = new WeakReference<>(value);

  private byte[] storedKey = new byte[256];
  private ByteBuffer directKey = ByteBuffer.allocateDirect(256);

  private static WeakReference<ReadBuffers> create() {
    return new WeakReference<>(
        KEPT.computeIfAbsent(Thread.currentThread(), thread -> new ReadBuffers()));
  }

  static ReadBuffers ofThread() {
    return Objects.requireNonNull(OF_THREAD.get().get());
  }

  /** Returns the largest buffer for a value, which has at least this length. */
  byte[] value(int leastBytes) {
    byte[] buffer = Objects.requireNonNullElse(largeValue.get(), value);
    if (buffer.length < leastBytes) {
      buffer = new byte[leastBytes];
      largeValue = new WeakReference<>(buffer);
    }
    return buffer;
  }

  byte[] storedKey(byte[] key) {
    if (key.length + 1 > storedKey.length) {
      storedKey = Arrays.copyOf(storedKey, Math.max(key.length + 1, 2 * storedKey.length));
    }
    storedKey[0] = StoreFormat.KEY_SPACE;
    System.arraycopy(key, 0, storedKey, 1, key.length);
    return storedKey;
  }

  ByteBuffer directStoredKey(byte[] key) {
    if (key.length + 1 > directKey.capacity()) {
      directKey = ByteBuffer.allocateDirect(Math.max(key.length + 1, 2 * directKey.capacity()));
    }
    return directKey.clear().put(StoreFormat.KEY_SPACE).put(key).flip();
  }
}
