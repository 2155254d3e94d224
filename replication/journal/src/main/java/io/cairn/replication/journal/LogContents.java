package io.cairn.replication.journal;

import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The contents of a log between two cuts (truncations or resets). A cut creates a new instance and
 * links the old one to it. So a reader never combines records of two different logs.
 *
 * <p>The log thread writes the fields, any thread reads them.
 */
final class LogContents {
  /** The {@link #cutOffset} after a reset of the log. It is below every reader's offset. */
  static final long RESET = -1;

  private final long cutOffset;
  private volatile SegmentList segments;
  private final AtomicLong endOffset = new AtomicLong();
  private volatile @Nullable LogContents next;

  /** Creates the contents after a cut or after opening the log. All segments are sealed. */
  LogContents(long cutOffset, SegmentList segments) {
    this.cutOffset = cutOffset;
    this.segments = segments;
    endOffset.setRelease(segments.sealedEndOffset());
  }

  /** The offset at which the log was cut. A reader past this offset cannot continue. */
  long cutOffset() {
    return cutOffset;
  }

  SegmentList segments() {
    return segments;
  }

  void segments(SegmentList newSegments) {
    segments = newSegments;
  }

  long startOffset() {
    return segments.start().offset();
  }

  /** The log's end. Readers can find all records below it. */
  long endOffset() {
    return endOffset.get();
  }

  void endOffset(long newEndOffset) {
    endOffset.setRelease(newEndOffset);
  }

  /** The contents that replaced these when the log was cut; null if these are current. */
  @Nullable LogContents nextOrNull() {
    return next;
  }

  void next(LogContents after) {
    next = after;
  }
}
