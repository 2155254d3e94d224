package io.cairn.api;

import java.util.zip.CRC32C;

/**
 * The shard of a key in a cluster of release 149962e, which hashed its keys.
 *
 * @deprecated Shards have ranges of keys now: see {@link KeyRanges}. For a cluster of one shard,
 *     both give the same result.
 */
@Deprecated
public final class Sharding {

  private Sharding() {}

  /** Returns the CRC32C of the key as an unsigned number, modulo the number of shards. */
  public static int shardOf(byte[] key, int shardCount) {
    return shardOf(key, 0, key.length, shardCount);
  }

  /** Like {@link #shardOf(byte[], int)}, for a key that is a slice of an array. */
  public static int shardOf(byte[] array, int position, int length, int shardCount) {
    if (shardCount == 1) {
      return 0;
    }
    return shardOf(hashOf(array, position, length), shardCount);
  }

  /** Returns the hash of a key, for a caller that does not know the number of shards yet. */
  public static long hashOf(byte[] key) {
    return hashOf(key, 0, key.length);
  }

  /** Returns the shard of a key with this {@link #hashOf}. */
  public static int shardOf(long hash, int shardCount) {
    return (int) (hash % shardCount);
  }

  private static long hashOf(byte[] array, int position, int length) {
    CRC32C crc = new CRC32C();
    crc.update(array, position, length);
    return crc.getValue();
  }
}
