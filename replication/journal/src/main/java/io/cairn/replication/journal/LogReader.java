package io.cairn.replication.journal;

import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.log.ReplicaLog.LogCorruptedException;
import io.cairn.replication.core.log.ReplicaLog.LogFailedException;
import io.cairn.replication.core.log.ReplicaLog.OffsetOutOfRangeException;
import io.cairn.replication.core.record.LogRecord;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Reads a {@link ChronicleLog} in order while the log is being written, for example for a watch. It
 * takes recent records from memory and older ones from the segments' files, and fails if its
 * position is truncated (<i>cut</i>) or trimmed away. No file stays open between two calls, because
 * a stalled watch would then keep a trimmed segment on the disk.
 */
final class LogReader implements ReplicaLog.Reader {
  private final ChronicleLog log;
  private final LogFailure failure;
  private final @Nullable RecentRecords recent;

  /** The contents being read. Replaced when this reader notices that the log was cut. */
  private LogContents contents;

  private long nextOffset;
  private int lastCrc;

  /** True once a record was returned. From then on, each record must continue the one before it. */
  private boolean begun;

  /** A place in a segment's file, which is kept with its buffer from one record to the next. */
  private record Place(Path segment, FileWindow window, SegmentCursor cursor) {}

  private @Nullable Place place;

  LogReader(
      ChronicleLog log,
      LogFailure failure,
      @Nullable RecentRecords recent,
      LogContents contents,
      long fromOffset) {
    this.failure = failure;
    this.log = log;
    this.recent = recent;
    this.contents = contents;
    this.nextOffset = fromOffset;
  }

  @Override
  public @Nullable LogRecord nextOrNull() {
    log.checkUsable();
    while (true) {
      followCuts();
      if (nextOffset == contents.endOffset()) {
        return null;
      }
      LogRecord record = recent == null ? null : recent.findOrNull(nextOffset);
      try {
        record = record == null ? readFile() : record;
        checkContinues(record);
      } catch (LogFailedException e) {
        if (isOvertaken()) {
          continue; // The record was cut or trimmed, and its file deleted.
        }
        failure.noteIfDamage(e);
        throw e;
      }
      if (!isOvertaken()) {
        begun = true;
        nextOffset = record.endOffset();
        lastCrc = record.crc();
        if (nextOffset == contents.endOffset()) {
          close(); // a reader may wait here for long, and each shard may have one
        }
        return record;
      }
    }
  }

  /** Moves on to the log's current contents. Throws if this reader's place was cut or trimmed. */
  private void followCuts() {
    for (LogContents after = contents.nextOrNull(); after != null; after = contents.nextOrNull()) {
      if (nextOffset > after.cutOffset()) {
        throw lostPlace("the log was cut below");
      }
      contents = after;
    }
    if (nextOffset < contents.startOffset()) {
      throw lostPlace("the log was trimmed beyond");
    }
  }

  /** True if the record that was read may no longer be in the log. */
  private boolean isOvertaken() {
    return contents.nextOrNull() != null || nextOffset < contents.startOffset();
  }

  private OffsetOutOfRangeException lostPlace(String what) {
    return new OffsetOutOfRangeException(what + " its reader, which stood at offset " + nextOffset);
  }

  private void checkContinues(LogRecord record) {
    if (begun && (record.baseOffset() != nextOffset || record.previousCrc() != lastCrc)) {
      throw new LogCorruptedException(
          "a record does not continue the one before it, which ended at offset "
              + nextOffset
              + ": "
              + record);
    }
  }

  private LogRecord readFile() {
    try {
      Segment holder = contents.segments().holderOrNull(nextOffset);
      if (holder == null) {
        throw lostPlace("the log was trimmed beyond");
      }
      Place at = placeIn(holder);
      LogRecord record;
      do {
        record = at.cursor.nextOrNull();
        if (record == null) {
          throw holder.unreadable(at.cursor);
        }
      } while (record.endOffset() <= nextOffset);
      at.window.release();
      return record;
    } catch (NoSuchFileException e) {
      throw new LogCorruptedException("a segment's file is gone: " + e.getMessage(), e);
    } catch (IOException e) {
      throw new LogFailedException("reading the log at offset " + nextOffset + " failed: " + e, e);
    }
  }

  /** Returns a place at the record that contains the next offset, or before it. */
  private Place placeIn(Segment holder) throws IOException {
    Place at = place;
    if (at == null
        || !at.segment.equals(holder.directory())
        || at.cursor.nextOffset() > nextOffset) {
      close();
      FileWindow window = FileWindow.open(holder.file());
      at =
          new Place(
              holder.directory(),
              window,
              holder.index().cursorBefore(nextOffset, window, holder.info(), 0));
      place = at;
    }
    long end = holder.endPosition();
    at.cursor.limit(end);
    at.window.limit(end);
    return at;
  }

  @Override
  public void close() {
    Place open = place;
    place = null;
    if (open != null) {
      try {
        open.window.close();
      } catch (IOException e) {
        throw new LogFailedException("closing a segment's file failed: " + e, e);
      }
    }
  }
}
