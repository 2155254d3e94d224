package io.cairn.node.kv.read;

import io.cairn.api.FailureStatus;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.storage.ScanRange;
import io.cairn.v1.Seen;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The cursors of open snapshot reads that no scan has taken yet. Thread-safe. */
final class HeldCursors {
  static final FailureStatus NOT_HELD =
      FailureStatus.snapshotLost(
          "The node no longer holds these keys: the scan went unread for too long, or a node or a"
              + " connection has failed.");

  /**
   * @param read the cursor's keys, and its bound
   */
  record Held(ShardCursor cursor, Seen read) {}

  /**
   * Permissions are checked for the range that a scan names. So it gets a cursor of no other range.
   */
  private record Name(long snapshotId, KeySelection.Range keys, boolean reverse, boolean keysOnly) {
    Name(long snapshotId, ScanRange range) {
      this(snapshotId, Ranges.keys(range), range.reverse(), range.keysOnly());
    }
  }

  private final Map<Name, Held> cursors = new ConcurrentHashMap<>();

  /** Returns the action that closes the cursor, unless a scan has taken it. */
  Runnable add(long snapshotId, ScanRange range, Held held) {
    Name name = new Name(snapshotId, range);
    if (cursors.putIfAbsent(name, held) != null) {
      return held.cursor::close;
    }
    return () -> {
      if (cursors.remove(name, held)) {
        held.cursor.close();
      }
    };
  }

  /** The caller closes the cursor. */
  @Nullable Held takeOrNull(long snapshotId, ScanRange range) {
    return cursors.remove(new Name(snapshotId, range));
  }

  int count() {
    return cursors.size();
  }
}
