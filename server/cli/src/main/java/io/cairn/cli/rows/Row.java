package io.cairn.cli.rows;

import com.google.common.math.LongMath;

/**
 * A key with its value and expiry, as one row of a file that is imported or exported.
 *
 * @param expiresMillis when the key expires, since 1970 on the cluster's clock; 0 if that is not
 *     given
 * @param ttlMillis the key's remaining TTL when the file was written; 0 if that is not given. It is
 *     ignored if {@code expiresMillis} is set, which stays correct however old the file is.
 */
public record Row(byte[] key, byte[] value, long expiresMillis, long ttlMillis) {

  public Row(byte[] key, byte[] value) {
    this(key, value, 0, 0);
  }

  /**
   * Returns when a key expires by this machine's clock; 0 for never.
   *
   * @param clusterAheadMillis the cluster's clock minus this machine's
   */
  public long localExpiresMillis(long clusterAheadMillis) {
    return expiresMillis == 0
        ? expiryOf(ttlMillis)
        : Math.max(1, LongMath.saturatedSubtract(expiresMillis, clusterAheadMillis));
  }

  /** Returns the expiry time of a key whose TTL starts now; 0 if the key has no TTL. */
  static long expiryOf(long ttlMillis) {
    return ttlMillis == 0 ? 0 : LongMath.saturatedAdd(System.currentTimeMillis(), ttlMillis);
  }
}
