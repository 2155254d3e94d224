package io.cairn.client;

import java.util.List;

/**
 * Changes that arrived together. There may be none: then only the cursor has moved on.
 *
 * @param changes the changes; those of the same key are in commit order
 * @param cursor the place after these changes, and after all earlier ones. A watch that begins
 *     {@linkplain WatchOptions#from from it} misses nothing and repeats nothing. A key range and a
 *     few bytes for each shard; not copied, so do not change it.
 * @param isCopying true until the existing keys that {@link WatchOptions#snapshotFirst} asks for
 *     have all been delivered
 */
public record ChangeBatch(List<Change> changes, byte[] cursor, boolean isCopying) {

  @Override
  public boolean equals(Object other) {
    return other instanceof ChangeBatch that
        && isCopying == that.isCopying
        && changes.equals(that.changes)
        && java.util.Arrays.equals(cursor, that.cursor);
  }

  @Override
  public int hashCode() {
    return java.util.Arrays.hashCode(cursor);
  }

  @Override
  public String toString() {
    return "ChangeBatch" + changes;
  }
}
