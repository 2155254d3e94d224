package io.cairn.replication.simulator.check;

import io.cairn.replication.core.position.FeedPosition;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.simulator.world.Event;
import io.cairn.replication.simulator.world.Failure;
import io.cairn.replication.simulator.world.Keys;
import io.cairn.replication.simulator.world.SimulatedStore.Versioned;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A subscriber's copy of its keys. Checks that each change comes once and in order, and that the
 * copy is the committed state at the feed's cursor.
 */
public final class FeedCopy {
  private final ClusterTruth truth;
  private final String name;
  private final KeySelection watched;
  private final Map<String, @Nullable Versioned> values = new TreeMap<>();

  /**
   * For each key that has been copied, the offset below which the subscriber has all its changes.
   */
  private final Map<String, Long> endOffsets = new TreeMap<>();

  public FeedCopy(ClusterTruth truth, String name, KeySelection watched) {
    this.truth = truth;
    this.name = name;
    this.watched = watched;
  }

  public FeedCopy duplicate() {
    FeedCopy copy = new FeedCopy(truth, name, watched);
    copy.values.putAll(values);
    copy.endOffsets.putAll(endOffsets);
    return copy;
  }

  public void onEntry(String key, @Nullable Versioned value) {
    if (values.put(key, value) != null) {
      throw new Failure("a feed got an entry twice: " + key);
    }
  }

  public void onChange(String key, long offset, @Nullable Versioned value) {
    if (endOffsets.containsKey(key)) {
      Failure.require(offset >= endOffsets.get(key), "a feed got a change twice", offset);
      advance(key, offset);
      endOffsets.put(key, offset + 1);
    }
    values.put(key, value);
  }

  public void onPlace(FeedPosition place) {
    long offset = place.bound().offset();
    Records committed = truth.shard(place.shard()).committed();
    if (offset > committed.endOffset()
        || (offset > 0 && committed.at(offset - 1).epoch() != place.bound().epoch())) {
      // Only a forced leader may have given up changes that the subscriber has.
      Failure.require(
          isForced(), "a feed has what is not committed", offset, committed.endOffset());
      return;
    }
    KeySelection keys = place.keysOf(watched);
    List<String> uncopied = Keys.within(keys.from(place.copyFrom()));
    for (String key : Keys.within(keys)) {
      Versioned expected = uncopied.contains(key) ? null : truth.ledger.before(key, offset);
      if (!Versioned.isSame(values.get(key), expected)) {
        throw new Failure(
            "the copy of "
                + name
                + " at "
                + place
                + " has "
                + key
                + "="
                + values.get(key)
                + " instead of "
                + expected);
      }
      if (!uncopied.contains(key)) {
        advance(key, offset);
      }
    }
  }

  /** Fails if the key has a change between the last one that came and this offset. */
  private void advance(String key, long offset) {
    Long next = truth.ledger.of(key).ceilingKey(endOffsets.getOrDefault(key, offset));
    if (next != null && next < offset && !isForced()) {
      throw new Failure(
          "the copy of " + name + " has skipped the change of " + key + " at offset " + next);
    }
    endOffsets.put(key, offset);
  }

  private boolean isForced() {
    return truth.world.hasHappened(Event.FORCED_LEADERS);
  }
}
