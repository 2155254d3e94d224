package io.cairn.node.kv.read;

import io.cairn.replication.core.record.Key;
import io.cairn.v1.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The entries of a scan from its first overdue key on. They wait until the {@link OverdueKeys}
 * among them are deleted, because sending them would tell the client that those are gone.
 */
final class WithheldEntries {
  private static final int MOST_BYTES = 64 << 10;
  private static final int ENTRY_BYTES = 32;

  private final List<Key> overdue = new ArrayList<>();
  private final List<Map.Entry<byte[], Value>> shown = new ArrayList<>();
  private long bytes;

  void leaveOut(byte[] key) {
    overdue.add(Key.of(key));
    bytes += ENTRY_BYTES + key.length;
  }

  /** Passes the entry on at once if nothing is withheld. */
  void add(byte[] key, Value value, ScanSink<?> sink) {
    if (isEmpty()) {
      sink.add(key, value);
    } else {
      shown.add(Map.entry(key, value));
      bytes += ENTRY_BYTES + key.length + value.getData().size();
    }
  }

  boolean isEmpty() {
    return bytes == 0;
  }

  boolean isFull() {
    return bytes >= MOST_BYTES;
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
    for (Map.Entry<byte[], Value> entry : shown) {
      sink.add(entry.getKey(), entry.getValue());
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
