package io.cairn.node.feed;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.cairn.node.shard.StoreCopy;
import io.cairn.replication.core.feed.FeedSource;
import io.cairn.replication.core.feed.ShardFeed;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.core.replica.ShardClock;
import io.cairn.storage.StoredRecord;
import io.cairn.v1.Change;
import io.cairn.v1.ChangeType;
import io.cairn.v1.Value;
import io.cairn.v1.WatchResponse;
import java.util.Set;

/**
 * Collects what a {@link ShardFeed} reads from one shard for one watch response: <i>changes</i>
 * from the log, and <i>entries</i> from the store if the watch begins with a copy of the existing
 * keys. Keys and values are wrapped, not copied.
 */
final class FeedMessage implements ShardFeed.Sink {

  /**
   * The changes that a subscription asks for.
   *
   * @param types the types of changes to send; empty for all
   * @param keysOnly true to send no values
   * @param maxChanges of one message, unsigned; 0 for no limit
   */
  record Options(Set<ChangeType> types, boolean keysOnly, int maxChanges) {
    private boolean has(ChangeType type) {
      return types.isEmpty() || types.contains(type);
    }
  }

  /**
   * A message is sent when it has this size. Small, because each client that does not read keeps
   * one in memory.
   */
  static final int BYTES = 16 << 10;

  /**
   * The larger size of a message with entries, because each such message costs a seek in the store.
   */
  private static final int COPY_BYTES = 128 << 10;

  /** The approximate size of a change in a message, without its key and value. */
  private static final int CHANGE_OVERHEAD_BYTES = 32;

  private final Options options;
  private final ShardClock clock;
  private final WatchResponse.Builder message = WatchResponse.newBuilder();
  private long bytes;

  /** The size at which this message is full. It rises when the first entry is added. */
  private int fullBytes = BYTES;

  /**
   * @param clock gives the remaining time to live of keys
   */
  FeedMessage(Options options, ShardClock clock) {
    this.options = options;
    this.clock = clock;
  }

  @Override
  public boolean isFull() {
    return bytes >= fullBytes || !mayOverfill();
  }

  @Override
  public boolean mayOverfill() {
    return options.maxChanges() <= 0 || changes() < options.maxChanges();
  }

  boolean hasEntries() {
    return fullBytes == COPY_BYTES;
  }

  /**
   * Returns the cost for scheduling: the size, but at least {@link #BYTES}, because a short message
   * is nearly as much work as a full one.
   */
  long costBytes() {
    return Math.max(bytes, BYTES);
  }

  long bytes() {
    return bytes;
  }

  int changes() {
    return message.getChangesCount();
  }

  /** The message so far. The caller adds the header and the cursor. */
  WatchResponse.Builder message() {
    return message;
  }

  @Override
  public void change(OperationCursor change, long modifiedMillis) {
    ByteString key = slice(change, change.keyPosition(), change.keyLength());
    Value.Builder value =
        Value.newBuilder().setVersion(change.offset()).setModifiedMillis(modifiedMillis);
    switch (change.kind()) {
      case PUT -> {
        value.setTtlMillis(clock.timeLeft(change.expiryMillis(), System.nanoTime()));
        if (!options.keysOnly()) {
          value.setData(slice(change, change.valuePosition(), change.valueLength()));
        }
        add(ChangeType.CHANGE_TYPE_PUT, key, ByteString.EMPTY, value);
      }
      case DELETE -> {
        boolean expired = change.isExpired();
        add(
            expired ? ChangeType.CHANGE_TYPE_EXPIRED : ChangeType.CHANGE_TYPE_DELETE,
            key,
            ByteString.EMPTY,
            value);
      }
      case DELETE_RANGE -> {
        ByteString end = slice(change, change.valuePosition(), change.valueLength());
        add(ChangeType.CHANGE_TYPE_RANGE_DELETE, key, end, value);
      }
      case NO_OP, CLOCK, SYSTEM_PUT, SYSTEM_DELETE, KEEP_RANGE, IMPORT -> {}
    }
  }

  private static ByteString slice(OperationCursor change, int position, int length) {
    return UnsafeByteOperations.unsafeWrap(change.array(), position, length);
  }

  @Override
  public void entry(FeedSource.Copy copy) {
    fullBytes = COPY_BYTES;
    StoredRecord record = ((StoreCopy) copy).record();
    Value.Builder value =
        Value.newBuilder()
            .setVersion(record.version())
            .setModifiedMillis(record.modifiedMillis())
            .setTtlMillis(clock.timeLeft(record.expiryMillis(), System.nanoTime()));
    if (!options.keysOnly()) {
      value.setData(UnsafeByteOperations.unsafeWrap(record.value()));
    }
    add(
        ChangeType.CHANGE_TYPE_ENTRY,
        UnsafeByteOperations.unsafeWrap(copy.key()),
        ByteString.EMPTY,
        value);
  }

  private void add(ChangeType type, ByteString key, ByteString end, Value.Builder value) {
    if (options.has(type)) {
      message.addChanges(Change.newBuilder().setType(type).setKey(key).setEnd(end).setValue(value));
      bytes += CHANGE_OVERHEAD_BYTES + (long) key.size() + end.size() + value.getData().size();
    }
  }
}
