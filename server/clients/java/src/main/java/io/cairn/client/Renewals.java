package io.cairn.client;

import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import java.util.Arrays;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Finds the puts that only renew a key, for {@link WatchOptions#withoutRenewals}. Only one thread
 * may use it.
 */
final class Renewals {

  /** A hash of the value that was last reported, for each key that exists and expires. */
  private final NavigableMap<byte[], HashCode> reported = new TreeMap<>(Arrays::compareUnsigned);

  /** Takes the next change of the watch. Returns true if it only moves the expiry time. */
  boolean isRenewal(Change change) {
    if (change.type() == Change.Type.RANGE_DELETE) {
      reported.keySet().removeIf(change::concerns);
    } else if (change.isGone() || change.ttlMillis() == 0) {
      reported.remove(change.key());
    } else {
      HashCode value = Hashing.sha256().hashBytes(Objects.requireNonNull(change.value()));
      return value.equals(reported.put(change.key().clone(), value))
          && change.type() == Change.Type.PUT;
    }
    return false;
  }
}
