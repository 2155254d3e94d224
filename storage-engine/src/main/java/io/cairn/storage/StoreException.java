package io.cairn.storage;

/** A failed call of the store. */
public final class StoreException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** The kind of failure, which determines what the caller should do. */
  public enum Category {
    /** Data on disk is damaged or unreadable, or a file is missing. */
    CORRUPTION,
    /** The disk is full: free some space and try again. */
    NO_SPACE,
    /** The store cannot keep up at the moment: try again. */
    BUSY,
    /** Anything else, such as a failed write: the store may have to be reopened. */
    FAILED
  }

  /** The system call on the disk that has failed, if the store knows it. */
  public enum DiskCall {
    READ,
    FSYNC,
    UNKNOWN
  }

  private final Category category;
  private final DiskCall failedCall;

  public StoreException(Category category, String message) {
    super(message);
    this.category = category;
    failedCall = DiskCall.UNKNOWN;
  }

  public StoreException(Category category, String message, Throwable cause) {
    this(category, message, cause, DiskCall.UNKNOWN);
  }

  public StoreException(Category category, String message, Throwable cause, DiskCall failedCall) {
    super(message, cause);
    this.category = category;
    this.failedCall = failedCall;
  }

  public Category category() {
    return category;
  }

  /** True if the disk failed to read a file. Unlike a wrong checksum, that may pass. */
  public boolean isReadError() {
    return failedCall == DiskCall.READ;
  }

  /** True if an fsync has failed. The disk may then have lost data that it had accepted. */
  public boolean isSyncError() {
    return failedCall == DiskCall.FSYNC;
  }
}
