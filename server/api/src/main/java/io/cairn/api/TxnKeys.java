package io.cairn.api;

import com.google.protobuf.ByteString;
import io.cairn.v1.KeyRange;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.TxnWrite;

/** The keys of a transaction. */
public final class TxnKeys {

  private TxnKeys() {}

  /**
   * Returns the key whose shard runs the transaction, or coordinates it if it spans several shards.
   * Client and node both use this method, so they choose the same shard.
   */
  public static ByteString deciding(TxnRequest request) {
    if (request.getChecksCount() > 0) {
      return request.getChecks(0).getKey();
    }
    if (request.getGetsCount() > 0) {
      return request.getGets(0);
    }
    if (request.getWritesCount() > 0) {
      return of(request.getWrites(0));
    }
    return request.getUnchangedCount() > 0 ? first(request.getUnchanged(0)) : ByteString.EMPTY;
  }

  /** Returns the key that a write changes, or the first key of the range that it deletes. */
  public static ByteString of(TxnWrite write) {
    return switch (write.getWriteCase()) {
      case PUT -> write.getPut().getKey();
      case DELETE -> write.getDelete();
      case INCREMENT -> write.getIncrement().getKey();
      case CLEAR -> first(write.getClear());
      case WRITE_NOT_SET -> ByteString.EMPTY;
    };
  }

  private static ByteString first(KeyRange range) {
    return range.getPrefix().isEmpty() ? range.getStart() : range.getPrefix();
  }
}
