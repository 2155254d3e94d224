package io.cairn.replication.core.position;

import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import org.jspecify.annotations.Nullable;

/**
 * The position of a change feed in a range of keys. It means the same on every replica, because all
 * of them have the same committed log.
 *
 * @param keys the keys that the place stands for, watched or not. {@link #UNNAMED} if a node of
 *     release 0.2 made it.
 * @param bound the feed has sent every change below its offset. Its epoch is that of the record
 *     before the offset; 0 at the start of the log.
 * @param crc the CRC of the record before the offset, which depends on all earlier records. It
 *     tells apart two histories with equal epochs, as after a restored backup. 0 if it is unknown.
 * @param copyFrom null if the feed has nothing left to copy. Otherwise the feed is still copying
 *     the store, and has copied the keys below this key.
 * @param isBehindSplit true if the shard was split at the offset, and the keys that moved to the
 *     new shard have a place of their own
 */
public record FeedPosition(
    Range keys, Bound bound, int crc, @Nullable Key copyFrom, boolean isBehindSplit) {

  /** An empty range. Only the metadata can tell the keys of a place that has it. */
  public static final Range UNNAMED = new Range(Key.of(new byte[1]), Key.of(new byte[1]));

  public int shard() {
    return bound.shard();
  }

  public boolean namesKeys() {
    return !keys.isEmpty();
  }

  /** Returns the watched keys that this place stands for. */
  public KeySelection keysOf(KeySelection watched) {
    return watched.and(KeySelection.of(keys));
  }

  public FeedPosition withKeys(Range others) {
    return new FeedPosition(others, bound, crc, copyFrom, isBehindSplit);
  }
}
