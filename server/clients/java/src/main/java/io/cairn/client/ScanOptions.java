package io.cairn.client;

import io.cairn.api.KeyRanges;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The keys that a scan returns, and their order. Start from {@link #all()} or {@link #in} and
 * narrow it:
 *
 * <pre>{@code
 * ScanOptions.in(KeyRange.prefix("user/")).reversed().after(lastKey).limit(100)
 * }</pre>
 *
 * @param range the keys to scan
 * @param reverse true to scan from the last key to the first
 * @param limit the most entries to return; 0 for all
 * @param level the consistency level; null for the client's default
 * @param after exclusive start of the scan, in its direction; empty for the start of the range
 * @param oneMoment see {@link #atOneMoment()}
 */
public record ScanOptions(
    KeyRange range,
    boolean reverse,
    long limit,
    @Nullable ConsistencyLevel level,
    byte[] after,
    boolean oneMoment) {

  private static final ScanOptions ALL =
      new ScanOptions(KeyRange.all(), false, 0, null, new byte[0]);

  public ScanOptions {
    if (limit < 0) {
      throw new IllegalArgumentException("limit must be 0 (for all) or more, not " + limit);
    }
    if (oneMoment && level != null && level != ConsistencyLevel.STRONG) {
      throw new IllegalArgumentException("a scan of one moment is STRONG, and cannot be " + level);
    }
    after = after.clone();
  }

  /** Creates the options of a scan that sees each shard at a different point in time. */
  public ScanOptions(
      KeyRange range, boolean reverse, long limit, @Nullable ConsistencyLevel level, byte[] after) {
    this(range, reverse, limit, level, after, false);
  }

  /** Every key, forward, at the client's default level. */
  public static ScanOptions all() {
    return ALL;
  }

  /** Every key of a range, forward, at the client's default level. */
  public static ScanOptions in(KeyRange range) {
    return new ScanOptions(range, false, 0, null, new byte[0]);
  }

  /** The same scan from the last key to the first. */
  public ScanOptions reversed() {
    return new ScanOptions(range, true, limit, level, after, oneMoment);
  }

  /**
   * The same scan with a limit of entries.
   *
   * @param newLimit 0 for all
   */
  public ScanOptions limit(long newLimit) {
    return new ScanOptions(range, reverse, newLimit, level, after, oneMoment);
  }

  /** The same scan at a consistency level. */
  public ScanOptions at(ConsistencyLevel newLevel) {
    return new ScanOptions(range, reverse, limit, newLevel, after, oneMoment);
  }

  /**
   * The same scan as a snapshot read, with all keys as they were at one point in time, in however
   * many shards they are. It sees whole transactions, and every STRONG write that was confirmed
   * before it was first read. It is STRONG whatever the client's default, and never conflicts with
   * writers.
   *
   * <p>It never continues on another snapshot. If a node that it needs fails, reading throws a
   * {@link CairnException} with the reason MOMENT_LOST.
   */
  public ScanOptions atOneMoment() {
    return new ScanOptions(range, reverse, limit, level, after, true);
  }

  /** The same scan, starting after a key, such as the last one that an earlier scan returned. */
  public ScanOptions after(byte[] lastKey) {
    return new ScanOptions(range, reverse, limit, level, lastKey, oneMoment);
  }

  /** Like {@link #after(byte[])}, for a key of text. The empty string starts at the beginning. */
  public ScanOptions after(String lastKey) {
    return after(RowText.encode("key", lastKey));
  }

  /** Like {@link #after(byte[])}, for a tuple. The empty tuple starts at the beginning. */
  public ScanOptions after(Tuple lastKey) {
    return after(lastKey.pack());
  }

  /** Returns the same scan, which is STRONG unless it names a level. */
  ScanOptions orStrong() {
    return level == null ? at(ConsistencyLevel.STRONG) : this;
  }

  /** True if a scan without a limit would return this key. */
  boolean selects(byte[] key) {
    int order = Arrays.compareUnsigned(key, after);
    return range.contains(key) && (after.length == 0 || (reverse ? order < 0 : order > 0));
  }

  /**
   * Returns the keys that the scan has passed; null if there can be none.
   *
   * @param lastKey the key at which the scan has stopped; null if it has reached its end
   */
  @Nullable KeyRange coveredOrNull(byte @Nullable [] lastKey, int maxKeyBytes) {
    byte[] start = range.start();
    byte[] end = range.end();
    if (after.length > 0 && reverse) {
      end = end.length == 0 || Arrays.compareUnsigned(after, end) < 0 ? after : end;
    } else if (after.length > 0 && Arrays.compareUnsigned(after, start) >= 0) {
      start = successor(after, maxKeyBytes);
      if (start.length == 0) {
        return null;
      }
    }
    if (lastKey != null) {
      start = reverse ? lastKey : start;
      end = reverse ? end : successor(lastKey, maxKeyBytes);
    }
    return end.length == 0 || Arrays.compareUnsigned(start, end) < 0
        ? KeyRange.between(start, end)
        : null;
  }

  /**
   * Returns the next possible key; empty if there is none. That is normally the key plus a zero
   * byte, but nodes refuse a bound that is longer than {@code maxKeyBytes}.
   */
  private static byte[] successor(byte[] key, int maxKeyBytes) {
    return key.length < maxKeyBytes
        ? Arrays.copyOf(key, key.length + 1)
        : KeyRanges.endOfPrefix(key);
  }

  /** Checks a limit for which 0 does not mean all. */
  static void requirePositive(int limit) {
    if (limit < 1) {
      throw new IllegalArgumentException("limit must be 1 or more, not " + limit);
    }
  }
}
