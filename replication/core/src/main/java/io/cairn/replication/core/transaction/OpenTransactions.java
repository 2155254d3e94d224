package io.cairn.replication.core.transaction;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.Operation.ByteSource;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The transactions over several shards that are open in a shard's log. These are the parts that are
 * prepared here and lock keys, and this shard's decisions that other shards may not have received
 * yet. Their entries are in the shard's internal key space ({@link Operation.Kind#SYSTEM_PUT}), so
 * every replica has them before it leads.
 *
 * <p>This is the shard's lock table for two-phase commit. The leader asks it whether a read or a
 * write must wait. An operation changes it before that operation is committed, so each change has
 * an undo record, in case the log is truncated.
 *
 * <p>Only the thread that runs the replica's state machine changes this object. Any thread may call
 * the public methods that say so.
 */
public final class OpenTransactions {
  // The first byte of an entry's key, which the transaction's id follows
  private static final byte PREPARED = 1;
  private static final byte DECIDED = 2;

  /** An entry of the shard's internal key space, as the store has it. */
  public record Entry(Key key, Key value) {}

  /**
   * A decision to commit.
   *
   * @param shards the other shards in which the transaction writes
   */
  public record Decision(TransactionId id, List<Integer> shards) {}

  /** The undo record for an operation at this offset. */
  private record Change(long offset, Runnable undo) {}

  /**
   * A transaction part that an accepted operation commits or aborts. That operation may not be in
   * the log yet.
   */
  private record Ended(long offset, TransactionId id, TransactionPart part) {}

  /** The prepared transaction parts that may still commit or abort. */
  private final Map<TransactionId, TransactionPart> prepared = new ConcurrentSkipListMap<>();

  /** The other shards in which each decided transaction writes. */
  private final Map<TransactionId, List<Integer>> decided = new ConcurrentSkipListMap<>();

  /**
   * The transaction parts that lock keys. A part holds its locks until the operation that ends it
   * is in the log, where readers see its writes.
   */
  private final Map<TransactionId, TransactionPart> locking = new ConcurrentSkipListMap<>();

  /** The write locks: for each key, the transaction that may write it. */
  private final Map<Key, TransactionId> writers = new ConcurrentSkipListMap<>();

  /** The key ranges that transaction parts will delete; few parts have any. */
  private final Map<TransactionId, KeySelection> deletedRanges = new ConcurrentSkipListMap<>();

  /** The key ranges that prepared transaction parts have read; few parts have any. */
  private final Map<TransactionId, KeySelection> readRanges = new TreeMap<>();

  /** For each key, the number of prepared transactions that have read it. */
  private final Map<Key, Integer> readers = new TreeMap<>();

  /** The undo records of the operations that are not committed yet, oldest first. */
  private final ArrayDeque<Change> undoLog = new ArrayDeque<>();

  /** The parts that have ended, but keep their locks until {@link #onVisible}. */
  private final ArrayDeque<Ended> ending = new ArrayDeque<>();

  private long preparedBytes;
  private boolean released;
  private volatile boolean noLocks = true;

  /** The offset of the operation that last ended a part; -1 for none. */
  private volatile long lastEndOffset = -1;

  // Operations

  /** Returns the operation that prepares this shard's part of a transaction. */
  public static byte[] prepare(TransactionId id, TransactionPart part) {
    return Operation.systemPut(
        entry(PREPARED, id), ByteSource.of(part.toByteArray()), Operation.NO_CLIENT, 0);
  }

  /**
   * Returns the operation that ends this shard's prepared part of a transaction.
   *
   * @param commits true if the part's writes follow. The operation then has the write id {@link
   *     TransactionId#clientId}, so that the retry window can find them again.
   */
  public static byte[] end(TransactionId id, boolean commits) {
    return Operation.systemDelete(
        entry(PREPARED, id), commits ? id.clientId() : Operation.NO_CLIENT, id.number());
  }

  /**
   * Returns the operation that decides to commit. The writes in the deciding shard follow it.
   *
   * @param shards the other shards in which the transaction writes
   */
  public static byte[] decide(
      TransactionId id, Collection<Integer> shards, long clientId, long sequence) {
    ByteBuffer value = ByteBuffer.allocate(Integer.BYTES * shards.size());
    shards.forEach(value::putInt);
    return Operation.systemPut(
        entry(DECIDED, id), ByteSource.of(value.array()), clientId, sequence);
  }

  /** Returns the operation that forgets a decision, after all other shards have heard it. */
  public static byte[] forget(TransactionId id) {
    return Operation.systemDelete(entry(DECIDED, id), Operation.NO_CLIENT, 0);
  }

  /** Reads an operation that {@link #decide} has made; null for any other operation. */
  public static @Nullable Decision decisionOrNull(byte[] operation) {
    Key entry = Operation.key(operation);
    return Operation.isSystemPut(operation) && kindOf(entry) == DECIDED
        ? new Decision(TransactionId.endOf(entry), shardsOf(Operation.value(operation)))
        : null;
  }

  private static List<Integer> shardsOf(Key decision) {
    ByteBuffer numbers = ByteBuffer.wrap(decision.toByteArray());
    List<Integer> shards = new ArrayList<>();
    while (numbers.hasRemaining()) {
      shards.add(numbers.getInt());
    }
    return List.copyOf(shards);
  }

  private static ByteSource entry(byte kind, TransactionId id) {
    ByteBuffer key = ByteBuffer.allocate(1 + TransactionId.BYTES).put(kind);
    id.writeTo(key);
    return ByteSource.of(key.array());
  }

  // Queries. Any thread.

  /** True if no key is locked. */
  public boolean lockNothing() {
    return noLocks;
  }

  /** True if no key is locked, and every part has ended in a record below this offset. */
  public boolean haveEndedBelow(long offset) {
    return noLocks && lastEndOffset < offset; // in this order: a part ends before it unlocks
  }

  /** True if a prepared transaction may write the key. */
  public boolean mayWrite(Key key) {
    return !noLocks && (writers.containsKey(key) || isClearing(key));
  }

  private boolean isClearing(Key key) {
    return !deletedRanges.isEmpty()
        && deletedRanges.values().stream().anyMatch(ranges -> ranges.contains(key));
  }

  /** Returns the transactions that are prepared and may write one of the keys. */
  public Set<TransactionId> writersOf(KeySelection keys) {
    return noLocks || keys.ranges().isEmpty()
        ? Set.of()
        : locking.entrySet().stream()
            .filter(each -> each.getValue().writesAnyOf(keys))
            .map(Map.Entry::getKey)
            .collect(Collectors.toCollection(TreeSet::new));
  }

  /** True until a reader can see what the transaction has written here. */
  public boolean isLocking(TransactionId id) {
    return locking.containsKey(id);
  }

  /**
   * Returns this shard's part of the transaction; null if it is not prepared here, or has ended.
   */
  public @Nullable TransactionPart preparedOrNull(TransactionId id) {
    return prepared.get(id);
  }

  public List<TransactionId> prepared() {
    return List.copyOf(prepared.keySet());
  }

  /**
   * Returns the other shards in which the transaction writes; null if this shard has not decided to
   * commit, or has forgotten the decision.
   */
  public @Nullable List<Integer> decisionOrNull(TransactionId id) {
    return decided.get(id);
  }

  public List<TransactionId> decided() {
    return List.copyOf(decided.keySet());
  }

  // What the replica asks

  /**
   * True if an operation must wait, because it conflicts with the locks of a prepared transaction.
   */
  public boolean block(byte[] operation) {
    if (noLocks) {
      return false;
    }
    if (Operation.isRangeDelete(operation)) {
      return lockAnyOf(KeySelection.of(Operation.range(operation)));
    }
    if (Operation.changesOneKey(operation)) {
      return lock(Operation.key(operation));
    }
    if (!Operation.isSystemPut(operation) || kindOf(Operation.key(operation)) != PREPARED) {
      return false;
    }
    TransactionPart part = TransactionPart.of(Operation.value(operation));
    return part.writes().stream().anyMatch(this::block)
        || part.reads().stream().anyMatch(this::mayWrite)
        || !writersOf(part.unchanged()).isEmpty();
  }

  /** True if an operation concerns only these keys. */
  public static boolean isWithin(byte[] operation, KeySelection keys) {
    if (Operation.isRangeDelete(operation)) {
      return keys.containsAll(KeySelection.of(Operation.range(operation)));
    }
    if (Operation.isSystemPut(operation) && kindOf(Operation.key(operation)) == PREPARED) {
      return TransactionPart.of(Operation.value(operation)).isWithin(keys);
    }
    return !Operation.changesOneKey(operation) || keys.contains(Operation.key(operation));
  }

  /** True if nothing is prepared or decided. May be called from any thread. */
  public boolean areNone() {
    return noLocks && prepared.isEmpty() && decided.isEmpty();
  }

  /** True if a prepared transaction has read the key, or may write it. */
  public boolean lock(Key key) {
    return !noLocks
        && (mayWrite(key)
            || readers.containsKey(key)
            || readRanges.values().stream().anyMatch(ranges -> ranges.contains(key)));
  }

  private boolean lockAnyOf(KeySelection keys) {
    return !writersOf(keys).isEmpty()
        || readers.keySet().stream().anyMatch(keys::contains)
        || readRanges.values().stream().anyMatch(ranges -> ranges.overlaps(keys));
  }

  /**
   * Returns the memory reserved for the writes of prepared transactions. Those writes must not be
   * refused later.
   */
  public long preparedBytes() {
    return preparedBytes;
  }

  /** True if a transaction has unlocked keys since the last call. */
  public boolean takeReleased() {
    boolean now = released;
    released = false;
    return now;
  }

  // What happens in the log

  /** Loads the entries that the store had when the replica started. */
  public void load(Collection<Entry> entries) {
    for (Entry entry : entries) {
      put(0, entry.key(), entry.value());
    }
    undoLog.clear();
  }

  /**
   * Applies an operation on the shard's internal key space that was accepted here, or came from the
   * leader.
   */
  public void onOperation(long offset, byte[] operation) {
    if (Operation.isSystemPut(operation)) {
      put(offset, Operation.key(operation), Operation.value(operation));
    } else {
      remove(offset, Operation.key(operation));
    }
  }

  private static byte kindOf(Key entry) {
    return entry.array()[entry.position()];
  }

  private void put(long offset, Key entry, Key value) {
    TransactionId id = TransactionId.endOf(entry);
    if (kindOf(entry) == PREPARED) {
      TransactionPart part = TransactionPart.of(value);
      Invariant.check(
          prepared.put(id, part) == null, "a part is prepared once; transaction", id, offset);
      preparedBytes += part.memoryBytes();
      lock(id, part);
      undoLog.add(new Change(offset, () -> undoPrepare(id, part)));
    } else {
      decided.put(id, shardsOf(value));
      undoLog.add(new Change(offset, () -> decided.remove(id)));
    }
  }

  private void undoPrepare(TransactionId id, TransactionPart part) {
    prepared.remove(id);
    preparedBytes -= part.memoryBytes();
    release(id, part);
  }

  private void remove(long offset, Key entry) {
    TransactionId id = TransactionId.endOf(entry);
    if (kindOf(entry) == PREPARED) {
      TransactionPart part = prepared.remove(id);
      if (part != null) {
        preparedBytes -= part.memoryBytes();
        lastEndOffset = offset;
        ending.add(new Ended(offset, id, part));
        undoLog.add(new Change(offset, () -> undoEnd(id, part)));
      }
    } else {
      List<Integer> shards = decided.remove(id);
      if (shards != null) {
        undoLog.add(new Change(offset, () -> decided.put(id, shards)));
      }
    }
  }

  private void undoEnd(TransactionId id, TransactionPart part) {
    prepared.put(id, part);
    preparedBytes += part.memoryBytes();
    if (!ending.removeIf(each -> each.id.equals(id))) {
      lock(id, part);
    }
  }

  private void lock(TransactionId id, TransactionPart part) {
    part.writes().stream()
        .filter(Operation::changesOneKey)
        .forEach(write -> writers.put(Operation.key(write), id));
    KeySelection cleared = part.cleared();
    if (!cleared.ranges().isEmpty()) {
      deletedRanges.put(id, cleared);
    }
    if (!part.unchanged().ranges().isEmpty()) {
      readRanges.put(id, part.unchanged());
    }
    part.reads().forEach(read -> readers.merge(read, 1, Integer::sum));
    locking.put(id, part);
    noLocks = false;
  }

  private void release(TransactionId id, TransactionPart part) {
    part.writes().stream()
        .filter(Operation::changesOneKey)
        .forEach(write -> writers.remove(Operation.key(write), id));
    deletedRanges.remove(id);
    readRanges.remove(id);
    part.reads().forEach(read -> readers.computeIfPresent(read, (key, n) -> n == 1 ? null : n - 1));
    locking.remove(id);
    noLocks = locking.isEmpty();
    released = true;
  }

  /** Notes that readers now see every operation below this offset. */
  public void onVisible(long endOffset) {
    while (!ending.isEmpty() && ending.getFirst().offset < endOffset) {
      Ended ended = ending.removeFirst();
      release(ended.id, ended.part);
    }
  }

  /** Everything below this offset is committed, and is never cut off. */
  public void onCommitted(long endOffset) {
    while (!undoLog.isEmpty() && undoLog.getFirst().offset < endOffset) {
      undoLog.removeFirst();
    }
  }

  /** Everything from this offset on was cut off, or never reached the log. */
  public void cut(long endOffset) {
    while (!undoLog.isEmpty() && undoLog.getLast().offset >= endOffset) {
      undoLog.removeLast().undo.run();
    }
  }
}
