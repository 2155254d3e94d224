package io.cairn.client;

import static io.cairn.client.ConsistencyLevel.STRONG;
import static java.util.Objects.requireNonNull;

import com.google.common.primitives.Bytes;
import java.time.Duration;
import java.util.Arrays;
import java.util.Iterator;
import java.util.function.BinaryOperator;

/** One call of {@link DistributedKVStore#reencodeKeys}, which documents the rules. */
record KeyReencoding<K, V>(
    CairnClient client, byte[] prefix, Codec<K> keys, Codec<V> values, BinaryOperator<V> merge) {

  KeyReencoding {
    requireNonNull(keys);
    requireNonNull(values);
    requireNonNull(merge);
  }

  long run() {
    long moved = 0;
    Iterator<byte[]> all = Pages.ofKeys(client, ScanOptions.in(KeyRange.prefix(prefix)).at(STRONG));
    while (all.hasNext()) {
      byte[] from = all.next();
      byte[] to = reencoded(from);
      if (!Arrays.equals(from, to) && move(from, to)) {
        moved++;
      }
    }
    return moved;
  }

  private byte[] reencoded(byte[] stored) {
    K key;
    try {
      key = keys.decode(Arrays.copyOfRange(stored, prefix.length, stored.length));
    } catch (RuntimeException foreign) {
      return stored;
    }
    return Bytes.concat(prefix, keys.encode(key));
  }

  /** Returns false if the key has been deleted meanwhile. */
  private boolean move(byte[] from, byte[] to) {
    while (true) {
      VersionedValue old = client.get(from, STRONG);
      if (old == null) {
        return false;
      }
      VersionedValue current = client.get(to, STRONG);
      Txn txn = new Txn().ifVersion(from, old.version()).delete(from);
      if (current == null) {
        txn.ifAbsent(to).put(to, old.value(), expiryOf(old));
      } else {
        V merged = merge.apply(values.decode(old.value()), values.decode(current.value()));
        txn.ifVersion(to, current.version())
            .put(to, values.encode(requireNonNull(merged)), WriteOption.keepExpiry());
      }
      if (client.txn(txn).done()) {
        return true;
      }
    }
  }

  private static WriteOption[] expiryOf(VersionedValue entry) {
    return entry.ttlMillis() == 0
        ? new WriteOption[0]
        : new WriteOption[] {WriteOption.expireAfter(Duration.ofMillis(entry.ttlMillis()))};
  }
}
