package io.cairn.client;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.common.collect.Maps;
import com.google.common.collect.ObjectArrays;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.client.ReadSet.Found;
import io.cairn.client.ReadSet.OneKey;
import io.cairn.client.ReadSet.Subject;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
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

  private final TransactionReads source;

  /**
   * Lets only one scan run at a time, because the commit checks each key for changes since the
   * first scan that saw it.
   */
  private final Object scanTurn = new Object();

  // Guarded by this, which is never held during a call to a node
  private final ReadSet read = new ReadSet();
  private final NavigableMap<byte[], Pending> writes = new TreeMap<>(Arrays::compareUnsigned);
  private final List<KeyRange> cleared = new ArrayList<>();
  private final List<Lock> locks = new ArrayList<>();
  private boolean ended;
  private boolean isUsedLate;

  /** The gets and scans in progress. None may be left when the function returns. */
  private int unfinishedReads;

  Transaction(TransactionReads source) {
    this.source = source;
  }

  /** Returns the value of a key, or null if the key does not exist. */
  public byte @Nullable [] get(byte[] key) {
    return multiGet(List.of(key)).getFirst();
  }

  /** Returns true if a key exists. */
  public boolean exists(byte[] key) {
    return get(key) != null;
  }

  /**
   * Returns the values of several keys in the same order, with null for keys that do not exist. It
   * takes one round trip.
   *
   * @param keys at most as many as the node's limits allow, 1,000 by default
   */
  public List<byte @Nullable []> multiGet(List<byte[]> keys) {
    return asRead(() -> {
      List<OneKey> unread = unread(keys);
      return current(keys, source.fetch(unread));
    });
  }

  private synchronized List<OneKey> unread(List<byte[]> keys) {
    return keys.stream()
        .filter(key -> dependsOnStore(key) && read.foundOrNull(key) == null)
        .map(OneKey::new)
        .distinct()
        .toList();
  }

  /** Once this is false for a key, it stays false. */
  private boolean dependsOnStore(byte[] key) {
    return !(writes.get(key) instanceof Set) && !isIn(cleared, key);
  }

  private synchronized List<byte @Nullable []> current(
      List<byte[]> keys, Map<OneKey, Found> fetched) {
    requireOpen();
    fetched.forEach((key, found) -> read.add(key.bytes().toByteArray(), found));
    List<byte @Nullable []> values = new ArrayList<>(keys.size());
    keys.forEach(key -> values.add(currentOrNull(key)));
    return Collections.unmodifiableList(values);
  }

  private byte @Nullable [] currentOrNull(byte[] key) {
    Pending own = writes.get(key);
    if (own instanceof Set set) {
      return set.value == null ? null : set.value.clone();
    }
    VersionedValue found =
        dependsOnStore(key) ? Objects.requireNonNull(read.foundOrNull(key)).value() : null;
    byte[] stored = found == null ? null : found.value().clone();
    return own instanceof Add add ? sum(stored, add.delta) : stored;
  }

  /**
   * Reads a key from the store, with its time to live, and without waiting for a turn. Must be the
   * function's first use of the key.
   */
  @Nullable VersionedValue getAtOnce(byte[] key) {
    Found found = source.fetchAtOnce(new OneKey(key));
    synchronized (this) {
      read.add(key, found);
    }
    return found.value();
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
    return scan(ScanOptions.in(range));
  }

  /**
   * Returns the first entries of a range, in key order. Like {@link #scan(ScanOptions)}.
   *
   * @param limit at least 1
   */
  public SortedMap<byte[], byte[]> scan(KeyRange range, int limit) {
    ScanOptions.requirePositive(limit);
    return scan(ScanOptions.in(range).limit(limit));
  }

  /**
   * Returns the entries that the options select, in the direction of the scan. They are held in
   * memory.
   *
   * <p>The transaction depends only on the keys from the start of the scan up to the last one
   * returned, so a write elsewhere is no conflict. With fewer entries than the limit, it depends on
   * all keys up to the end of the range.
   *
   * @throws IllegalArgumentException if the options ask for a snapshot read, or for a level other
   *     than STRONG
   */
  public SortedMap<byte[], byte[]> scan(ScanOptions options) {
    if (options.oneMoment() || options.orStrong().level() != ConsistencyLevel.STRONG) {
      throw new IllegalArgumentException(
          "A scan in a transaction is STRONG, and of the same moment as its other reads: leave out "
              + (options.oneMoment() ? "atOneMoment()" : options.level())
              + ".");
    }
    return asRead(() -> {
      source.awaitIfBusy(new ReadSet.Scan(options));
      synchronized (scanTurn) {
        return firstEntries(options.orStrong());
      }
    });
  }

  private SortedMap<byte[], byte[]> firstEntries(ScanOptions options) {
    NavigableMap<byte[], Pending> own = new TreeMap<>(Arrays::compareUnsigned);
    List<KeyRange> hidden;
    synchronized (this) {
      own.putAll(Maps.filterKeys(writes, options::selects));
      hidden = List.copyOf(cleared);
    }
    long limit = options.limit() == 0 ? Long.MAX_VALUE : options.limit();
    // Each own write may hide one stored entry, and a clear any number.
    long fetched = hidden.isEmpty() && limit < Integer.MAX_VALUE ? limit + own.size() : 0;
    Comparator<byte[]> ascending = Arrays::compareUnsigned;
    NavigableMap<byte[], byte[]> entries =
        new TreeMap<>(options.reverse() ? ascending.reversed() : ascending);
    try (ResumingScan<?, ?, KeyValue> scan = source.client().openScan(options.limit(fetched))) {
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
          options.coveredOrNull(
              entries.size() < limit ? null : entries.lastKey(),
              scan.map().limits().getMaxKeyBytes());
      synchronized (this) {
        requireOpen();
        if (seen != null) {
          read.add(new ReadSet.Scan(options), seen, scan.read());
        }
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

  /**
   * Deletes all keys of a range.
   *
   * @throws IllegalArgumentException if an empty prefix or empty bounds would select every key
   */
  public synchronized void clear(KeyRange range) {
    requireOpen();
    if (!range.forClear().endsAtItsStart()) {
      writes.keySet().removeIf(range::contains);
      cleared.add(range);
    }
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
    return writesNothing && locks.isEmpty() && read.isSingleRead();
  }

  /** Returns the sentence that tells how a transaction like this one can avoid its conflicts. */
  String adviceOnConflicts() {
    if (!read.hasScans()) {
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
    read.addChecks(txn);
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

  /** Returns the reads that the transaction's own writes change. */
  List<Subject> changedReads() {
    return read.changedBy(
        key -> writes.containsKey(key) || isIn(cleared, key),
        range ->
            cleared.stream().anyMatch(range::overlaps)
                || writes.keySet().stream().anyMatch(range::contains));
  }

  /** Returns the value and version that a commit gave a key; null if they are unknown. */
  @Nullable Found writtenOrNull(Subject subject, TxnResult result) {
    if (!(subject instanceof OneKey(var bytes)
        && writes.get(bytes.toByteArray()) instanceof Set set)) {
      return null;
    }
    int index = cleared.size() + writes.headMap(bytes.toByteArray()).size();
    long version =
        index < result.versions().size() ? result.versions().get(index) : TxnResult.UNKNOWN_VERSION;
    return version == TxnResult.UNKNOWN_VERSION
        ? null
        : new Found(set.value == null ? null : new VersionedValue(set.value, version, 0), true);
  }

  /** Returns the read that has made a commit fail; null if that is not known. */
  @Nullable Subject conflictOrNull(TxnResult result) {
    return read.subjectOrNull(result.failedCheck() - 1 - locks.size());
  }

  /** Returns the current values that a failed commit reports. */
  Map<OneKey, Found> learned(TxnResult result) {
    List<@Nullable VersionedValue> checked = result.checked();
    return checked.isEmpty()
        ? Map.of()
        : read.learned(checked.subList(locks.size(), checked.size()));
  }
}
