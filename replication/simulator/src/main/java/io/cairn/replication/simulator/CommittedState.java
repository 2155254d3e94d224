package io.cairn.replication.simulator;

import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.simulator.SimulatedStore.Versioned;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The state after all committed records, and the last change of each key. */
final class CommittedState {

  /** A put, with its value and offset. */
  private record Put(String key, Versioned value) {}

  private static final long NEVER = -1;

  private final NavigableMap<String, Versioned> entries = new TreeMap<>();
  private final Map<String, Long> lastChanges = new HashMap<>();
  private final Map<Long, Put> puts = new HashMap<>();

  /** Maps the time of each commit, in microseconds, to the committed log's end offset then. */
  private final NavigableMap<Long, Long> endOffsets = new TreeMap<>();

  /** The offsets at which each key was changed, and whether it existed afterwards. */
  private final Map<String, NavigableMap<Long, Boolean>> changes = new HashMap<>();

  void apply(LogRecord record, long nowMicros) {
    endOffsets.put(nowMicros, record.endOffset());
    SimulatedStore.applyTo(entries, record);
    OperationCursor cursor = new OperationCursor().wrap(record);
    while (cursor.next()) {
      String key = SimulatedStore.text(cursor.array(), cursor.keyPosition(), cursor.keyLength());
      String value =
          SimulatedStore.text(cursor.array(), cursor.valuePosition(), cursor.valueLength());
      if (cursor.kind() == Operation.Kind.DELETE_RANGE) {
        for (String each : SimulatedClient.KEYS) {
          if (key.compareTo(each) <= 0 && (value.isEmpty() || each.compareTo(value) < 0)) {
            onChange(each, cursor.offset(), false);
          }
        }
      } else if (cursor.kind() == Operation.Kind.PUT || cursor.kind() == Operation.Kind.DELETE) {
        onChange(key, cursor.offset(), cursor.kind() == Operation.Kind.PUT);
      }
      if (cursor.kind() == Operation.Kind.PUT) {
        puts.put(
            cursor.offset(),
            new Put(key, new Versioned(value, cursor.offset(), cursor.expiryMillis())));
      }
    }
  }

  private void onChange(String key, long offset, boolean exists) {
    lastChanges.put(key, offset);
    changes.computeIfAbsent(key, k -> new TreeMap<>()).put(offset, exists);
  }

  /**
   * Fails if a session read saw something that is not committed, or that was older than its client
   * allows.
   *
   * @param found null if the key was absent
   * @param seen what the client had seen before
   */
  void requireAsNewAs(String key, @Nullable Versioned found, Request.Seen seen, long nowMicros) {
    if (!isAsNewAs(key, found, seen.offset())) {
      throw new Failure(
          "a session went back in time: it had seen the log up to "
              + seen.offset()
              + ", and then read "
              + key
              + "="
              + found);
    }
    if (seen.maxStalenessMicros() > 0) {
      // The clock of each node deviates from real time by less than 2 %.
      long since = nowMicros - seen.maxStalenessMicros() * 51 / 50;
      Map.Entry<Long, Long> then = endOffsets.floorEntry(since);
      if (then != null && !isAsNewAs(key, found, then.getValue())) {
        throw new Failure(
            "a read saw what was too old: the log was committed up to "
                + then.getValue()
                + " long before it read "
                + key
                + "="
                + found);
      }
    }
  }

  private boolean isAsNewAs(String key, @Nullable Versioned seen, long endOffset) {
    NavigableMap<Long, Boolean> ofKey = changes.getOrDefault(key, new TreeMap<>());
    if (seen == null) {
      Map.Entry<Long, Boolean> before = ofKey.lowerEntry(endOffset);
      return before == null
          || !before.getValue()
          || ofKey.tailMap(endOffset, true).containsValue(false);
    }
    requireCommitted(key, seen);
    Long next = ofKey.higherKey(seen.offset());
    return next == null || next >= endOffset;
  }

  /** Fails if a read saw a value that was never committed. */
  void requireCommitted(String key, Versioned seen) {
    if (!new Put(key, seen).equals(puts.get(seen.offset()))) {
      throw new Failure("a read saw what is not committed: " + key + "=" + seen);
    }
  }

  /**
   * Returns the key's current committed state. A STRONG read that starts now must not see an older
   * one, which is checked when the read is answered.
   */
  Sight sight(String key) {
    return new Sight(key, entries.get(key), lastChanges.getOrDefault(key, NEVER));
  }

  /** The newest committed state of a key at one moment. */
  record Sight(String key, @Nullable Versioned newest, long lastChange) {

    /**
     * @param offset the offset of what the read saw; {@link #NEVER} if it found nothing
     */
    void requireSeen(long offset) {
      if (offset < lastChange && (offset != NEVER || newest != null)) {
        throw new Failure(
            "a read missed what was committed: "
                + key
                + " was "
                + (newest == null ? "deleted at offset " + lastChange : newest)
                + " when it began, but it saw "
                + (offset == NEVER ? "no value" : "the value of offset " + offset));
      }
    }
  }
}
