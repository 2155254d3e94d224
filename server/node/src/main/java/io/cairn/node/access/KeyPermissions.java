package io.cairn.node.access;

import com.google.protobuf.ByteString;
import io.cairn.node.trace.KeyText;
import io.cairn.v1.BackupsRequest;
import io.cairn.v1.KeyRange;
import io.cairn.v1.MultiGetRequest;
import io.cairn.v1.PipelineOperation;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.TxnWrite;
import io.cairn.v1.WatchRequest;
import org.jspecify.annotations.Nullable;

/**
 * Checks a user's permissions for the keys of a request. Each check returns null if the user has
 * all of them, and then allocates nothing. Otherwise it returns the first action that is denied.
 */
final class KeyPermissions {

  /** Describes a denied action, for the audit log and the error message. */
  @FunctionalInterface
  interface Denial {
    /** Returns the words that follow "may not". */
    String text(KeyText keys);
  }

  private KeyPermissions() {}

  static @Nullable Denial read(User user, ByteString key) {
    return user.read().has(key) ? null : keys -> "read the key " + keys.of(key);
  }

  static @Nullable Denial read(User user, KeyRange range) {
    return user.read().has(range) ? null : keys -> "read " + keys.of(range);
  }

  static @Nullable Denial write(User user, ByteString key) {
    return user.write().has(key) ? null : keys -> "write the key " + keys.of(key);
  }

  static @Nullable Denial write(User user, KeyRange range) {
    return user.write().has(range) ? null : keys -> "clear " + keys.of(range);
  }

  static @Nullable Denial multiGet(User user, MultiGetRequest request) {
    Denial denied = null;
    for (int i = 0; denied == null && i < request.getKeysCount(); i++) {
      denied = read(user, request.getKeys(i));
    }
    return denied;
  }

  static @Nullable Denial txn(User user, TxnRequest request) {
    Denial denied = null;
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

  /**
   * Checks only the ranges, because a feed sends no keys outside them, whatever its cursor names.
   */
  static @Nullable Denial watch(User user, WatchRequest request) {
    Denial denied =
        request.getRangesCount() == 0 ? read(user, KeyRange.getDefaultInstance()) : null;
    for (int i = 0; denied == null && i < request.getRangesCount(); i++) {
      denied = read(user, request.getRanges(i));
    }
    return denied;
  }

  static @Nullable Denial backups(User user, BackupsRequest request) {
    return switch (request.getChangeCase()) {
      case STORED_CUT, DISMISS_CUT ->
          user.has(Privilege.BACK_UP)
              ? null
              : _ -> "change the note of the last backup, which needs " + Privilege.BACK_UP.holders;
      case BEGIN_RESTORE -> restore(user, request.getBeginRestore().getKeys());
      case END_RESTORE -> restore(user, request.getEndRestore());
      case CHANGE_NOT_SET -> null;
    };
  }

  private static @Nullable Denial restore(User user, KeyRange range) {
    return user.write().has(range) ? null : keys -> "restore " + keys.of(range);
  }

  static @Nullable Denial operation(User user, PipelineOperation operation) {
    return switch (operation.getRequestCase()) {
      case GET -> read(user, operation.getGet().getKey());
      case MULTI_GET -> multiGet(user, operation.getMultiGet());
      case EXISTS -> read(user, operation.getExists().getKey());
      case PAGE -> read(user, operation.getPage().getRange());
      case PUT -> write(user, operation.getPut().getKey());
      case DELETE -> write(user, operation.getDelete().getKey());
      case CLEAR -> write(user, operation.getClear().getRange());
      case INCREMENT -> write(user, operation.getIncrement().getKey());
      case SET_EXPIRY -> write(user, operation.getSetExpiry().getKey());
      case TXN -> txn(user, operation.getTxn());
      case REQUEST_NOT_SET -> null; // the node refuses it as invalid
    };
  }
}
