package io.cairn.cli.rows;

import com.google.common.math.LongMath;

/**
 * A key and its value in a file.
 *
 * @param expiresMillis when the key expires, since 1970 on this machine's clock; 0 for never
 */
public record Row(byte[] key, byte[] value, long expiresMillis) {

  public Row(byte[] key, byte[] value) {
    this(key, value, 0);
  }

  /** Returns when a time to live ends that begins now; 0 for a key that has none. */
  public static long expiryOf(long ttlMillis) {
    return ttlMillis == 0 ? 0 : LongMath.saturatedAdd(System.currentTimeMillis(), ttlMillis);
  }

  /** Returns the time left, which is at least 1 ms; 0 for a key that does not expire. */
  public static long ttlOf(long expiresMillis) {
    return expiresMillis == 0 ? 0 : Math.max(1, expiresMillis - System.currentTimeMillis());
  }
}
