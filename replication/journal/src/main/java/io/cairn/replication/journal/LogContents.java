package io.cairn.replication.journal;

import org.jspecify.annotations.Nullable;

/**
 * The contents of a log between two cuts (truncations or resets). A cut creates a new instance and
 * links the old one to it. So a reader never combines records of two different logs.
 *
 * <p>The log thread writes the fields, any thread reads them.
 */
final class LogContents {
  /** The cut offset of a reset. It is below the offset of every reader. */
  static final long RESET = -1;

  private final long cutOffset;
  private volatile SegmentList segments;
  private volatile long endOffset;
  private volatile @Nullable LogContents next;

  /** Creates the contents after a cut or after opening the log. All segments are sealed. */
  LogContents(long cutOffset, SegmentList segments) {
    this.cutOffset = cutOffset;
    this.segments = segments;
    this.endOffset = segments.sealedEndOffset();
  }

  /** The offset at which the log was cut. Readers beyond it have lost their place. */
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
    return endOffset;
  }

  void endOffset(long newEndOffset) {
    endOffset = newEndOffset;
  }

  /** The contents after the next cut; null if there was none. */
  @Nullable LogContents nextOrNull() {
    return next;
  }

  void next(LogContents after) {
    next = after;
  }
}
