package io.cairn.node.kv.read;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.cairn.node.shard.Shard;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.replica.KeyLookup;
import io.cairn.replication.core.replica.PendingTail;
import io.cairn.replication.core.replica.ShardClock;
import io.cairn.storage.StoredRecord;
import io.cairn.v1.Value;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Converts values of the pending tail and of the store for the wire. Copies no bytes, because
 * neither the tail nor the store ever modifies them.
 */
public final class Lookup {

  private Lookup() {}

  static @Nullable Value valueOrNull(PendingTail.Entry entry, ShardClock clock) {
    if (entry.deleted()) {
      return null;
    }
    Key value = entry.value();
    return value(
        UnsafeByteOperations.unsafeWrap(value.array(), value.position(), value.length()),
        entry,
        clock);
  }

  /**
   * @param data of the entry's value
   */
  static Value value(ByteString data, PendingTail.Entry entry, ShardClock clock) {
    return Value.newBuilder()
        .setData(data)
        .setVersion(entry.offset())
        .setModifiedMillis(entry.modifiedMillis())
        .setTtlMillis(timeLeft(entry.expiryMillis(), clock, System::nanoTime))
        .build();
  }

  /** Converts a record of the store to an entry of the pending tail; null if the record is null. */
  public static PendingTail.@Nullable Entry entryOrNull(@Nullable StoredRecord record) {
    return record == null
        ? null
        : new PendingTail.Entry(
            record.version(),
            false,
            record.modifiedMillis(),
            record.expiryMillis(),
            Key.of(record.value()));
  }

  static @Nullable Value valueOrNull(@Nullable StoredRecord record, ShardClock clock) {
    return record == null ? null : value(record, clock, System::nanoTime);
  }

  static Value value(StoredRecord record, ShardClock clock, LongSupplier nanoTime) {
    return Value.newBuilder()
        .setData(UnsafeByteOperations.unsafeWrap(record.value()))
        .setVersion(record.version())
        .setModifiedMillis(record.modifiedMillis())
        .setTtlMillis(timeLeft(record.expiryMillis(), clock, nanoTime))
        .build();
  }

  /** Reads the time only for a key that expires, because that is 3 % of a scan. */
  private static long timeLeft(long expiryMillis, ShardClock clock, LongSupplier nanoTime) {
    return expiryMillis == 0 ? 0 : clock.timeLeft(expiryMillis, nanoTime.getAsLong());
  }

  /** Reads the newest versions and expiry times of keys. May wait for the disk. */
  public static KeyLookup withoutValues(Shard shard, Key... keys) {
    KeyLookup lookup = KeyLookup.at(shard.status(), shard.pendingTail(), keys);
    for (int i = 0; i < keys.length; i++) {
      StoredRecord stored =
          lookup.found(i) == null ? shard.store().get(keys[i].toByteArray()) : null;
      if (stored != null) {
        lookup.inStore(
            i,
            new PendingTail.Entry(
                stored.version(),
                false,
                stored.modifiedMillis(),
                stored.expiryMillis(),
                Key.EMPTY));
      }
    }
    return lookup;
  }

  /** Selects one key. */
  static KeySelection only(byte[] key) {
    return KeySelection.of(List.of(KeySelection.Range.only(Key.of(key))));
  }
}
