package io.cairn.replication.journal;

import io.cairn.replication.core.log.ReplicaLog.EpochStart;
import io.cairn.replication.journal.SegmentInfo.Seal;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The segments of a log, oldest first, and the log's start. Like {@link Manifest}, but with each
 * segment's directory and index, for readers. Immutable. No method changes a file.
 *
 * @param nextNumber number of the next segment
 */
record SegmentList(long nextNumber, LogStart start, List<Segment> segments) {

  SegmentList {
    segments = List.copyOf(segments);
  }

  /** Returns the list of a recovered log, in which all segments are sealed. */
  static SegmentList of(Path directory, Manifest manifest) {
    List<Segment> sealed = new ArrayList<>();
    for (SegmentInfo info : manifest.segments()) {
      sealed.add(new Segment(info, Segment.directory(directory, info), new PositionIndex()));
    }
    return new SegmentList(manifest.nextNumber(), manifest.start(), sealed);
  }

  Manifest manifest() {
    return new Manifest(nextNumber, start, segments.stream().map(Segment::info).toList());
  }

  Segment last() {
    return segments.getLast();
  }

  /** End of the last segment, which must be sealed; the log's start if there is none. */
  long sealedEndOffset() {
    Seal seal = lastSealOrNull();
    return seal == null ? start.offset() : seal.endOffset();
  }

  /** CRC of the last record. The last segment must be sealed. */
  int sealedLastCrc() {
    Seal seal = lastSealOrNull();
    return seal == null ? start.previousCrc() : seal.lastCrc();
  }

  private @Nullable Seal lastSealOrNull() {
    return segments.isEmpty() ? null : last().info().sealOrNull();
  }

  /** Epoch of the last record. The last segment must not be empty. */
  long lastEpoch() {
    return segments.isEmpty() ? start.previousEpoch() : last().info().epoch();
  }

  /** Returns the epochs of this log; see {@link io.cairn.replication.core.log.ReplicaLog}. */
  List<EpochStart> epochHistory(long endOffset) {
    List<EpochStart> history = new ArrayList<>();
    long newest = start.previousEpoch();
    if (newest > 0) {
      history.add(new EpochStart(newest, start.offset()));
    }
    for (Segment segment : segments) {
      long epoch = segment.info().epoch();
      if (epoch != newest && segment.baseOffset() < endOffset) {
        newest = epoch;
        history.add(new EpochStart(epoch, segment.baseOffset()));
      }
    }
    return history;
  }

  /** Returns the segment that contains an offset below the log end; null below the log's start. */
  @Nullable Segment holderOrNull(long offset) {
    for (int i = segments.size() - 1; i >= 0; i--) {
      if (segments.get(i).baseOffset() <= offset) {
        return segments.get(i);
      }
    }
    return null;
  }

  SegmentList withNext(Segment segment) {
    List<Segment> more = new ArrayList<>(segments);
    more.add(segment);
    return new SegmentList(segment.info().number() + 1, start, more);
  }

  SegmentList withLastSealed(Seal seal) {
    List<Segment> changed = new ArrayList<>(segments);
    changed.set(changed.size() - 1, last().sealed(seal));
    return new SegmentList(nextNumber, start, changed);
  }

  /**
   * Returns the list cut off at this offset.
   *
   * @param seal end of the record before the offset, null if none is kept
   */
  SegmentList cut(long endOffset, @Nullable Seal seal) {
    List<Segment> kept = segments.stream().filter(s -> s.baseOffset() < endOffset).toList();
    SegmentList cut = new SegmentList(nextNumber, start, kept);
    return seal == null ? cut : cut.withLastSealed(seal);
  }

  /**
   * Returns the list without the oldest segments that lie entirely below this offset. Keeps the
   * last segment, and at least {@code retentionBytes}.
   */
  SegmentList trim(long beforeOffset, long retentionBytes) {
    int first = trimmable(beforeOffset, retentionBytes);
    return first == 0 ? this : startingWith(first);
  }

  /** Returns the number of segments that {@link #trim} drops. */
  int trimmable(long beforeOffset, long retentionBytes) {
    long bytes = bytes();
    int first = 0;
    while (first + 1 < segments.size() && segments.get(first + 1).baseOffset() <= beforeOffset) {
      bytes -= segments.get(first).endPosition();
      if (bytes < retentionBytes) {
        break;
      }
      first++;
    }
    return first;
  }

  /** The size of all segments, without the space that is filled ahead. */
  long bytes() {
    long bytes = 0;
    for (Segment segment : segments) {
      bytes += segment.endPosition();
    }
    return bytes;
  }

  /** The end of a log at some moment: a segment's number, and a position in its file. */
  record End(long number, long position) {}

  End end() {
    return segments.isEmpty()
        ? new End(nextNumber, 0)
        : new End(last().info().number(), last().endPosition());
  }

  /**
   * Returns the bytes between two {@linkplain #end ends} of the log, as far as it still has them.
   */
  long bytesBetween(End from, End to) {
    long bytes = 0;
    for (Segment segment : segments) {
      long number = segment.info().number();
      if (from.number <= number && number <= to.number) {
        long last = number == to.number ? to.position : segment.endPosition();
        bytes += Math.max(0, last - (number == from.number ? from.position : 0));
      }
    }
    return bytes;
  }

  private SegmentList startingWith(int first) {
    SegmentInfo before = segments.get(first - 1).info();
    SegmentInfo info = segments.get(first).info();
    LogStart later = new LogStart(info.baseOffset(), info.previousCrc(), before.epoch());
    return new SegmentList(nextNumber, later, segments.subList(first, segments.size()));
  }

  /** Returns an empty list with a new start. */
  SegmentList reset(LogStart newStart) {
    return new SegmentList(nextNumber, newStart, List.of());
  }

  /** Returns the segments of this list that are not in the other. */
  List<Segment> without(SegmentList other) {
    List<Long> numbers = other.segments.stream().map(s -> s.info().number()).toList();
    return segments.stream().filter(s -> !numbers.contains(s.info().number())).toList();
  }
}
