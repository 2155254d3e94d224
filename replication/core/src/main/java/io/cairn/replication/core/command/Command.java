package io.cairn.replication.core.command;

import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.replication.core.record.Operation.ByteSource;
import io.cairn.replication.core.replica.PendingTail.Entry;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * An atomic group of checks, reads and writes, which takes effect at one point in the order of all
 * writes. It is the form in which a node runs a transaction. A conditional put, a conditional
 * delete and an increment are commands with one key.
 *
 * @param checks all must hold, or nothing is written
 * @param gets keys whose values from before the writes are returned
 * @param writes the changes. Clears (range deletes) come first, and no other key is written twice
 * @param scanned key ranges that the client has scanned, and that must not have changed since. They
 *     count as one more check, the last.
 * @param read for each part of the scanned ranges, the log offset up to which the scan saw its
 *     changes. A scanned key for which it has no offset counts as changed.
 * @param fence a condition that is not about keys, such as a restore's lease, and is part of that
 *     last check. The shard of the {@link #decidingKey} tests it at the moment at which it orders
 *     the writes. Null for none.
 */
public record Command(
    List<Check> checks,
    List<Key> gets,
    List<Write> writes,
    List<Range> scanned,
    Frontier read,
    @Nullable BooleanSupplier fence) {

  /**
   * The number that is reported as the failed check if {@link Write.Kind#EXTEND_EXPIRY} changes
   * nothing, because the key already lives longer. Checks are numbered from 1, and such a command
   * has exactly one, so 2 is free for this purpose.
   */
  public static final int LIVES_LONGER = 2;

  /** A command without a fence. */
  public Command(
      List<Check> checks, List<Key> gets, List<Write> writes, List<Range> scanned, Frontier read) {
    this(checks, gets, writes, scanned, read, null);
  }

  /** A command that has scanned nothing. */
  public Command(List<Check> checks, List<Key> gets, List<Write> writes) {
    this(checks, gets, writes, List.of(), Frontier.EMPTY);
  }

  /**
   * A condition on the state of a key.
   *
   * @param version only for {@link Is#VERSION}
   * @param value only for {@link Is#VALUE}
   * @param bounds only for {@link Is#SUM_WITHIN}
   */
  public record Check(Is is, Key key, long version, Key value, StoredNumber.Bounds bounds) {

    private Check(Is is, Key key, long version, Key value) {
      this(is, key, version, value, StoredNumber.Bounds.NONE);
    }

    /** The kinds of conditions. */
    public enum Is {
      ABSENT,
      PRESENT,
      VERSION,
      VALUE,
      /** The bounds of an increment. Never in a command that spans several shards. */
      SUM_WITHIN
    }

    public static Check absent(Key key) {
      return new Check(Is.ABSENT, key, 0, Key.EMPTY);
    }

    public static Check present(Key key) {
      return new Check(Is.PRESENT, key, 0, Key.EMPTY);
    }

    public static Check version(Key key, long version) {
      return new Check(Is.VERSION, key, version, Key.EMPTY);
    }

    public static Check value(Key key, Key value) {
      return new Check(Is.VALUE, key, 0, value);
    }

    public static Check sumWithin(Key key, StoredNumber.Bounds bounds) {
      return new Check(Is.SUM_WITHIN, key, 0, Key.EMPTY, bounds);
    }

    boolean holds(@Nullable Entry newest) {
      return switch (is) {
        case ABSENT -> newest == null;
        case PRESENT -> newest != null;
        case VERSION -> newest != null && newest.offset() == version;
        case VALUE -> newest != null && newest.value().equals(value);
        case SUM_WITHIN -> !bounds.areBrokenBy(newest == null ? null : newest.value());
      };
    }
  }

  /**
   * A change of one key, or of a range.
   *
   * @param key for a clear, the first key of its range
   * @param end only for a clear: the end of its range
   * @param value only for a put
   * @param delta only for an increment
   * @param ttlMillis 0 for no expiry
   * @param keepsExpiry true if an existing key keeps its expiry, so that {@code ttlMillis} applies
   *     only if the write creates the key
   */
  public record Write(
      Kind kind,
      Key key,
      Key end,
      ByteSource value,
      long delta,
      long ttlMillis,
      boolean keepsExpiry) {

    /** The kinds of writes. */
    public enum Kind {
      PUT,
      DELETE,
      INCREMENT,
      CLEAR,
      /** Puts the key's value again, with another expiry. Only in {@link Command#ofExpiry}. */
      SET_EXPIRY,
      /** Like {@link #SET_EXPIRY}, unless the key would live that long anyway. */
      EXTEND_EXPIRY
    }

    public static Write put(Key key, ByteSource value, long ttlMillis) {
      return put(key, value, ttlMillis, false);
    }

    public static Write put(Key key, ByteSource value, long ttlMillis, boolean keepsExpiry) {
      return new Write(Kind.PUT, key, Key.EMPTY, value, 0, ttlMillis, keepsExpiry);
    }

    public static Write delete(Key key) {
      return new Write(Kind.DELETE, key, Key.EMPTY, Key.EMPTY, 0, 0, false);
    }

    public static Write increment(Key key, long delta, long ttlMillis) {
      return new Write(Kind.INCREMENT, key, Key.EMPTY, Key.EMPTY, delta, ttlMillis, true);
    }

    public static Write clear(Range range) {
      return new Write(Kind.CLEAR, range.start(), range.end(), Key.EMPTY, 0, 0, false);
    }

    /** Returns the keys that it changes. */
    public Range keys() {
      return kind == Kind.CLEAR ? new Range(key, end) : Range.only(key);
    }

    boolean clears(Key other) {
      return kind == Kind.CLEAR && keys().contains(other);
    }
  }

  /**
   * Returns a command that changes the expiry of the check's key, if the key exists and the check
   * holds.
   *
   * @param ttlMillis 0 for no expiry
   */
  public static Command ofExpiry(Check check, long ttlMillis, boolean onlyExtends) {
    Write.Kind kind = onlyExtends ? Write.Kind.EXTEND_EXPIRY : Write.Kind.SET_EXPIRY;
    Write write = new Write(kind, check.key, Key.EMPTY, Key.EMPTY, 0, ttlMillis, false);
    return new Command(List.of(check), List.of(), List.of(write));
  }

  public Command fencedBy(BooleanSupplier condition) {
    return new Command(checks, gets, writes, scanned, read, condition);
  }

  /** True if the command has a fence whose condition does not hold now. */
  boolean isFencedOff() {
    return fence != null && !fence.getAsBoolean();
  }

  /**
   * True for a command of {@link #ofExpiry}. It changes only the expiry, but is logged as a put, so
   * it must look up the key's value and write it again.
   */
  boolean keepsValue() {
    return writes.size() == 1
        && (writes.getFirst().kind == Write.Kind.SET_EXPIRY
            || writes.getFirst().kind == Write.Kind.EXTEND_EXPIRY);
  }

  /**
   * Returns the command's first key. Its shard, the <i>deciding shard</i>, receives the command
   * from the client, and logs the commit decision if the command spans several shards.
   */
  public Key decidingKey() {
    if (!checks.isEmpty()) {
      return checks.get(0).key;
    }
    if (!gets.isEmpty()) {
      return gets.get(0);
    }
    if (!writes.isEmpty()) {
      return writes.getFirst().key;
    }
    return scanned.isEmpty() ? Key.EMPTY : scanned.getFirst().start();
  }

  /** Returns the smallest range with all keys that the command reads or writes. */
  public Range hull() {
    Range hull = Range.only(decidingKey());
    for (Check check : checks) {
      hull = hull.contains(check.key) ? hull : hull.hull(Range.only(check.key));
    }
    for (Key key : gets) {
      hull = hull.contains(key) ? hull : hull.hull(Range.only(key));
    }
    for (Write write : writes) {
      hull = hull.hull(write.keys());
    }
    for (Range range : scanned) {
      hull = range.isEmpty() ? hull : hull.hull(range);
    }
    return hull;
  }

  /**
   * Returns the keys whose current state the command needs: first those of the checks, then those
   * of the gets, then those of the writes that keep an existing key's expiry. Increments are among
   * the last.
   */
  List<Key> lookedUp() {
    List<Key> keys = new ArrayList<>();
    checks.forEach(check -> keys.add(check.key));
    keys.addAll(gets);
    for (Write write : writes) {
      if (write.keepsExpiry) {
        keys.add(write.key);
      }
    }
    return keys;
  }

  /**
   * True if the command needs the value of a {@link #lookedUp} key, not just its version.
   *
   * @param index the key's position in that list
   */
  boolean needsValue(int index) {
    if (index < checks.size()) {
      Check.Is is = checks.get(index).is;
      return is == Check.Is.VALUE || is == Check.Is.SUM_WITHIN || keepsValue();
    }
    int write = index - checks.size() - gets.size();
    return write < 0
        || writes.stream().filter(Write::keepsExpiry).toList().get(write).kind != Write.Kind.PUT;
  }

  boolean hasIncrements() {
    return writes.stream().anyMatch(write -> write.kind == Write.Kind.INCREMENT);
  }

  KeySelection scannedKeys() {
    return KeySelection.of(scanned);
  }
}
