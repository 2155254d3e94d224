package io.cairn.node.kv.read;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.cairn.replication.core.record.Key;
import io.cairn.v1.Value;
import java.util.ArrayList;
import java.util.List;

/**
 * Buffers the entries of a scan from its first overdue (expired but not yet deleted) key on. They
 * wait until the {@link OverdueKeys} among them are deleted, because sending them would tell the
 * client that those keys are gone.
 */
final class WithheldEntries {
  private static final int MAX_BYTES = 64 << 10;
  private static final int ENTRY_BYTES = 32;

  private record Shown(ByteString key, Value value, long expiresMillis) {}

  private final List<Key> overdue = new ArrayList<>();
  private final List<Shown> shown = new ArrayList<>();
  private long bytes;

  void leaveOut(byte[] key) {
    overdue.add(Key.of(key));
    bytes += ENTRY_BYTES + key.length;
  }

  /** Passes the entry on at once if nothing is withheld. The key must not change afterwards. */
  void add(byte[] key, Value value, long expiresMillis, ScanSink<?> sink) {
    ByteString wrapped = UnsafeByteOperations.unsafeWrap(key);
    if (isEmpty()) {
      sink.add(wrapped, value, expiresMillis);
    } else {
      shown.add(new Shown(wrapped, value, expiresMillis));
      bytes += ENTRY_BYTES + key.length + value.getData().size();
    }
  }

  boolean isEmpty() {
    return bytes == 0;
  }

  boolean isFull() {
    return bytes >= MAX_BYTES;
  }

  long bytes() {
    return bytes;
  }

  List<Key> overdue() {
    return List.copyOf(overdue);
  }

  void releaseTo(ScanSink<?> sink) {
    if (isFull() && shown.isEmpty()) {
      sink.sendSignOfLife();
    }
    for (Shown entry : shown) {
      sink.add(entry.key, entry.value, entry.expiresMillis);
      if (sink.isFull()) {
        sink.flush();
      }
    }
    sink.flush();
    overdue.clear();
    shown.clear();
    bytes = 0;
  }
}
