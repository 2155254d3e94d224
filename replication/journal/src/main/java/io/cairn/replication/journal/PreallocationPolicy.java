package io.cairn.replication.journal;

/**
 * Decides how much of a log's preallocated space is filled with zeros, rather than only allocated.
 * With zeros, an fsync need not update the file's metadata, but the disk writes every byte twice.
 * That pays off only while the group commits are small.
 */
final class PreallocationPolicy {
  /** Writing this much takes about as long as a change of the metadata. */
  static final int LARGE_GROUP_BYTES = 64 << 10;

  /** The average is of about this many groups. */
  private static final int GROUPS = 16;

  /**
   * A group counts with at most this size, so that a single large value does not change the
   * decision.
   */
  private static final int MAX_COUNTED_BYTES = GROUPS / 2 * LARGE_GROUP_BYTES;

  private long averageBytes;

  /** The bytes since the groups were last large; 0 while they are. */
  private volatile long smallBytes = Long.MAX_VALUE / 2;

  /** Returns true if zeros are wanted again from now on. Called on the log thread. */
  boolean onGroup(long bytes) {
    averageBytes += (Math.min(bytes, MAX_COUNTED_BYTES) - averageBytes) / GROUPS;
    long before = smallBytes;
    smallBytes = averageBytes >= LARGE_GROUP_BYTES ? 0 : before + bytes;
    return before == 0 && smallBytes > 0;
  }

  /**
   * The most zeros ahead. They grow slowly, because a bulk load may only pause. May be called from
   * any thread.
   */
  long limitBytes(long leastBytes) {
    long small = smallBytes;
    return small == 0 ? 0 : Math.max(leastBytes, small);
  }
}
