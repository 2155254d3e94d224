package io.cairn.replication.core.position;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import java.util.List;

/**
 * A consistent point in time across all shards, for a restore point or a snapshot read: the ends of
 * all logs at a time when no transaction was in doubt. The versions of a key only grow, so a cut
 * keeps its meaning through splits and merges.
 *
 * @param bounds has a bound for every key
 */
public record Cut(Frontier bounds) {

  /**
   * @throws IllegalArgumentException if a key has no bound
   */
  public Cut {
    KeySelection missing = KeySelection.ALL.without(bounds.keys());
    if (!missing.isEmpty()) {
      throw new IllegalArgumentException(
          "no range has the keys from \"" + missing.ranges().get(0).start() + "\" on");
    }
  }

  /** True if the leaders' bounds have each of these keys exactly once. */
  public static boolean covers(List<Frontier.Span> bounds, KeySelection keys) {
    try {
      return Frontier.of(bounds).keys().containsAll(keys);
    } catch (IllegalArgumentException overlap) {
      return false;
    }
  }

  /**
   * True if the change happened before this cut.
   *
   * @param key for a range delete, its first key
   */
  public boolean contains(Key key, long version) {
    return version < Invariant.checkPresent(bounds.boundOrNull(key), "a bound").offset();
  }
}
