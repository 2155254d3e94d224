package io.cairn.replication.simulator.check;

import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.simulator.world.Failure;
import io.cairn.replication.simulator.world.Keys;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The committed records of a shard that a forced leader, or one on an old copy of its disk, has
 * continued without. No replica may drop them without a report.
 */
final class GivenUpWrites {
  /** The records that were given up since {@link #forgetNewest}, oldest first. */
  private final List<LogRecord> newest = new ArrayList<>();

  private final Set<Integer> allCrcs = new TreeSet<>();

  void forgetNewest() {
    newest.clear();
  }

  /** Takes the records from the end of the log backwards. */
  void add(LogRecord record) {
    newest.addFirst(record);
    OperationCursor cursor = new OperationCursor().wrap(record);
    while (cursor.next()) {
      byte[] operation = cursor.operation();
      if (Operation.isRangeDelete(operation)
          || (Operation.changesOneKey(operation) && !Operation.isOfExpiry(operation))) {
        allCrcs.add(record.crc());
      }
    }
  }

  /** A replica has cut off these records, and told nobody that they may be acknowledged. */
  void requireNoneIn(List<LogRecord> cut) {
    Failure.require(
        cut.stream().noneMatch(record -> allCrcs.contains(record.crc())),
        "I5: a replica cuts off acknowledged writes without a report");
  }

  /**
   * Returns the last value of each key that only single puts without an expiry, and single deletes,
   * have changed, and that the shard has not changed since. These writes must come back.
   */
  Map<String, Optional<String>> plainValues(Records committed) {
    Map<String, Optional<String>> values = new TreeMap<>();
    Set<String> others = new TreeSet<>();
    for (LogRecord record : newest) {
      OperationCursor cursor = new OperationCursor().wrap(record);
      for (boolean isJoined = false; cursor.next(); isJoined = cursor.isJoined()) {
        byte[] operation = cursor.operation();
        boolean isPlain =
            !isJoined
                && !cursor.isJoined()
                && Operation.changesOneKey(operation)
                && !Operation.isOfExpiry(operation)
                && !Operation.isExpiring(operation)
                && Operation.Reads.of(operation) == Operation.Reads.SAME_KEY;
        for (String key : Keys.ALL) {
          if (Keys.isChangedBy(cursor, key) && isPlain) {
            values.put(
                key,
                Optional.ofNullable(Operations.versionedOrNull(cursor)).map(put -> put.value()));
          } else if (Keys.isChangedBy(cursor, key)) {
            others.add(key);
          }
        }
      }
    }
    for (LogRecord record : committed.all()) {
      OperationCursor cursor = new OperationCursor().wrap(record);
      while (!newest.isEmpty()
          && record.baseOffset() >= newest.getFirst().baseOffset()
          && cursor.next()) {
        Keys.ALL.stream().filter(key -> Keys.isChangedBy(cursor, key)).forEach(others::add);
      }
    }
    values.keySet().removeAll(others);
    return values;
  }
}
