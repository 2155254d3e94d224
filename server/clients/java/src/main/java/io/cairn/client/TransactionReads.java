package io.cairn.client;

import io.cairn.client.ReadSet.Found;
import io.cairn.client.ReadSet.OneKey;
import io.cairn.client.ReadSet.Subject;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Fetches the keys that one run of a transaction reads: from the failed commit of the previous run,
 * from the transaction whose {@linkplain Turns turn} came before, or from the store. Thread-safe.
 *
 * @param known the values that the failed commit has reported
 * @param patienceNanos the time until the transaction's deadline
 */
record TransactionReads(
    CairnClient client, Turns.Place place, Map<OneKey, Found> known, LongSupplier patienceNanos) {

  /** Returns the state of each key. Waits for the turn if one of them is busy. */
  Map<OneKey, Found> fetch(Collection<OneKey> keys) {
    if (!keys.stream().anyMatch(this::awaitIfBusy)) {
      Map<OneKey, Found> found = fetch(keys, known);
      // In a burst, many reads are under way when the first transaction begins to commit.
      if (!keys.stream().anyMatch(this::awaitIfBusy)) {
        return found;
      }
    }
    return fetch(keys, Map.of()); // what was read before the wait is stale
  }

  private Map<OneKey, Found> fetch(Collection<OneKey> keys, Map<OneKey, Found> recent) {
    Map<OneKey, Found> found = new HashMap<>();
    List<OneKey> missing = new ArrayList<>();
    for (OneKey key : keys) {
      Found state = recent.containsKey(key) ? recent.get(key) : place.inheritedOrNull(key);
      if (state == null) {
        missing.add(key);
      } else {
        found.put(key, state);
      }
    }
    if (missing.size() == 1) {
      found.put(missing.getFirst(), stored(missing.getFirst()));
    } else if (!missing.isEmpty()) {
      List<@Nullable VersionedValue> values =
          client.multiGet(
              missing.stream().map(key -> key.bytes().toByteArray()).toList(),
              ConsistencyLevel.STRONG);
      for (int i = 0; i < missing.size(); i++) {
        found.put(missing.get(i), new Found(values.get(i)));
      }
    }
    return found;
  }

  /** Returns the state of a key as a node has reported it, without waiting for a turn. */
  Found fetchAtOnce(OneKey key) {
    Found recent = known.get(key);
    return recent == null ? stored(key) : recent;
  }

  private Found stored(OneKey key) {
    return new Found(client.get(key.bytes().toByteArray(), ConsistencyLevel.STRONG));
  }

  /** Returns true if it has waited. */
  boolean awaitIfBusy(Subject subject) {
    client.state().callbacks().requireMayBlock();
    return place.awaitIfBusy(subject, patienceNanos.getAsLong());
  }
}
