package io.cairn.replication.simulator.history;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** Splits a history by keys. */
final class Partition {

  private Partition() {}

  /** Puts a CLEAR into the history of each key in its range. */
  static SortedMap<String, List<OperationRecord>> byKey(Collection<OperationRecord> history) {
    SortedMap<String, List<OperationRecord>> byKey = new TreeMap<>();
    List<OperationRecord> clears = new ArrayList<>();
    for (OperationRecord operation : history) {
      if (operation.action().kind() == Action.Kind.CLEAR) {
        clears.add(operation);
      } else {
        byKey.computeIfAbsent(operation.invocation().key(), k -> new ArrayList<>()).add(operation);
      }
    }
    byKey.forEach((key, operations) ->
        clears.stream().filter(c -> c.invocation().covers(key)).forEach(operations::add));
    return byKey;
  }
}
