package io.cairn.node.access;

import com.google.protobuf.ByteString;
import io.cairn.node.trace.KeyText;
import io.cairn.v1.BackupsRequest;
import io.cairn.v1.Change;
import io.cairn.v1.ChangeType;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.KeyRange;
import io.cairn.v1.MultiGetRequest;
import io.cairn.v1.PipelineOperation;
import io.cairn.v1.ReadableKeys;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.TxnWrite;
import io.cairn.v1.WatchRequest;
import io.cairn.v1.WatchResponse;
import org.jspecify.annotations.Nullable;

/**
 * Checks the keys of requests. Each check returns null if the user has all rights, and then
 * allocates nothing. Otherwise it returns the first thing that the user may not do.
 */
final class KeyRights {
  private static final int QUOTED_BYTES = 100;

  private KeyRights() {}

  static @Nullable String read(User user, ByteString key) {
    return user.read().has(key) ? null : "read the key " + quoted(key);
  }

  static @Nullable String read(User user, KeyRange range) {
    return user.read().has(range) ? null : "read " + describe(range);
  }

  static @Nullable String write(User user, ByteString key) {
    return user.write().has(key) ? null : "write the key " + quoted(key);
  }

  static @Nullable String write(User user, KeyRange range) {
    return user.write().has(range) ? null : "clear " + describe(range);
  }

  static @Nullable String multiGet(User user, MultiGetRequest request) {
    String denied = null;
    for (int i = 0; denied == null && i < request.getKeysCount(); i++) {
      denied = read(user, request.getKeys(i));
    }
    return denied;
  }

  static @Nullable String txn(User user, TxnRequest request) {
    String denied = null;
    for (int i = 0; denied == null && i < request.getWritesCount(); i++) {
      TxnWrite write = request.getWrites(i);
      denied =
          switch (write.getWriteCase()) {
            case PUT -> write(user, write.getPut().getKey());
            case DELETE -> write(user, write.getDelete());
            case INCREMENT -> write(user, write.getIncrement().getKey());
            case CLEAR -> write(user, write.getClear());
            case WRITE_NOT_SET -> null; // the node refuses it as invalid
          };
    }
    for (int i = 0; denied == null && i < request.getChecksCount(); i++) {
      denied = read(user, request.getChecks(i).getKey());
    }
    for (int i = 0; denied == null && i < request.getGetsCount(); i++) {
      denied = read(user, request.getGets(i));
    }
    for (int i = 0; denied == null && i < request.getUnchangedCount(); i++) {
      denied = read(user, request.getUnchanged(i));
    }
    return denied;
  }

  /** A feed sends only keys of its ranges, whatever its cursor names. */
  static @Nullable String watch(User user, WatchRequest request) {
    String denied =
        request.getRangesCount() == 0 ? read(user, KeyRange.getDefaultInstance()) : null;
    for (int i = 0; denied == null && i < request.getRangesCount(); i++) {
      denied = read(user, request.getRanges(i));
    }
    return denied;
  }

  static @Nullable String backups(User user, BackupsRequest request) {
    return switch (request.getChangeCase()) {
      case STORED_CUT, DISMISS_CUT ->
          user.has(Duty.BACK_UP)
              ? null
              : "change the note of the last backup, which needs " + Duty.BACK_UP.holders;
      case BEGIN_RESTORE -> restore(user, request.getBeginRestore().getKeys());
      case END_RESTORE -> restore(user, request.getEndRestore());
      case CHANGE_NOT_SET -> null;
    };
  }

  private static @Nullable String restore(User user, KeyRange range) {
    return user.write().has(range) ? null : "restore " + describe(range);
  }

  static @Nullable String operation(User user, PipelineOperation operation) {
    return switch (operation.getRequestCase()) {
      case GET -> read(user, operation.getGet().getKey());
      case MULTI_GET -> multiGet(user, operation.getMultiGet());
      case EXISTS -> read(user, operation.getExists().getKey());
      case PUT -> write(user, operation.getPut().getKey());
      case DELETE -> write(user, operation.getDelete().getKey());
      case CLEAR -> write(user, operation.getClear().getRange());
      case INCREMENT -> write(user, operation.getIncrement().getKey());
      case SET_EXPIRY -> write(user, operation.getSetExpiry().getKey());
      case TXN -> txn(user, operation.getTxn());
      case REQUEST_NOT_SET -> null; // the node refuses it as invalid
    };
  }

  /** Hides the ends of somebody's range delete, if they are keys that the user may not read. */
  static WatchResponse clipRangeDeletes(User user, WatchResponse response) {
    WatchResponse.Builder clipped = null;
    for (int i = 0; i < response.getChangesCount(); i++) {
      Change change = response.getChanges(i);
      if (change.getType() == ChangeType.CHANGE_TYPE_RANGE_DELETE) {
        KeyRange range = user.read().clip(change.getKey(), change.getEnd());
        clipped = clipped == null ? response.toBuilder() : clipped;
        clipped.setChanges(i, change.toBuilder().setKey(range.getStart()).setEnd(range.getEnd()));
      }
    }
    return clipped == null ? response : clipped.build();
  }

  /** Adds the keys that the user may read, unless these are all keys. */
  static DescribeResponse withReadable(User user, DescribeResponse cluster) {
    return user.read().has(KeyRange.getDefaultInstance())
        ? cluster
        : cluster.toBuilder()
            .setReadable(ReadableKeys.newBuilder().addAllRanges(user.read().ranges()))
            .build();
  }

  static String describe(KeyRange range) {
    if (!range.getPrefix().isEmpty()) {
      return "all keys with the prefix " + quoted(range.getPrefix());
    }
    return "all keys"
        + (range.getStart().isEmpty() ? "" : " from " + quoted(range.getStart()))
        + (range.getEnd().isEmpty() ? "" : " before " + quoted(range.getEnd()));
  }

  static String quoted(ByteString key) {
    return KeyText.quoted(key, QUOTED_BYTES);
  }
}
