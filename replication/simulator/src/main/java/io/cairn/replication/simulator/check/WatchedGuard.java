package io.cairn.replication.simulator.check;

import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.replica.KeyLookup;
import io.cairn.replication.core.replica.WriteGuard;
import io.cairn.replication.simulator.world.Keys;
import io.cairn.replication.simulator.world.SimulatedStore.Versioned;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Watches how a {@link WriteGuard} is judged, so that the decision can be compared with the log.
 */
public final class WatchedGuard implements WriteGuard.Evaluator {
  private final WriteGuard guard;
  private final Map<String, @Nullable Versioned> scanned;
  private final Map<String, @Nullable Versioned> found = new TreeMap<>();
  private @Nullable List<Key> operations;
  private boolean made;

  /**
   * @param scanned the keys in the ranges that must be unchanged, as the client saw them
   */
  public WatchedGuard(WriteGuard guard, Map<String, @Nullable Versioned> scanned) {
    this.guard = guard;
    this.scanned = scanned;
  }

  /** Returns the guard to propose. */
  public WriteGuard guard() {
    return new WriteGuard(guard.look(), guard.largest(), guard.holdsLocks(), this);
  }

  @Override
  public @Nullable List<byte[]> operationsOrNull(KeyLookup newest) {
    made = true;
    for (int i = 0; i < newest.count(); i++) {
      found.put(Keys.text(newest.key(i)), Versioned.ofOrNull(newest.found(i)));
    }
    List<byte[]> judged = guard.judge().operationsOrNull(newest);
    operations = judged == null ? null : Answers.copies(judged);
    return judged;
  }

  /** False until the replica has asked. It does not ask if an earlier attempt has decided. */
  public boolean isMade() {
    return made;
  }

  /** Returns the values that were judged; null for an absent key. */
  public Map<String, @Nullable Versioned> found() {
    return found;
  }

  Map<String, @Nullable Versioned> scanned() {
    return scanned;
  }

  @Nullable List<Key> writtenOrNull() {
    return operations;
  }
}
