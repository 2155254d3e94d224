package io.cairn.backup.legacy;

import com.google.common.hash.Hashing;
import com.google.common.primitives.Bytes;
import io.cairn.backup.stopped.StoreBatches;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.ScanRange;
import io.cairn.storage.StoreBatch;
import io.cairn.storage.StoreCursor;
import io.cairn.storage.StoredRecord;
import java.io.IOException;
import java.util.function.LongConsumer;

/**
 * Copies the keys of several stores into one for a {@code Migration}, with their versions and
 * times. To verify the result, it keeps the count of the copied keys and the sum of their hashes,
 * which does not depend on the order of the keys.
 */
final class KeyCopy {
  private static final long BATCH_BYTES = 4 << 20;

  private final long appliedOffset;
  private long keys;
  private long hashSum;

  /**
   * @param appliedOffset the log offset that the new store records as applied. It must be above the
   *     versions of all copied keys.
   */
  KeyCopy(long appliedOffset) {
    this.appliedOffset = appliedOffset;
  }

  long keys() {
    return keys;
  }

  /**
   * Copies all keys of one store to the other.
   *
   * @param mayReplace true if a key may have been copied from another store before. The record in
   *     {@code from} then replaces the earlier one, and its version is raised above the earlier
   *     one's if necessary, so that the key's version does not fall.
   * @param onKey receives the number of keys that this call has copied so far
   */
  void copy(KeyValueStore from, KeyValueStore to, boolean mayReplace, LongConsumer onKey) {
    try (StoreCursor cursor = from.scan(ScanRange.all());
        StoreBatch batch = to.newBatch()) {
      for (long copied = 1; cursor.next(); copied++) {
        byte[] key = cursor.key();
        StoredRecord record = cursor.record();
        StoredRecord replaced = mayReplace ? to.get(key) : null;
        if (replaced != null) {
          keys--;
          hashSum -= hash(key, replaced);
          long version = Math.max(record.version(), replaced.version() + 1);
          record =
              new StoredRecord(
                  record.value(), version, record.modifiedMillis(), record.expiryMillis());
        }
        put(batch, key, record);
        if (batch.sizeBytes() >= BATCH_BYTES) {
          StoreBatches.apply(batch, to, appliedOffset);
        }
        onKey.accept(copied);
      }
      StoreBatches.apply(batch, to, appliedOffset);
    }
  }

  private void put(StoreBatch batch, byte[] key, StoredRecord record) {
    byte[] value = record.value();
    byte[] both = Bytes.concat(key, value);
    batch.put(
        both,
        0,
        key.length,
        key.length,
        value.length,
        record.version(),
        record.modifiedMillis(),
        record.expiryMillis());
    keys++;
    hashSum += hash(key, record);
  }

  /**
   * Reads the whole store, and compares it with all that was copied.
   *
   * @param onKey receives the number of keys that were read
   */
  void verify(KeyValueStore store, LongConsumer onKey) throws IOException {
    long found = 0;
    long foundHashSum = 0;
    try (StoreCursor cursor = store.scan(ScanRange.all())) {
      while (cursor.next()) {
        foundHashSum += hash(cursor.key(), cursor.record());
        onKey.accept(++found);
      }
    }
    if (found != keys || foundHashSum != hashSum || store.appliedOffset() != appliedOffset) {
      throw new IOException(
          "The new store differs from the old ones; it has " + found + " keys of " + keys);
    }
  }

  private static long hash(byte[] key, StoredRecord record) {
    return Hashing.murmur3_128()
        .newHasher()
        .putInt(key.length)
        .putBytes(key)
        .putBytes(record.value())
        .putLong(record.version())
        .putLong(record.modifiedMillis())
        .putLong(record.expiryMillis())
        .hash()
        .asLong();
  }
}
