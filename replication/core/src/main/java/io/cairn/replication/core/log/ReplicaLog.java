package io.cairn.replication.core.log;

import io.cairn.replication.core.record.LogRecord;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The log of one replica: records in the order of their offsets. It knows which of them are on
 * disk, where a power cut cannot take them away. Each record continues the one before it: it starts
 * at that record's end offset, stores that record's CRC as its previous CRC, and has the same epoch
 * or a newer one (I7).
 *
 * <p>Only the log thread calls {@link #append}, {@link #fsync}, {@link #truncate}, {@link #trim},
 * {@link #reset}, {@link #abandon} and {@link #close}. Any thread may call the other methods.
 *
 * <p>A {@link LogFailedException} is final. After it the log must not be used, and only what was
 * fsynced before may be acknowledged. A {@link LogFullException} is not final.
 */
public interface ReplicaLog extends AutoCloseable {

  /** Returns the first offset that the log still has. */
  long startOffset();

  /** Returns the offset after the last operation. */
  long endOffset();

  /**
   * Returns the offset after the last operation that is on disk. Right after the log is opened, all
   * its operations are on disk.
   */
  long durableEndOffset();

  /**
   * Returns the CRC of the last record, which the next record has as {@code previousCrc}; 0 if
   * there has never been a record.
   */
  int lastRecordCrc();

  /**
   * Returns the epoch of the last record; 0 if there has never been one. The record itself may be
   * gone, by {@link #trim} or {@link #reset}.
   */
  long lastEpoch();

  /**
   * Returns the epochs of the log, oldest first. An epoch lasts until the next entry's start
   * offset, or until the log end.
   *
   * <p>If {@link #startOffset} is not 0, the first entry has the epoch of the record just before
   * it, and begins at {@link #startOffset}. So a log that is empty after a {@link #trim} or {@link
   * #reset} still has its last epoch. If the first record has a newer epoch, the next entry begins
   * at the same offset.
   *
   * <p>The list is empty only if there has never been a record.
   */
  List<EpochStart> epochHistory();

  /** An epoch and its first offset, or the log's first offset if that is later. */
  record EpochStart(long epoch, long startOffset) {}

  /**
   * Appends a record. It must begin at {@link #endOffset} and have {@link #lastRecordCrc} as
   * previous CRC. Its epoch must be at least 1, and not below {@link #lastEpoch}. Readers see it at
   * once. It is durable after the next {@link #fsync}.
   *
   * @throws LogFullException if the disk has no space for it
   */
  void append(LogRecord record);

  /**
   * True if appending the record is fast. It is slow if the record starts a new file. Only for the
   * thread that appends.
   */
  default boolean isQuick(LogRecord record) {
    return true;
  }

  /** Fsyncs all appended records, and raises {@link #durableEndOffset}. */
  void fsync();

  /**
   * Cuts off everything from this offset on, which must be the base offset of a record or the log
   * end. The cut is durable when the method returns. After a crash before that, the log is either
   * cut at this offset or not cut at all.
   *
   * @throws LogFullException if the disk has no space to record the cut
   */
  void truncate(long endOffset);

  /**
   * Deletes every record. The log is then empty and begins at this offset, as if all before had
   * been trimmed. Used when a snapshot has replaced the replica's store. Durable when the method
   * returns; after a crash before that, there is the old log or the new one, never a mixture.
   *
   * @param previousCrc the CRC of the record before the offset; 0 if the offset is 0
   * @param previousEpoch the epoch of the record before the offset; 0 if the offset is 0
   * @throws LogFullException if the disk has no space to record the reset
   */
  void reset(long startOffset, int previousCrc, long previousEpoch);

  /** Allows the log to delete the records below this offset. The log may keep them longer. */
  void trim(long beforeOffset);

  /**
   * True if {@link #trim} would delete records now. That can change without a write, because the
   * logs of a node share their retention.
   */
  default boolean canTrim(long beforeOffset) {
    return false;
  }

  /**
   * Releases the space that was reserved for future records, because the log may stay idle for a
   * long time. The next append takes some milliseconds longer.
   */
  default void rest() {}

  /**
   * Throws a {@link LogFailedException} if the log has failed. That can also happen in the
   * background, while no method is called.
   */
  void checkUsable();

  /** Returns the free space. A failed log may still return any value. */
  LogSpace space();

  /** True if free space is getting low. Puts are refused only much later. */
  default boolean isShortOfSpace() {
    return space() != LogSpace.AVAILABLE;
  }

  /** Returns the size on disk, with space that was reserved for records to come. */
  long sizeBytes();

  /**
   * Reads records in order, from the one that has the offset.
   *
   * @throws OffsetOutOfRangeException if the offset is below {@link #startOffset} or above {@link
   *     #endOffset}
   */
  Reader read(long fromOffset);

  /** Like {@link #read}, but reads the files even where the records are still in memory. */
  default Reader readFiles(long fromOffset) {
    return read(fromOffset);
  }

  /** Returns the first damage that a reader or a cut has met since the log was opened, or null. */
  default @Nullable LogCorruptedException damageOrNull() {
    return null;
  }

  /** Forgets that damage, because all records have since been read from the files. */
  default void onVerified() {}

  /**
   * Closes the log as if the process had been killed: nothing more is written or fsynced. The next
   * start finds out what is on disk. Call it after a failure, when the log in memory may not match
   * the disk.
   */
  void abandon();

  @Override
  void close();

  /**
   * Reads one record after the other. One thread at a time may use it. The log thread may cut, trim
   * or reset the log meanwhile. A record that is returned was in the log at some moment of the
   * call.
   */
  interface Reader extends AutoCloseable {
    /**
     * Returns the next record, or null at the end of the log. A later call may find more.
     *
     * <p>The position of a reader is the end of the last record that it has returned, or at first
     * the offset with which it was opened. If the log is cut there or above, the reader continues
     * with what is appended then.
     *
     * @throws OffsetOutOfRangeException if the log was reset since the reader was opened, cut below
     *     its position, or trimmed beyond it. All later calls throw it, too.
     */
    @Nullable LogRecord nextOrNull();

    @Override
    void close();
  }

  /** The disk or the library under the log has failed, or the data on disk is damaged. */
  class LogFailedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public LogFailedException(String message) {
      super(message);
    }

    public LogFailedException(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /**
   * Records that were on disk are damaged or gone. The replica may have acknowledged them, so it
   * must be rebuilt.
   */
  final class LogCorruptedException extends LogFailedException {
    private static final long serialVersionUID = 1L;

    public LogCorruptedException(String message) {
      super(message);
    }

    public LogCorruptedException(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /** The disk is full. The log has the same records as before, and the call may be repeated. */
  final class LogFullException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public LogFullException(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /** The log was closed, because its replica is replaced or its node stops. */
  final class LogClosedException extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    public LogClosedException(String message) {
      super(message);
    }
  }

  /** The log no longer has the offset, or does not have it yet. */
  final class OffsetOutOfRangeException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public OffsetOutOfRangeException(String message) {
      super(message);
    }
  }
}
