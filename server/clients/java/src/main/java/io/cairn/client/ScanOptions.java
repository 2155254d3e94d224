package io.cairn.client;

import org.jspecify.annotations.Nullable;

/**
 * The keys that a scan returns, and their order. Start from {@link #all()} or {@link #in} and
 * narrow it:
 *
 * <pre>{@code
 * ScanOptions.in(KeyRange.prefix(users)).limit(100).reversed()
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

  /** Checks a limit for which 0 does not mean all. */
  static void requirePositive(int limit) {
    if (limit < 1) {
      throw new IllegalArgumentException("limit must be 1 or more, not " + limit);
    }
  }
}
