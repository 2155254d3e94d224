package io.cairn.replication.simulator.history;

import io.cairn.replication.core.replica.Consistency;

/**
 * A request of a client.
 *
 * @param client identifies the session, which several threads may share
 * @param key for a CLEAR, the first key of its range
 */
public record Invocation(long client, String key, Action action, Consistency level) {

  /**
   * True if the request touches this key. Compares keys as strings, which for ASCII is the order of
   * the store.
   */
  boolean covers(String other) {
    if (action.kind() != Action.Kind.CLEAR) {
      return key.equals(other);
    }
    String endKey = action.value();
    return key.compareTo(other) <= 0 && (endKey == null || other.compareTo(endKey) < 0);
  }
}
