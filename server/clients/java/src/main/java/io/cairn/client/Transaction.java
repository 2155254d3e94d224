package io.cairn.client;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.common.collect.Maps;
import com.google.common.collect.ObjectArrays;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The transaction that {@link CairnClient#transact} passes to its function. Reads see the store and
 * the transaction's own writes. Its writes are buffered until the function has returned.
 *
 * <p>Thread-safe, so the function may read in parallel. It must wait for its threads, because the
 * transaction ends when the function returns.
 */
public final class Transaction {

  private static final Logger LOG = LoggerFactory.getLogger(Transaction.class);

  /** A write that is not sent yet. */
  private sealed interface Pending {}

  /**
   * @param value null for a delete
   */
  private record Set(byte @Nullable [] value, WriteOption[] options) implements Pending {}

  private record Add(long delta, WriteOption[] options) implements Pending {}

  private final CairnClient client;

  /** The current values of the keys that the function read in its previous run. */
  private final NavigableMap<byte[], Found> known;

  /**
   * Lets only one scan run at a time, because the commit checks each key for changes since the
   * first scan that saw it.
   */
  private final Object scanTurn = new Object();

  // Guarded by this, which is never held during a call to a node
  private final NavigableMap<byte[], Found> read = new TreeMap<>(Arrays::compareUnsigned);
  private final NavigableMap<byte[], Pending> writes = new TreeMap<>(Arrays::compareUnsigned);
  private final List<KeyRange> cleared = new ArrayList<>();
  private final List<Lock> locks = new ArrayList<>();
  private final ScannedRanges scanned = new ScannedRanges();
  private boolean ended;
  private boolean isUsedLate;

  /** The gets and scans in progress. None may be left when the function returns. */
  private int unfinishedReads;

  /**
   * @param value null if the key does not exist
   */
  record Found(@Nullable VersionedValue value) {}

  Transaction(CairnClient client, NavigableMap<byte[], Found> known) {
    this.client = client;
    this.known = known;
  }

  /** Returns the value of a key, or null if the key does not exist. */
  public byte @Nullable [] get(byte[] key) {
    return asRead(() -> currentOrNull(key));
  }

  private byte @Nullable [] currentOrNull(byte[] key) {
    Pending own;
    boolean isCleared;
    synchronized (this) {
      own = writes.get(key);
      isCleared = isIn(cleared, key);
    }
    if (own instanceof Set set) {
      return set.value == null ? null : set.value.clone();
    }
    VersionedValue found = isCleared ? null : read(key).value;
    byte[] stored = found == null ? null : found.value().clone();
    return own instanceof Add add ? sum(stored, add.delta) : stored;
  }

  /** Returns true if a key exists. */
  public boolean exists(byte[] key) {
    return get(key) != null;
  }

  /** Concurrent reads of a key all return the result of the first one to finish. */
  private Found read(byte[] key) {
    synchronized (this) {
      Found earlier = read.get(key);
      if (earlier != null) {
        return earlier;
      }
    }
    Found before = known.get(key);
    Found found = before == null ? new Found(client.get(key, ConsistencyLevel.STRONG)) : before;
    synchronized (this) {
      requireOpen();
      return Objects.requireNonNullElse(read.putIfAbsent(key.clone(), found), found);
    }
  }

  /** Adds to a decimal value. Throws if the value is not a whole number or the sum overflows. */
  private static byte[] sum(byte @Nullable [] stored, long delta) {
    try {
      long number = stored == null ? 0 : Long.parseLong(new String(stored, US_ASCII));
      return Long.toString(Math.addExact(number, delta)).getBytes(US_ASCII);
    } catch (NumberFormatException | ArithmeticException impossible) {
      throw noSum(impossible);
    }
  }

  private static long sum(long first, long second) {
    try {
      return Math.addExact(first, second);
    } catch (ArithmeticException overflow) {
      throw noSum(overflow);
    }
  }

  private static CairnException noSum(RuntimeException cause) {
    return CairnException.of(
        FailureStatus.ofRead(
            Failure.NOT_A_NUMBER,
            "A value that the transaction increments is not a whole number of at most 64 bits, or"
                + " the sum would not be one."),
        cause);
  }

  /** Returns the entries of a range, in key order. They are held in memory. */
  public SortedMap<byte[], byte[]> scan(KeyRange range) {
    return scan(range, Integer.MAX_VALUE);
  }

  /**
   * Returns the first entries of a range, in key order. The transaction depends only on the keys up
   * to the last one returned, so a write after that key is no conflict. With fewer entries than the
   * limit, it depends on all keys of the range.
   *
   * @param limit at least 1
   */
  public SortedMap<byte[], byte[]> scan(KeyRange range, int limit) {
    ScanOptions.requirePositive(limit);
    return asRead(() -> {
      synchronized (scanTurn) {
        return firstEntries(range, limit);
      }
    });
  }

  private SortedMap<byte[], byte[]> firstEntries(KeyRange range, int limit) {
    NavigableMap<byte[], Pending> own = new TreeMap<>(Arrays::compareUnsigned);
    List<KeyRange> hidden;
    synchronized (this) {
      own.putAll(Maps.filterKeys(writes, range::contains));
      hidden = List.copyOf(cleared);
    }
    // Each own write may hide one stored entry, and a clear any number.
    long fetched = hidden.isEmpty() ? (long) limit + own.size() : 0;
    ScanOptions first = ScanOptions.in(range).at(ConsistencyLevel.STRONG).limit(fetched);
    NavigableMap<byte[], byte[]> entries = new TreeMap<>(Arrays::compareUnsigned);
    try (ResumingScan<?, ?, KeyValue> scan = client.openScan(first)) {
      while (entries.size() < limit && scan.hasNext()) {
        KeyValue entry = scan.next();
        if (!isIn(hidden, entry.key()) && !(own.get(entry.key()) instanceof Set)) {
          entries.put(entry.key(), entry.value().value());
        }
      }
      own.forEach((key, write) -> overlay(key, write, entries));
      while (entries.size() > limit) {
        entries.pollLastEntry();
      }
      KeyRange seen =
          entries.size() < limit
              ? range
              : range.through(entries.lastKey(), scan.map().limits().getMaxKeyBytes());
      synchronized (this) {
        requireOpen();
        scanned.add(seen, scan.read());
      }
    }
    // Last, because a sum may throw, and that counts only if the scan was consistent.
    entries.replaceAll(
        (key, value) -> own.get(key) instanceof Add add ? sum(value, add.delta) : value);
    return entries;
  }

  /** Adds the key of an own put, or of an own increment with the number that it starts from. */
  private static void overlay(byte[] key, Pending write, SortedMap<byte[], byte[]> entries) {
    if (!(write instanceof Set set)) {
      entries.putIfAbsent(key.clone(), sum(null, 0));
    } else if (set.value != null) {
      entries.put(key.clone(), set.value.clone());
    }
  }

  /**
   * Sets a key to a value.
   *
   * @param options a time to live, or none
   */
  public synchronized void put(byte[] key, byte[] value, WriteOption... options) {
    boolean keeps = WriteOptions.ofStrong(options).keepsExpiry();
    write(key, new Set(value.clone(), keeps ? keeping(writes.get(key), options) : options));
  }

  /** Returns the options of a put that keeps the expiry that the transaction's own write left. */
  private static WriteOption[] keeping(@Nullable Pending own, WriteOption[] options) {
    if (own instanceof Add add) {
      return ObjectArrays.concat(add.options, WriteOption.keepExpiry());
    }
    if (own instanceof Set set) {
      return set.value == null ? notKeeping(options) : set.options;
    }
    return options;
  }

  private static WriteOption[] notKeeping(WriteOption[] options) {
    return Arrays.stream(options)
        .filter(option -> option != KeepExpiry.KEEP_EXPIRY)
        .toArray(WriteOption[]::new);
  }

  /** Deletes a key. */
  public void delete(byte[] key) {
    write(key, new Set(null, new WriteOption[0]));
  }

  /**
   * Adds to a number, as {@link CairnClient#increment} does. This is not a read, so a concurrent
   * increment does not make the function run again.
   *
   * @param options a time to live applies only if the key does not exist yet
   */
  public synchronized void increment(byte[] key, long delta, WriteOption... options) {
    requireOpen();
    Pending own = writes.get(key);
    write(
        key,
        switch (own) {
          case Add add -> new Add(sum(add.delta, delta), add.options);
          case Set set ->
              new Set(sum(set.value, delta), set.value == null ? notKeeping(options) : set.options);
          case null ->
              isIn(cleared, key) ? new Set(sum(null, delta), options) : new Add(delta, options);
        });
  }

  private synchronized void write(byte[] key, Pending write) {
    requireOpen();
    writes.put(key.clone(), write);
  }

  /** Deletes all keys of a range. */
  public synchronized void clear(KeyRange range) {
    requireOpen();
    writes.keySet().removeIf(range::contains);
    cleared.add(range);
  }

  private static boolean isIn(List<KeyRange> ranges, byte[] key) {
    return ranges.stream().anyMatch(range -> range.contains(key));
  }

  /**
   * Writes only if the lock is still held at the commit. Otherwise the transaction writes nothing
   * and fails with the reason LOCK_LOST.
   */
  public synchronized void guardedBy(Lock lock) {
    requireOpen();
    locks.add(lock);
  }

  private <R extends @Nullable Object> R asRead(Supplier<R> reading) {
    synchronized (this) {
      requireOpen();
      unfinishedReads++;
    }
    try {
      return reading.get();
    } finally {
      synchronized (this) {
        unfinishedReads--;
      }
    }
  }

  private synchronized void requireOpen() {
    if (ended) {
      IllegalStateException late =
          new IllegalStateException(
              "The transaction has ended: its function must wait for all work that uses it.");
      if (!isUsedLate) { // a future that nobody joins would swallow the exception
        LOG.error("Work was left out of a transaction.", late);
      }
      isUsedLate = true;
      throw late;
    }
  }

  /** Returns the time that a key has left, as it was read; 0 if it is absent or never expires. */
  long ttlMillis(byte[] key) {
    VersionedValue found = read(key).value;
    return found == null ? 0 : found.ttlMillis();
  }

  // Committing; used by Transactions. Nothing changes the reads and writes after the end.

  synchronized void end() {
    ended = true;
    isUsedLate |= unfinishedReads > 0;
  }

  /** True if another thread was reading at the end, or has used the transaction since. */
  synchronized boolean isUsedLate() {
    return isUsedLate;
  }

  boolean onlyReads() {
    return writes.isEmpty() && cleared.isEmpty();
  }

  /** True if the function has read one key at most, and writes nothing. */
  boolean needsNoCheck(boolean withWrites) {
    boolean writesNothing = !withWrites || onlyReads();
    return writesNothing && locks.isEmpty() && scanned.isEmpty() && read.size() <= 1;
  }

  /** Returns the sentence that tells how a transaction like this one can avoid its conflicts. */
  String adviceOnConflicts() {
    if (scanned.isEmpty()) {
      return onlyReads()
          ? "To read keys at one moment without conflicts, get them in one txn()."
          : "Read fewer keys, or take a lock first.";
    }
    return onlyReads()
        ? "To read a range without conflicts, scan it with ScanOptions.atOneMoment() or"
            + " entryStreamAtOneMoment(), outside of a transaction."
        : "Give the scan a limit, or take a lock first.";
  }

  int locks() {
    return locks.size();
  }

  /**
   * Returns the request that checks the reads and applies the writes. The lock checks come first.
   *
   * @param withWrites false to check only
   */
  Txn request(boolean withWrites) {
    Txn txn = new Txn();
    locks.forEach(txn::guardedBy);
    read.forEach((key, found) -> {
      if (found.value == null) {
        txn.ifAbsent(key);
      } else {
        txn.ifVersion(key, found.value.version());
      }
    });
    txn.ifUnchanged(scanned);
    if (withWrites) {
      cleared.forEach(txn::clear);
      writes.forEach((key, write) -> {
        switch (write) {
          case Add add -> txn.increment(key, add.delta, add.options);
          case Set set when set.value != null -> txn.put(key, set.value, set.options);
          case Set _ -> txn.delete(key);
        }
      });
    }
    return txn;
  }

  /** Returns the value and version that a commit gave its only key; null if they are unknown. */
  @Nullable Found writtenOrNull(byte[] key, TxnResult result) {
    long version =
        result.versions().size() == 1 ? result.versions().get(0) : TxnResult.UNKNOWN_VERSION;
    return writes.get(key) instanceof Set set && version != TxnResult.UNKNOWN_VERSION
        ? new Found(set.value == null ? null : new VersionedValue(set.value, version, 0))
        : null;
  }

  /**
   * Returns the current values that a failed commit reports, so the next run need not read them.
   */
  NavigableMap<byte[], Found> learned(TxnResult result) {
    NavigableMap<byte[], Found> newest = new TreeMap<>(Arrays::compareUnsigned);
    int index = locks.size();
    if (!result.checked().isEmpty()) {
      for (byte[] key : read.keySet()) {
        newest.put(key, new Found(result.checked().get(index++)));
      }
    }
    return newest;
  }
}
