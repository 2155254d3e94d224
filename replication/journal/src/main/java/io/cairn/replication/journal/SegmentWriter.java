package io.cairn.replication.journal;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.log.ReplicaLog.LogClosedException;
import io.cairn.replication.core.log.ReplicaLog.LogFailedException;
import io.cairn.replication.core.log.ReplicaLog.LogFullException;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.journal.SegmentInfo.Seal;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes the segments and the manifest of a {@link ChronicleLog}, in an order that survives a
 * crash. One thread at a time writes; any thread may ask for the contents and the end.
 *
 * <p>Only the segments in the manifest exist. Only the last one may be open for appends, by the
 * process that created it.
 *
 * <p>A segment is <i>sealed</i> by fsyncing it and recording its end in the manifest. A new segment
 * begins with each epoch, after a truncation (<i>cut</i>), and when a record does not fit. See
 * docs/internals/log-format.md.
 */
final class SegmentWriter {
  private static final Logger LOG = LoggerFactory.getLogger(SegmentWriter.class);

  private final Path directory;
  private final Disk disk;
  private final @Nullable SharedJournal journal;
  private final SegmentAllocator allocator;
  private final LogDiskSpace diskSpace;
  private final DurableMark durableMark;
  private final LogFailure failure;
  private final RecentRecords recent;
  private final NewEntries newEntries = new NewEntries();
  private final SecureRandom random = new SecureRandom();

  private volatile boolean closed;
  private volatile LogContents contents;
  private volatile long durableEndOffset;
  private volatile long lastEpoch;
  private final AtomicInteger lastCrc = new AtomicInteger();

  /** File changes that must wait until the next manifest is on disk. */
  private final List<SegmentAllocator.Task> afterNextManifest = new ArrayList<>();

  /** The segment that is open for appends. Its {@link Segment} is the last one. */
  private @Nullable ActiveSegment active;

  SegmentWriter(
      Path directory,
      Disk disk,
      @Nullable SharedJournal journal,
      SegmentAllocator allocator,
      DurableMark durableMark,
      LogFailure failure,
      SegmentList segments) {
    this.directory = directory;
    this.disk = disk;
    this.journal = journal;
    this.allocator = allocator;
    this.durableMark = durableMark;
    this.failure = failure;
    recent = allocator.recent();
    diskSpace = allocator.room();
    contents = new LogContents(LogContents.RESET, segments);
    durableEndOffset = contents.endOffset();
    lastEpoch = segments.lastEpoch();
    lastCrc.set(segments.sealedLastCrc());
  }

  LogContents contents() {
    return contents;
  }

  long durableEndOffset() {
    return durableEndOffset;
  }

  long lastEpoch() {
    return lastEpoch;
  }

  int lastCrc() {
    return lastCrc.get();
  }

  NewEntries newEntries() {
    return newEntries;
  }

  ActiveSegment active() {
    return Invariant.checkPresent(active, "a segment is open");
  }

  void append(LogRecord record) {
    LogContents now = contents;
    long end = now.endOffset();
    Invariant.check(record.baseOffset() == end, "offset", record.baseOffset(), end);
    Invariant.check(
        record.previousCrc() == lastCrc.get(), "previous CRC", record.previousCrc(), lastCrc.get());
    Invariant.check(
        record.epoch() >= Math.max(1, lastEpoch),
        "I7: epochs never fall along the log; epoch, last epoch",
        record.epoch(),
        lastEpoch);
    int bytes = record.lengthBytes();
    Invariant.check(bytes <= LogRecord.MAX_BYTES, "record size", bytes, LogRecord.MAX_BYTES);
    ChronicleSetup.enter(failure);
    try {
      ActiveSegment target = segmentFor(record);
      long position = target.append(record, durableEndOffset);
      newEntries.add(record, position);
      PositionIndex index = now.segments().last().index();
      index.maybeAdd(record.baseOffset(), position, record.previousCrc());
      index.endPosition(target.position());
      if (record.type() == LogRecord.Type.DATA) {
        allocator.appended(target.position());
      }
    } catch (Invariant.Violation e) {
      failure.fail("append of " + record + ": " + e.getMessage(), e);
      throw e;
    } catch (LogFullException e) {
      throw e;
    } catch (Throwable e) {
      throw failure.become("append of " + record + " failed: " + e, e);
    } finally {
      ChronicleSetup.enter(null);
    }
    checkUsable();
    recent.add(record);
    lastCrc.setRelease(record.crc());
    if (lastEpoch != record.epoch()) { // a volatile write would wait for the stores of the record
      lastEpoch = record.epoch();
    }
    now.endOffset(record.endOffset());
  }

  /**
   * Returns the open segment, or a new one if none is open or the record does not fit or has a new
   * epoch.
   */
  private ActiveSegment segmentFor(LogRecord record) throws IOException {
    ActiveSegment open = active;
    if (open != null
        && open.fits(record.lengthBytes())
        && contents.segments().last().info().epoch() == record.epoch()) {
      if (!open.hasReserved(record.lengthBytes())) {
        diskSpace.allocate(() -> {
          open.reserve(record.lengthBytes());
          return open;
        });
      }
      return open;
    }
    sealActive();
    if (record.epoch() != lastEpoch) {
      allocator.onNewEpoch();
    }
    return startSegment(record);
  }

  /**
   * Fsyncs and seals the active segment. If the process stops before the manifest is written, the
   * next start treats the segment as open and recovers it.
   */
  private void sealActive() throws IOException {
    ActiveSegment segment = active;
    if (segment == null) {
      return;
    }
    fsyncActive(true); // a sealed segment must not need the shared journal
    active = null;
    allocator.active(null);
    SegmentList segments = contents.segments();
    Segment last = segments.last();
    // It is not empty: a segment is started for a record, and any failure in between is final.
    Seal seal = new Seal(contents.endOffset(), segment.position(), lastCrc.get());
    contents.segments(segments.withLastSealed(seal));
    segment.close();
    Directories.shrink(last.file(), seal.endPosition()); // frees space for the next segment
  }

  /** Starts a segment for this record at the log's end and writes the manifest. */
  private ActiveSegment startSegment(LogRecord first) throws IOException {
    if (journal != null) {
      journal.onNewSegment();
    }
    SegmentList segments = contents.segments();
    SegmentInfo info =
        new SegmentInfo(
            segments.nextNumber(),
            first.epoch(),
            contents.endOffset(),
            lastCrc.get(),
            random.nextLong(),
            null);
    reserveManifest();
    Path target = Segment.directory(directory, info);
    ActiveSegment next =
        diskSpace.allocate(() -> allocator.takeSegment(first.lengthBytes(), target));
    try {
      next.activate(info.salt(), failure);
    } catch (Throwable e) {
      next.close();
      throw e;
    }

    contents.segments(segments.withNext(new Segment(info, next.directory(), new PositionIndex())));
    active = next;
    allocator.active(next);
    writeManifest();
    return next;
  }

  /**
   * Reserves the disk space for the next manifest, so that a full disk shows before it is written.
   */
  private void reserveManifest() throws IOException {
    try {
      diskSpace.allocate(() -> {
        ManifestFile.reserve(directory, contents.segments().manifest(), disk);
        return directory;
      });
    } catch (IOException e) {
      LOG.debug("a fault of the disk shows when the manifest is written: {}", e.toString());
    }
  }

  private void writeManifest() throws IOException {
    ManifestFile.write(directory, contents.segments().manifest(), disk);
    afterNextManifest.forEach(allocator::later);
    afterNextManifest.clear();
  }

  void fsync() {
    if (durableEndOffset < contents.endOffset()) {
      failure.guard(() -> fsyncActive(false));
    }
  }

  /**
   * @param whole true to fsync the segment's own file even if the shared journal has its records
   */
  private void fsyncActive(boolean whole) throws IOException {
    ActiveSegment segment = active;
    if (segment != null && (!newEntries.isEmpty() || (whole && !segment.isFsynced()))) {
      segment.fsync();
      checkUsable();
      onDurable();
    }
  }

  /** Called when all records are on disk, in the segment's file or in the shared journal. */
  void onDurable() {
    allocator.onDurable(newEntries.bytes());
    newEntries.clear();
    durableEndOffset = contents.endOffset();
    durableMark.write(contents.segments().last().info().number(), durableEndOffset);
  }

  /** True if the record can be appended without starting a new segment. */
  boolean isQuick(LogRecord record) {
    ActiveSegment open = active;
    return open != null && open.fits(record.lengthBytes()) && lastEpoch == record.epoch();
  }

  void truncate(long newEndOffset) {
    // The search may meet damage and end this log. The shared journal must not be left to keep it.
    failure.guard(() -> fsyncActive(true));
    Seal cut = findCutOrNull(newEndOffset);
    failure.guard(() -> {
      sealActive();
      reserveManifest();
      switchToSegments(newEndOffset, contents.segments().cut(newEndOffset, cut));
    });
  }

  /**
   * Returns the sealed end that a cut at this offset needs: the end of the preceding record. Null
   * if the log has no such record.
   */
  private @Nullable Seal findCutOrNull(long offset) {
    Segment holder = contents.segments().holderOrNull(offset - 1);
    try {
      return holder == null ? null : holder.sealAt(offset);
    } catch (IOException | LogFailedException e) {
      throw failure.become(String.valueOf(e.getMessage()), e);
    }
  }

  void reset(LogStart start) {
    failure.guard(() -> {
      sealActive();
      reserveManifest();
      switchToSegments(LogContents.RESET, contents.segments().reset(start));
    });
  }

  /**
   * Switches to the segments that remain after a cut (truncation), all of them sealed. Readers see
   * the cut before it is durable and before files are deleted. If a write then fails, nobody can
   * read the log anyway.
   */
  private void switchToSegments(long cutOffset, SegmentList kept) throws IOException {
    deleteAfterNextManifest(contents.segments().without(kept));
    LogContents after = new LogContents(cutOffset, kept);
    recent.clear();
    lastCrc.set(kept.sealedLastCrc());
    lastEpoch = kept.lastEpoch();
    durableEndOffset = Math.min(durableEndOffset, after.endOffset());
    contents.next(after);
    contents = after;
    durableEndOffset = after.endOffset();
    writeManifest();
  }

  private void deleteAfterNextManifest(List<Segment> dropped) {
    for (Segment segment : dropped) {
      afterNextManifest.add(() -> Directories.deleteDropped(segment.directory()));
    }
  }

  void trim(long beforeOffset, long retentionBytes) {
    unlessFull(() -> {
      SegmentList before = contents.segments();
      SegmentList kept = before.trim(beforeOffset, retentionBytes);
      if (kept.segments().size() < before.segments().size()) {
        reserveManifest();
        deleteAfterNextManifest(before.without(kept));
        contents.segments(kept);
        writeManifest();
      }
    });
  }

  /** Seals the open segment and frees the preallocated space, because the log has become idle. */
  void rest() {
    if (active != null) {
      unlessFull(() -> {
        reserveManifest();
        sealActive();
        writeManifest();
        allocator.rest();
      });
    }
  }

  /** Seals the open segment, so that the next start has nothing to recover. */
  void finish() {
    unlessFull(() -> {
      if (active != null) {
        sealActive();
        reserveManifest();
        writeManifest();
      }
    });
  }

  /** Runs optional work, which is skipped if the disk is full. */
  private void unlessFull(LogFailure.Work work) {
    try {
      failure.guard(work);
    } catch (LogFullException full) {
      LOG.debug("the manifest stays as it is: {}", full.getMessage());
    }
  }

  /** Closes the open segment as it is. */
  void release() {
    closed = true;
    newEntries.clear();
    ActiveSegment segment = active;
    active = null;
    allocator.active(null);
    if (segment != null) {
      segment.close();
    }
  }

  boolean isClosed() {
    return closed;
  }

  void checkUsable() {
    failure.checkNone();
    if (closed) {
      throw new LogClosedException("the log in " + directory + " is closed");
    }
  }
}
