package io.cairn.replication.journal;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.log.ReplicaLog.LogCorruptedException;
import io.cairn.replication.core.log.ReplicaLog.LogFailedException;
import io.cairn.replication.core.log.ReplicaLog.LogFullException;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers what has gone wrong with one shard's write-ahead log. Any thread may report a failure
 * or check for one.
 *
 * <p>A <i>failure</i>, such as a failed fsync, is final: the first one is kept, and {@link
 * #checkNone} throws from then on. <i>Damage</i> is a corrupt record or file. Damage that a reader
 * finds is no failure, because the log can still append, and can read its other records.
 */
final class LogFailure {
  private static final Logger LOG = LoggerFactory.getLogger(LogFailure.class);

  private final Path directory;
  private volatile @Nullable LogFailedException first;
  private volatile @Nullable LogCorruptedException damage;

  LogFailure(Path directory) {
    this.directory = directory;
  }

  boolean isNone() {
    return first == null;
  }

  void checkNone() {
    LogFailedException before = first;
    if (before != null) {
      throw new LogFailedException("the log has failed before: " + before.getMessage(), before);
    }
  }

  /** True if the text of a Chronicle Queue error refers to this log's files. */
  boolean isMeantBy(String text) {
    return text.contains(directory.toString());
  }

  /** Records the failure, unless there was one before. */
  void fail(String message, @Nullable Throwable cause) {
    become(message, cause);
  }

  /** Like {@link #fail}, but also returns the first failure, for the caller to throw. */
  synchronized LogFailedException become(String message, @Nullable Throwable cause) {
    LogFailedException known = first;
    if (known == null) {
      String where = "the log in " + directory + " failed: " + message;
      known =
          cause instanceof LogFailedException thrown
              ? thrown
              : new LogFailedException(where, cause == null ? new IOException(message) : cause);
      noteIfDamage(known);
      first = known;
      LOG.error(where, cause);
    }
    return known;
  }

  /** Remembers the exception if it is the first that reports damage. Does not fail the log. */
  void noteIfDamage(LogFailedException met) {
    if (damage == null && met instanceof LogCorruptedException found) {
      damage = found;
    }
  }

  /**
   * Forgets the damage, once all records have been read from the files without an error. A log that
   * has failed keeps its damage.
   */
  synchronized void forgetDamage() {
    if (first == null) {
      damage = null;
    }
  }

  @Nullable LogCorruptedException damageOrNull() {
    return damage;
  }

  /** Work that can fail. */
  interface Work {
    void run() throws IOException;
  }

  /**
   * Runs the work once, and fails the log if it throws. A full disk ({@code LogFullException}) is
   * passed on without failing the log. The thread must not be interrupted.
   */
  void guard(Work work) {
    checkNone();
    // Any error that Chronicle Queue reports on this thread now fails this log, even if the library
    // does not throw it. The check after the work notices that.
    ChronicleSetup.enter(this);
    try {
      if (Thread.currentThread().isInterrupted()) {
        throw new IllegalStateException("the log thread was interrupted");
      }
      work.run();
      checkNone();
    } catch (Invariant.Violation e) {
      fail(String.valueOf(e.getMessage()), e);
      throw e;
    } catch (LogFullException e) {
      throw e;
    } catch (Throwable e) {
      throw become(String.valueOf(e.getMessage() == null ? e : e.getMessage()), e);
    } finally {
      ChronicleSetup.enter(null);
    }
  }
}
