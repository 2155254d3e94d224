package io.cairn.replication.core.position;

/**
 * A read position in a range of keys: every change of them with a version below {@code offset} has
 * been seen.
 *
 * <p>The versions of a key only grow through splits and merges. So the offset keeps its meaning in
 * whichever shard has the keys later. Epochs do not: they compare only within one shard.
 *
 * @param shard the shard that had the keys then. Its log is committed below the offset.
 * @param epoch an epoch of that shard, not older than the record before the offset
 */
public record Bound(int shard, long epoch, long offset) {

  /**
   * Returns a bound that covers both. Within a shard, the newer epoch may have the lower offset,
   * because a follower learns late what is committed.
   */
  public Bound latest(Bound other) {
    if (shard == other.shard) {
      return new Bound(shard, Math.max(epoch, other.epoch), Math.max(offset, other.offset));
    }
    return offset > other.offset || (offset == other.offset && shard > other.shard) ? this : other;
  }
}
