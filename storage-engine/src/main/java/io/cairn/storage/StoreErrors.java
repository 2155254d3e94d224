package io.cairn.storage;

import io.cairn.storage.StoreException.Category;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/** Converts RocksDB's errors to {@link StoreException}, and remembers damage. Any thread. */
final class StoreErrors {
  private static final Pattern READ =
      Pattern.compile("While (pread|reading file|prefetching)(?!.*Is a directory)");
  private static final Pattern SYNC =
      Pattern.compile("(?i)While (fsync|fdatasync|sync_file_range)");
  private static final Pattern HEX_KEY = Pattern.compile("'[0-9A-F]+'");

  private final String place;
  private final AtomicReference<@Nullable StoreException> damage = new AtomicReference<>();
  private final AtomicReference<@Nullable StoreException> readError = new AtomicReference<>();
  private final AtomicBoolean unexplained = new AtomicBoolean();

  /**
   * @param place the beginning of every message
   */
  StoreErrors(String place) {
    this.place = place;
  }

  StoreException of(String action, RocksDBException failure) {
    RocksDBException e = withoutKeys(failure);
    return noted(
        new StoreException(
            category(e), place + ": " + action + " failed: " + e.getMessage() + advice(e), e));
  }

  /** Messages reach the log and the status, and some of RocksDB's have keys. */
  private static RocksDBException withoutKeys(RocksDBException e) {
    Matcher keys = HEX_KEY.matcher(String.valueOf(e.getMessage()));
    return keys.find() ? new RocksDBException(keys.replaceAll("(hidden)"), e.getStatus()) : e;
  }

  StoreException corruption(String what) {
    return noted(new StoreException(Category.CORRUPTION, place + ": " + what));
  }

  StoreException noted(StoreException failure) {
    if (failure.category() == Category.CORRUPTION) {
      (failure.isReadError() ? readError : damage).compareAndSet(null, failure);
    } else if (failure.category() == Category.FAILED) {
      unexplained.set(true);
    }
    return failure;
  }

  @Nullable StoreException damageOrNull() {
    StoreException lasting = damage.get();
    return lasting == null ? readError.get() : lasting;
  }

  void forgetReadError() {
    readError.set(null);
  }

  /**
   * True if the system failed to read a file that was open. Only RocksDB's own words tell a read
   * from a write.
   */
  static boolean isReadError(@Nullable Throwable failure) {
    return failure instanceof RocksDBException
        && READ.matcher(String.valueOf(failure.getMessage())).find();
  }

  /** True if the system failed to sync a file or a folder. */
  static boolean isSyncError(@Nullable Throwable failure) {
    return failure instanceof RocksDBException
        && SYNC.matcher(String.valueOf(failure.getMessage())).find();
  }

  /** True if an error without a known cause has occurred since the last call. */
  boolean takeUnexplained() {
    return unexplained.getAndSet(false);
  }

  static Category category(RocksDBException e) {
    Status status = e.getStatus();
    if (status == null) {
      return Category.FAILED;
    }
    if (isReadError(e)) {
      return Category.CORRUPTION;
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
