package io.cairn.storage;

import io.cairn.storage.StoreException.Category;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/** Converts RocksDB's errors to {@link StoreException}. */
final class StoreErrors {
  private final String place;

  /**
   * @param place the beginning of every message
   */
  StoreErrors(String place) {
    this.place = place;
  }

  StoreException of(String action, RocksDBException e) {
    return new StoreException(
        category(e), place + ": " + action + " failed: " + e.getMessage() + advice(e), e);
  }

  StoreException corruption(String what) {
    return new StoreException(Category.CORRUPTION, place + ": " + what);
  }

  static Category category(RocksDBException e) {
    Status status = e.getStatus();
    if (status == null) {
      return Category.FAILED;
    }
    return switch (status.getCode()) {
      case Corruption -> Category.CORRUPTION;
      case Busy, Incomplete, TryAgain, TimedOut -> Category.BUSY;
      default ->
          status.getSubCode() == Status.SubCode.NoSpace ? Category.NO_SPACE : Category.FAILED;
    };
  }

  static boolean isIncomplete(RocksDBException e) {
    return e.getStatus() != null && e.getStatus().getCode() == Status.Code.Incomplete;
  }

  private static String advice(RocksDBException e) {
    return switch (category(e)) {
      case NO_SPACE -> "; free disk space or inodes, and the store recovers automatically";
      case BUSY -> "; try again";
      case CORRUPTION, FAILED -> "";
    };
  }
}
