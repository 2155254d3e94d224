package io.cairn.replication.simulator.check;

import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.simulator.world.Event;
import io.cairn.replication.simulator.world.Failure;
import io.cairn.replication.simulator.world.Keys;
import io.cairn.replication.simulator.world.SimulatedStore.Versioned;
import io.cairn.replication.simulator.world.World;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The committed changes of each key. It follows a key from shard to shard, because its versions
 * only grow.
 */
public final class Ledger {
  /**
   * A committed change of a key.
   *
   * @param value null if the key was deleted
   * @param group the same number for operations that were logged as one transaction
   */
  public record Change(long offset, @Nullable Versioned value, long micros, int group) {}

  /** The outcome of a transaction, as its client was told. */
  public enum Fate {
    APPLIED,
    NOT_APPLIED,
    UNKNOWN
  }

  private record Promise(List<String> values, Fate fate) {}

  private record Id(long client, long sequence) {}

  private final World world;
  private final Map<String, NavigableMap<Long, Change>> changes = new HashMap<>();
  private final Map<Id, Long> writes = new HashMap<>();

  /** Writes whose client was told that they do not happen. */
  private final Set<Id> denied = new HashSet<>();

  private final List<Promise> promises = new ArrayList<>();

  /** For each value that a transaction puts, all its values by key. */
  private final Map<String, Map<String, String>> transactions = new HashMap<>();

  /**
   * For each key, the value of a transaction that has committed in another shard, but not yet here.
   */
  private final Map<String, String> due = new HashMap<>();

  private int groups;

  Ledger(World world) {
    this.world = world;
  }

  /** Checks I11: a shard changes only its own keys. */
  void requireOwner(ClusterMetadata metadata, int shard, LogRecord record) {
    OperationCursor cursor = new OperationCursor().wrap(record);
    while (cursor.next()) {
      for (String key : changedBy(cursor)) {
        int owner = Keys.ownerOf(metadata, Keys.key(key)).shard();
        Failure.require(
            owner == shard, "I11: shard {} has changed a key of shard {}", shard, owner);
      }
    }
  }

  private static List<String> changedBy(OperationCursor cursor) {
    return switch (cursor.kind()) {
      case PUT, DELETE -> List.of(Keys.keyOf(cursor));
      case DELETE_RANGE -> Keys.ALL.stream().filter(key -> Keys.isInRangeOf(cursor, key)).toList();
      default -> List.of();
    };
  }

  /**
   * @param owned the keys for which this log counts. Both parts of a split have the earlier
   *     records.
   */
  void apply(LogRecord record, KeySelection owned) {
    OperationCursor cursor = new OperationCursor().wrap(record);
    while (cursor.next()) {
      List<String> changed = changedBy(cursor);
      // All shards of a transaction end their parts under one id.
      if (cursor.clientId() != Operation.NO_CLIENT
          && owned.contains(changed.isEmpty() ? Key.EMPTY : Keys.key(changed.getFirst()))
          && cursor.kind() != Operation.Kind.SYSTEM_DELETE) {
        onWrite(cursor);
      }
      long offset = cursor.offset();
      Versioned value =
          cursor.kind() == Operation.Kind.PUT
              ? new Versioned(Keys.valueOf(cursor), offset, cursor.expiryMillis())
              : null;
      for (String key : changed) {
        if (!owned.contains(Keys.key(key))) {
          continue;
        }
        Failure.require(
            of(key).ceilingKey(offset) == null, "the version of a key fell to {}", offset);
        of(key).put(offset, new Change(offset, value, world.nowMicros(), groups));
        if (value != null) {
          onPut(key, value.value());
        }
      }
      world.countIf(cursor.kind() == Operation.Kind.IMPORT, Event.KEYS_COPIED);
      groups += cursor.isJoined() ? 0 : 1;
    }
  }

  private void onPut(String key, String value) {
    Map<String, String> together = transactions.get(value);
    if (together != null) {
      together.values().forEach(transactions::remove);
      due.putAll(together);
    }
    due.remove(key, value);
  }

  private void onWrite(OperationCursor cursor) {
    Id id = new Id(cursor.clientId(), cursor.sequence());
    Long before = writes.put(id, cursor.offset());
    if (before != null) {
      throw new Failure(
          "a write is in the log twice: at offsets " + before + " and " + cursor.offset());
    }
    Failure.require(
        cursor.kind() == Operation.Kind.NO_OP || !denied.contains(id),
        "a write happened after its client heard that it does not",
        cursor.offset());
  }

  void clear() {
    changes.clear();
    writes.clear();
    denied.clear();
  }

  /** A client has heard that the condition of its write was not met. */
  void onNotMet(long client, long sequence) {
    denied.add(new Id(client, sequence));
  }

  /** Notes the values that a transaction puts, by key. */
  public void onSent(Map<String, String> values) {
    values.values().forEach(value -> transactions.put(value, values));
  }

  /** Notes what a client was told of the transaction that puts these values. */
  public void expect(Map<String, String> values, Fate fate) {
    promises.add(new Promise(List.copyOf(values.values()), fate));
  }

  /**
   * Fails if only some writes of a transaction are committed, or if its client was told otherwise.
   */
  void requireWholeTransactions() {
    List<String> written =
        changes.values().stream()
            .flatMap(ofKey -> ofKey.values().stream())
            .map(Change::value)
            .filter(Objects::nonNull)
            .map(Versioned::value)
            .toList();
    for (Promise promise : promises) {
      long count = written.stream().filter(promise.values::contains).count();
      boolean all = count == promise.values.size() && promise.fate != Fate.NOT_APPLIED;
      if (!all && !(count == 0 && (promise.fate != Fate.APPLIED))) {
        throw new Failure(
            "a transaction is not whole: "
                + promise
                + ", but "
                + count
                + " of its writes are in the logs");
      }
    }
  }

  /** Returns the values that each transaction puts. */
  List<List<String>> transactionValues() {
    return promises.stream().map(Promise::values).toList();
  }

  /** Returns the changes of a key by their offsets. */
  public NavigableMap<Long, Change> of(String key) {
    return changes.computeIfAbsent(key, _ -> new TreeMap<>());
  }

  int groups() {
    return groups;
  }

  /** Returns the value of a key after all its changes below the offset; null for absent. */
  public @Nullable Versioned before(String key, long offset) {
    Map.Entry<Long, Change> last = of(key).lowerEntry(offset);
    return last == null ? null : last.getValue().value;
  }

  public @Nullable Versioned newest(String key) {
    return before(key, Long.MAX_VALUE);
  }

  /**
   * Fails if a session read saw something that is not committed, or that lacks a change below the
   * offset.
   *
   * @param found null if the key was absent
   */
  public void requireAsNewAs(String key, @Nullable Versioned found, long seenOffset) {
    if (!isAsNewAs(key, found, seenOffset)) {
      throw new Failure(
          "a session went back in time: it had seen the log up to "
              + seenOffset
              + ", and then read "
              + key
              + "="
              + found);
    }
  }

  /** Fails if a read has missed a change that is older than its client allows. */
  public void requireFresh(String key, @Nullable Versioned found, long maxStalenessMicros) {
    // The clock of each node deviates from real time by less than 2 %.
    long since = world.nowMicros() - maxStalenessMicros * 51 / 50;
    for (Change change : of(key).values()) {
      if (change.micros <= since && !isAsNewAs(key, found, change.offset + 1)) {
        throw new Failure(
            "a read saw what was too old: offset "
                + change.offset
                + " was committed long before it read "
                + key
                + "="
                + found);
      }
    }
  }

  private boolean isAsNewAs(String key, @Nullable Versioned seen, long endOffset) {
    if (seen == null) {
      return before(key, endOffset) == null
          || of(key).tailMap(endOffset, true).values().stream()
              .anyMatch(change -> change.value == null);
    }
    requireCommitted(key, seen);
    Long next = of(key).higherKey(seen.offset());
    return next == null || next >= endOffset;
  }

  /** Fails if a read saw a value that was never committed with this version. */
  public void requireCommitted(String key, Versioned seen) {
    if (!Versioned.isSame(seen, before(key, seen.offset() + 1))) {
      throw new Failure("a read saw what is not committed: " + key + "=" + seen);
    }
  }

  /** Returns what a STRONG read of the key must see if it begins now. */
  public Sight sight(String key) {
    return new Sight(of(key).isEmpty() ? 0 : of(key).lastKey() + 1, due.get(key));
  }

  /**
   * The committed state of a key at one moment.
   *
   * @param endOffset the offset after its last change
   * @param due a value that a committed transaction has yet to write; null for none
   */
  public record Sight(long endOffset, @Nullable String due) {}

  /** Fails if a STRONG read saw something older than what was committed when it began. */
  public void requireSeen(String key, @Nullable Versioned found, Sight sight) {
    if (!isAsNewAs(key, found, sight.endOffset)
        || (sight.due != null && sight.due.equals(due.get(key)))) {
      throw new Failure(
          "a read missed what was committed: "
              + key
              + " had "
              + sight
              + " when it began, but it saw "
              + found);
    }
  }
}
