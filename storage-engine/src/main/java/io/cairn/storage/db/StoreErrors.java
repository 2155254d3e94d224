package io.cairn.storage.db;

import io.cairn.storage.StoreException;
import io.cairn.storage.StoreException.Category;
import io.cairn.storage.StoreException.DiskCall;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/**
 * Converts the errors of one RocksDB database to {@link StoreException}. It also <i>notes</i>
 * (remembers) the first corruption and the first failed read that any call meets, so that the store
 * can later report them as damage. Thread-safe.
 */
public final class StoreErrors {
  private static final Pattern READ =
      Pattern.compile("While (pread|reading file|prefetching)(?!.*Is a directory)");
  private static final Pattern SYNC =
      Pattern.compile("(?i)While (fsync|fdatasync|sync_file_range)");
  private static final Pattern HEX_KEY = Pattern.compile("'[0-9A-F]+'");

  private final String place;
  private final AtomicReference<@Nullable StoreException> damage = new AtomicReference<>();

  /** Kept apart from {@link #damage}, because it is forgotten once all files were read again. */
  private final AtomicReference<@Nullable StoreException> readError = new AtomicReference<>();

  private final AtomicBoolean unexplained = new AtomicBoolean();

  /**
   * @param place the beginning of every message
   */
  public StoreErrors(String place) {
    this.place = place;
  }

  public StoreException of(String action, RocksDBException failure) {
    RocksDBException e = withoutKeys(failure);
    return noted(
        exception(
            category(e), place + ": " + action + " failed: " + e.getMessage() + advice(e), e));
  }

  /** Returns an exception of the caller's choice for one of RocksDB, and does not note it. */
  public static StoreException exception(
      Category category, String message, RocksDBException cause) {
    return new StoreException(category, message, cause, failedCall(cause));
  }

  /** Messages reach the log and the status, and some of RocksDB's have keys. */
  private static RocksDBException withoutKeys(RocksDBException e) {
    Matcher keys = HEX_KEY.matcher(String.valueOf(e.getMessage()));
    return keys.find() ? new RocksDBException(keys.replaceAll("(hidden)"), e.getStatus()) : e;
  }

  public StoreException corruption(String what) {
    return noted(new StoreException(Category.CORRUPTION, place + ": " + what));
  }

  public StoreException noted(StoreException failure) {
    if (failure.category() == Category.CORRUPTION) {
      (failure.isReadError() ? readError : damage).compareAndSet(null, failure);
    } else if (failure.category() == Category.FAILED) {
      unexplained.set(true);
    }
    return failure;
  }

  public @Nullable StoreException damageOrNull() {
    StoreException lasting = damage.get();
    return lasting == null ? readError.get() : lasting;
  }

  public void forgetReadError() {
    readError.set(null);
  }

  /** Only RocksDB's own words tell a failed read of an open file from a failed write. */
  private static DiskCall failedCall(RocksDBException failure) {
    String message = String.valueOf(failure.getMessage());
    if (READ.matcher(message).find()) {
      return DiskCall.READ;
    }
    return SYNC.matcher(message).find() ? DiskCall.FSYNC : DiskCall.UNKNOWN;
  }

  /** True if an error without a known cause has occurred since the last call. */
  public boolean takeUnexplained() {
    return unexplained.getAndSet(false);
  }

  public static Category category(RocksDBException e) {
    Status status = e.getStatus();
    if (status == null) {
      return Category.FAILED;
    }
    if (failedCall(e) == DiskCall.READ) {
      return Category.CORRUPTION;
    }
    return switch (status.getCode()) {
      case Corruption -> Category.CORRUPTION;
      case Busy, Incomplete, TryAgain, TimedOut -> Category.BUSY;
      default ->
          status.getSubCode() == Status.SubCode.NoSpace ? Category.NO_SPACE : Category.FAILED;
    };
  }

  public static boolean isIncomplete(RocksDBException e) {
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
