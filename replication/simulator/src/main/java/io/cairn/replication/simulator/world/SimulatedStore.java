package io.cairn.replication.simulator.world;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.core.replica.ExpirySweep;
import io.cairn.replication.core.replica.PendingTail;
import io.cairn.replication.core.replica.ShardClock;
import io.cairn.replication.core.transaction.OpenTransactions;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The store of a replica as a map. After a crash it has what was flushed, and perhaps some of the
 * records that were applied since.
 */
public class SimulatedStore {

  /**
   * A value and the offset of the operation that wrote it.
   *
   * @param expiryMillis 0 if the key does not expire
   */
  public record Versioned(String value, long offset, long expiryMillis) {

    /** Returns null if the key is absent or deleted. */
    public static @Nullable Versioned ofOrNull(PendingTail.@Nullable Entry entry) {
      return entry == null || entry.deleted()
          ? null
          : new Versioned(Keys.text(entry.value()), entry.offset(), entry.expiryMillis());
    }

    public PendingTail.Entry entry() {
      return new PendingTail.Entry(offset, false, 0, expiryMillis, Key.of(value.getBytes(UTF_8)));
    }

    /** True if both are the same write, or both are absent. A merge changes the expiry time. */
    public static boolean isSame(@Nullable Versioned one, @Nullable Versioned other) {
      if (one == null || other == null) {
        return Objects.equals(one, other);
      }
      return one.offset == other.offset && one.value.equals(other.value);
    }

    @Override
    public String toString() {
      return value + "@" + offset;
    }
  }

  private static final Comparator<ExpirySweep.Deadline> BY_TIME =
      Comparator.comparingLong(ExpirySweep.Deadline::millis)
          .thenComparing(ExpirySweep.Deadline::key);

  /**
   * The prefix of the shard's system entries, which hold its open transactions. They sort after all
   * keys.
   */
  private static final String SYSTEM = "\uffff";

  private final NavigableMap<String, Versioned> entries = new TreeMap<>();
  private long appliedOffset;
  private ShardClock.Mark clock = ShardClock.Mark.NONE;

  private Map<String, Versioned> flushedEntries = Map.of();
  private ShardClock.Mark flushedClock = ShardClock.Mark.NONE;
  private long flushedOffset;
  private boolean isFlushPostponed;
  private final ArrayDeque<LogRecord> unflushed = new ArrayDeque<>();

  public void apply(LogRecord record) {
    applyTo(entries, record);
    clock = clockOf(record, clock);
    appliedOffset = record.endOffset();
    unflushed.addLast(record);
  }

  public static void applyTo(NavigableMap<String, Versioned> entries, LogRecord record) {
    applyTo(entries, record, Long.MAX_VALUE);
  }

  /** Applies the operations below an offset. */
  public static void applyTo(
      NavigableMap<String, Versioned> entries, LogRecord record, long endOffset) {
    OperationCursor cursor = new OperationCursor().wrap(record);
    while (cursor.next() && cursor.offset() < endOffset) {
      String key = Keys.keyOf(cursor);
      String value = Keys.valueOf(cursor);
      switch (cursor.kind()) {
        case PUT -> entries.put(key, new Versioned(value, cursor.offset(), cursor.expiryMillis()));
        case IMPORT ->
            entries.put(key, new Versioned(value, cursor.importedVersion(), cursor.expiryMillis()));
        case DELETE -> entries.remove(key);
        case DELETE_RANGE -> entries.subMap(key, value.isEmpty() ? SYSTEM : value).clear();
        case CLOCK -> checkDeadlines(entries, cursor.expiryMillis());
        case SYSTEM_PUT ->
            entries.put(
                systemKey(cursor),
                new Versioned(
                    bytes(cursor.array(), cursor.valuePosition(), cursor.valueLength()),
                    cursor.offset(),
                    0));
        case SYSTEM_DELETE -> entries.remove(systemKey(cursor));
        case KEEP_RANGE -> {
          entries.headMap(key, false).clear();
          if (!value.isEmpty()) {
            entries.subMap(value, true, SYSTEM, false).clear();
          }
        }
        case NO_OP -> {}
      }
    }
  }

  private static String systemKey(OperationCursor cursor) {
    return SYSTEM + bytes(cursor.array(), cursor.keyPosition(), cursor.keyLength());
  }

  private static String bytes(byte[] array, int position, int length) {
    return new String(array, position, length, ISO_8859_1);
  }

  /** Returns the shard's system entries. */
  public List<OpenTransactions.Entry> transactions() {
    return entries.tailMap(SYSTEM, true).entrySet().stream()
        .map(entry ->
            new OpenTransactions.Entry(
                Key.of(entry.getKey().substring(1).getBytes(ISO_8859_1)),
                Key.of(entry.getValue().value().getBytes(ISO_8859_1))))
        .toList();
  }

  /** Returns the entries without the shard's system entries. */
  public static NavigableMap<String, Versioned> keysOf(NavigableMap<String, Versioned> entries) {
    return entries.headMap(SYSTEM, false);
  }

  /**
   * Fails if a key still exists whose expiry time is at or before {@code forgotten}. The store
   * forgets those deadlines, so the key would never expire.
   */
  private static void checkDeadlines(NavigableMap<String, Versioned> entries, long forgotten) {
    entries.forEach((key, entry) -> {
      if (entry.expiryMillis() != 0 && entry.expiryMillis() <= forgotten) {
        throw new Failure("E2: " + key + " was forgotten and will never expire: " + entry);
      }
    });
  }

  private static ShardClock.Mark clockOf(LogRecord record, ShardClock.Mark before) {
    ShardClock.Mark newest = before;
    OperationCursor cursor = new OperationCursor().wrap(record);
    while (cursor.next()) {
      if (cursor.hasClock()) {
        newest = new ShardClock.Mark(cursor.expiryMillis(), record.timestampMillis());
      }
    }
    return newest;
  }

  public ShardClock.Mark clock() {
    return clock;
  }

  public List<ExpirySweep.Deadline> deadlines(
      ExpirySweep.@Nullable Deadline after, long untilMillis, int limit) {
    return entries.entrySet().stream()
        .filter(entry -> entry.getValue().expiryMillis() != 0)
        .filter(entry -> entry.getValue().expiryMillis() <= untilMillis)
        .map(entry ->
            new ExpirySweep.Deadline(
                entry.getValue().expiryMillis(), Key.of(entry.getKey().getBytes(UTF_8))))
        .sorted(BY_TIME)
        .filter(deadline -> after == null || BY_TIME.compare(deadline, after) > 0)
        .limit(limit)
        .toList();
  }

  public void flush() {
    if (isFlushPostponed) {
      return;
    }
    flushedEntries = Map.copyOf(entries);
    flushedOffset = appliedOffset;
    flushedClock = clock;
    unflushed.clear();
  }

  /** Copies what was flushed. */
  public void copyTo(SimulatedStore copy) {
    copy.install(flushedEntries, flushedOffset, flushedClock);
  }

  public void crash(Chance chance) {
    entries.clear();
    entries.putAll(flushedEntries);
    appliedOffset = flushedOffset;
    clock = flushedClock;
    int survived = isFlushPostponed || chance.coin() ? 0 : chance.between(0, unflushed.size());
    isFlushPostponed = false;
    ArrayDeque<LogRecord> applied = new ArrayDeque<>(unflushed);
    unflushed.clear();
    for (int i = 0; i < survived; i++) {
      apply(applied.removeFirst());
    }
    flush();
  }

  /** Flushes nothing until the next crash. A real store flushes far more rarely than this one. */
  public void postponeFlush() {
    isFlushPostponed = true;
  }

  public @Nullable Versioned get(String key) {
    return entries.get(key);
  }

  Map<String, Versioned> copy() {
    return new TreeMap<>(entries);
  }

  public NavigableMap<String, Versioned> entries() {
    return entries;
  }

  /** Replaces the entries by those of another replica, and flushes them. */
  public void install(
      Map<String, Versioned> other, long otherAppliedOffset, ShardClock.Mark otherClock) {
    entries.clear();
    entries.putAll(other);
    appliedOffset = otherAppliedOffset;
    clock = otherClock;
    flush();
  }

  public long appliedOffset() {
    return appliedOffset;
  }

  public long flushedOffset() {
    return flushedOffset;
  }
}
