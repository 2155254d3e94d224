package io.cairn.replication.core.transaction;

import io.cairn.replication.core.record.Key;
import java.nio.ByteBuffer;

/**
 * Identifies a transaction over several shards.
 *
 * @param shard the shard that decides whether the transaction commits
 * @param epoch the epoch of that shard's leader. Only this leader can decide to commit.
 * @param number counts the transactions of the leader's process
 */
public record TransactionId(int shard, long epoch, long number)
    implements Comparable<TransactionId> {
  static final int BYTES = Integer.BYTES + 2 * Long.BYTES;

  @Override
  public int compareTo(TransactionId other) {
    // Avoids a Comparator, because each lookup of a transaction compares several times.
    int byShard = Integer.compare(shard, other.shard);
    int byEpoch = byShard != 0 ? byShard : Long.compare(epoch, other.epoch);
    return byEpoch != 0 ? byEpoch : Long.compare(number, other.number);
  }

  /**
   * Returns a client id for the leader that made this id. With {@link #number} it is a write id.
   * Real clients draw theirs at random, and the mask keeps it away from small, chosen numbers.
   */
  public long clientId() {
    return (long) shard << Integer.SIZE ^ epoch ^ 0x9E3779B97F4A7C15L;
  }

  void writeTo(ByteBuffer buffer) {
    buffer.putInt(shard).putLong(epoch).putLong(number);
  }

  /**
   * @param key a key that ends with the id
   */
  static TransactionId endOf(Key key) {
    ByteBuffer buffer = ByteBuffer.wrap(key.array(), key.position() + key.length() - BYTES, BYTES);
    return new TransactionId(buffer.getInt(), buffer.getLong(), buffer.getLong());
  }
}
