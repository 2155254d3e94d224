package io.cairn.replication.journal;

import io.cairn.files.DurableFiles;
import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.log.ReplicaLog.LogCorruptedException;
import io.cairn.replication.core.log.ReplicaLog.LogFullException;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.journal.SegmentInfo.Seal;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A replica's log: a directory of segments, each a Chronicle queue with one file.
 *
 * <p>For threads, see {@link ReplicaLog}. The log thread must never be interrupted, because an
 * interrupt closes the file that is being forced. Every failure is final: the log refuses all later
 * calls and never repeats a force. A full disk is not a failure: an append, a cut (truncation), a
 * reset or a trim first reserves its space, and is refused if there is none.
 *
 * <p>Only the segments in the manifest exist. Only the last one may be open for appends, by the
 * process that created it. See docs/internals/log-format.md.
 */
public final class ChronicleLog implements ReplicaLog {
  static final String PREPARED_PREFIX = "next-";

  /**
   * {@link #rest} seals the active segment only while the log has fewer segments than this.
   * Otherwise a log that gets a record every few minutes would create a segment for each record.
   */
  static final int MOST_SEGMENTS_AT_REST = 16;

  private static final Logger LOG = LoggerFactory.getLogger(ChronicleLog.class);

  private final Path directory;
  private final JournalOptions options;
  private final Disk disk;
  private final @Nullable SharedJournal journal;
  private final Housekeeping housekeeping;
  private final boolean ownsHousekeeping;
  private final Housekeeper housekeeper;
  private final DurableMark durableMark;
  private final RecentRecords recent;
  private final NewEntries newEntries = new NewEntries();
  private final SecureRandom random = new SecureRandom();
  private final LogFailure failure;
  private volatile boolean closed;

  private volatile LogContents contents;
  private volatile long durableEndOffset;
  private volatile long lastEpoch;
  private volatile int lastCrc;

  /** File changes that must wait until the next manifest is on disk. */
  private final List<Housekeeper.Chore> onceWritten = new ArrayList<>();

  /** The segment that is open for appends. Its {@link Segment} is the last one. */
  private @Nullable ActiveSegment active;

  private ChronicleLog(
      Path directory,
      JournalOptions options,
      @Nullable SharedJournal journal,
      @Nullable Housekeeping shared,
      Disk disk,
      Manifest manifest)
      throws IOException {
    this.journal = journal;
    this.directory = directory;
    this.options = options;
    this.disk = disk;
    failure = new LogFailure(directory);
    SegmentList segments = SegmentList.of(directory, manifest);
    contents = new LogContents(LogContents.RESET, segments);
    durableEndOffset = contents.endOffset();
    lastEpoch = segments.lastEpoch();
    lastCrc = segments.sealedLastCrc();
    ownsHousekeeping = shared == null;
    housekeeping =
        shared == null ? new Housekeeping(directory, options.retentionBytes(), disk) : shared;
    durableMark = DurableMark.create(directory, disk);
    housekeeper = new Housekeeper(directory, options, disk, housekeeping, failure);
    recent = housekeeper.recent();
  }

  /**
   * Opens the log in a directory, and creates it if there is none. All records found are on disk
   * when this returns.
   *
   * @param journal shared by the logs of a node; null for a standalone log
   * @throws LogCorruptedException if records that had been on disk are damaged or missing
   * @throws LogFailedException if the disk fails or is full, or the log has an unknown format
   * @throws IllegalStateException if the JVM denies Chronicle Queue the access that it needs
   */
  public static ChronicleLog open(
      Path directory, JournalOptions options, @Nullable SharedJournal journal) {
    return open(directory, options, journal, Disk.SYSTEM);
  }

  static ChronicleLog open(Path directory, JournalOptions options, Disk disk) {
    return open(directory, options, null, disk);
  }

  static ChronicleLog open(
      Path directory, JournalOptions options, @Nullable SharedJournal journal, Disk disk) {
    return open(directory, options, journal, journal == null ? null : journal.housekeeping(), disk);
  }

  static ChronicleLog open(
      Path directory,
      JournalOptions options,
      @Nullable SharedJournal journal,
      @Nullable Housekeeping shared,
      Disk disk) {
    ChronicleSetup.ensure();
    try {
      Manifest manifest = new LogRecovery(directory, disk).recover(IncompleteLogs.of(journal));
      ChronicleLog log = new ChronicleLog(directory, options, journal, shared, disk, manifest);
      ChronicleSetup.add(log.failure);
      log.housekeeping.add(log);
      log.housekeeper.start();
      return log;
    } catch (IOException e) {
      throw new LogFailedException("the log in " + directory + " cannot be opened: " + e, e);
    }
  }

  @Override
  public long startOffset() {
    return contents.startOffset();
  }

  @Override
  public long endOffset() {
    return contents.endOffset();
  }

  @Override
  public long durableEndOffset() {
    return durableEndOffset;
  }

  @Override
  public int lastRecordCrc() {
    return lastCrc;
  }

  @Override
  public long lastEpoch() {
    return lastEpoch;
  }

  @Override
  public List<EpochStart> epochHistory() {
    LogContents now = contents;
    long end = now.endOffset();
    return now.segments().epochHistory(end);
  }

  @Override
  public void append(LogRecord record) {
    checkUsable();
    LogContents now = contents;
    long end = now.endOffset();
    Invariant.check(record.baseOffset() == end, "offset", record.baseOffset(), end);
    Invariant.check(record.previousCrc() == lastCrc, "previous CRC", record.previousCrc(), lastCrc);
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
        housekeeper.appended(target.position());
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
    lastCrc = record.crc();
    lastEpoch = record.epoch();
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
        housekeeper.allocate(
            () -> {
              open.reserve(record.lengthBytes());
              return open;
            });
      }
      return open;
    }
    sealActive();
    if (record.epoch() != lastEpoch) {
      housekeeper.onNewEpoch();
    }
    return startSegment(record);
  }

  /**
   * Forces and seals the active segment. If the process stops before the manifest is written, the
   * next start treats the segment as open and recovers it.
   */
  private void sealActive() throws IOException {
    ActiveSegment segment = active;
    if (segment == null) {
      return;
    }
    forceActive(true); // a sealed segment must not need the shared journal
    active = null;
    housekeeper.active(null);
    SegmentList segments = contents.segments();
    Segment last = segments.last();
    // It is not empty: a segment is started for a record, and any failure in between is final.
    Seal seal = new Seal(endOffset(), segment.position(), lastCrc);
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
            segments.nextNumber(), first.epoch(), endOffset(), lastCrc, random.nextLong(), null);
    reserveManifest();
    Path target = Segment.directory(directory, info);
    ActiveSegment next =
        housekeeper.allocate(() -> housekeeper.takeSegment(first.lengthBytes(), target));
    try {
      next.activate(info.salt(), failure);
    } catch (Throwable e) {
      next.close();
      throw e;
    }
    PositionIndex index = new PositionIndex(next.segmentBytes());
    contents.segments(segments.withNext(new Segment(info, next.directory(), index)));
    active = next;
    housekeeper.active(next);
    writeManifest();
    return next;
  }

  private void reserveManifest() throws IOException {
    try {
      housekeeper.allocate(
          () -> {
            ManifestFile.reserve(directory, contents.segments().manifest(), disk);
            return directory;
          });
    } catch (IOException e) {
      LOG.debug("a fault of the disk shows when the manifest is written: {}", e.toString());
    }
  }

  /** Runs optional work, which is skipped if the disk is full. */
  private void unlessFull(LogFailure.Work work) {
    try {
      failure.guard(work);
    } catch (LogFullException full) {
      LOG.debug("the manifest stays as it is: {}", full.getMessage());
    }
  }

  private void writeManifest() throws IOException {
    ManifestFile.write(directory, contents.segments().manifest(), disk);
    onceWritten.forEach(housekeeper::later);
    onceWritten.clear();
  }

  @Override
  public void force() {
    checkUsable();
    if (durableEndOffset < endOffset()) {
      failure.guard(() -> forceActive(false));
    }
  }

  /**
   * @param whole true to force the segment's own file even if the shared journal has its records
   */
  private void forceActive(boolean whole) throws IOException {
    ActiveSegment segment = active;
    if (segment != null && (!newEntries.isEmpty() || (whole && !segment.isForced()))) {
      segment.force();
      checkUsable();
      onDurable();
    }
  }

  /** Called when all records are on disk, in the segment's file or in the shared journal. */
  void onDurable() {
    newEntries.clear();
    durableEndOffset = endOffset();
    durableMark.write(contents.segments().last().info().number(), durableEndOffset);
  }

  /** Only for the thread that appends. */
  NewEntries newEntries() {
    return newEntries;
  }

  /** The segment that has the {@link #newEntries}. Only for the thread that appends. */
  ActiveSegment active() {
    return Invariant.checkPresent(active, "a segment is open");
  }

  @Override
  public boolean isQuick(LogRecord record) {
    ActiveSegment open = active;
    return open != null && open.fits(record.lengthBytes()) && lastEpoch == record.epoch();
  }

  @Override
  public void truncate(long newEndOffset) {
    checkUsable();
    if (newEndOffset < startOffset() || newEndOffset > endOffset()) {
      throw new IllegalArgumentException(
          "the log holds " + range() + " and cannot be cut at " + newEndOffset);
    }
    // The search may meet damage and end this log. The shared journal must not be left to keep it.
    failure.guard(() -> forceActive(true));
    Seal cut = findCutOrNull(newEndOffset);
    failure.guard(
        () -> {
          sealActive();
          reserveManifest();
          goOnWith(newEndOffset, contents.segments().cut(newEndOffset, cut));
        });
  }

  @Override
  public void reset(long newStartOffset, int previousCrc, long previousEpoch) {
    checkUsable();
    LogStart start = new LogStart(newStartOffset, previousCrc, previousEpoch);
    start.check();
    failure.guard(
        () -> {
          sealActive();
          reserveManifest();
          goOnWith(LogContents.RESET, contents.segments().reset(start));
        });
  }

  /**
   * Switches to the segments that remain after a cut (truncation), all of them sealed. Readers see
   * the cut before it is durable and before files are deleted. If a write then fails, nobody can
   * read the log anyway.
   */
  private void goOnWith(long cutOffset, SegmentList kept) throws IOException {
    deleteOnceWritten(contents.segments().without(kept));
    LogContents after = new LogContents(cutOffset, kept);
    recent.clear();
    lastCrc = kept.sealedLastCrc();
    lastEpoch = kept.lastEpoch();
    durableEndOffset = Math.min(durableEndOffset, after.endOffset());
    contents.next(after);
    contents = after;
    durableEndOffset = after.endOffset();
    writeManifest();
  }

  private void deleteOnceWritten(List<Segment> dropped) {
    for (Segment segment : dropped) {
      onceWritten.add(() -> DurableFiles.delete(segment.directory()));
    }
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

  @Override
  public void trim(long beforeOffset) {
    checkUsable();
    unlessFull(
        () -> {
          SegmentList before = contents.segments();
          SegmentList kept = before.trim(beforeOffset, retentionBytes());
          if (kept.segments().size() < before.segments().size()) {
            reserveManifest();
            deleteOnceWritten(before.without(kept));
            contents.segments(kept);
            writeManifest();
          }
        });
  }

  @Override
  public boolean canTrim(long beforeOffset) {
    return contents.segments().trimmable(beforeOffset, retentionBytes()) > 0;
  }

  private long retentionBytes() {
    // Once damaged records are gone, a follower that needs them gets the store instead.
    boolean keepsLeast = housekeeper.isShortOfSpace() || damageOrNull() != null;
    return keepsLeast ? 0 : Math.min(options.retentionBytes(), housekeeping.shareBytes());
  }

  /** The part of the node's retention that this log could use now. Any thread. */
  long retainableBytes() {
    return Math.min(options.retentionBytes(), contents.segments().bytes());
  }

  void onTick() {
    housekeeper.onTick();
  }

  void failInBackground(Throwable cause) {
    failure.fail("the background work of the logs failed: " + cause, cause);
  }

  @Override
  public void rest() {
    checkUsable();
    if (active != null && segments().size() < MOST_SEGMENTS_AT_REST) {
      unlessFull(
          () -> {
            reserveManifest();
            sealActive();
            writeManifest();
            housekeeper.rest();
          });
    }
  }

  @Override
  public LogSpace space() {
    return housekeeper.space();
  }

  @Override
  public boolean isShortOfSpace() {
    return housekeeper.isShortOfSpace();
  }

  @Override
  public long sizeBytes() {
    long bytes = 0;
    for (Segment segment : segments()) {
      bytes += segment.info().sealOrNull() == null ? 0 : segment.endPosition();
    }
    return bytes + housekeeper.filledBytes();
  }

  @Override
  public Reader read(long fromOffset) {
    return read(fromOffset, recent);
  }

  @Override
  public Reader readFiles(long fromOffset) {
    return read(fromOffset, null);
  }

  @Override
  public @Nullable LogCorruptedException damageOrNull() {
    return failure.damageOrNull();
  }

  @Override
  public void onVerified() {
    failure.forgetDamage();
  }

  private Reader read(long fromOffset, @Nullable RecentRecords inMemory) {
    checkUsable();
    LogContents now = contents;
    if (fromOffset < now.startOffset() || fromOffset > now.endOffset()) {
      throw new OffsetOutOfRangeException(
          "offset " + fromOffset + " is not in the log, which holds " + range());
    }
    return new LogReader(this, failure, inMemory, now, fromOffset);
  }

  private String range() {
    return "[" + startOffset() + ", " + endOffset() + ")";
  }

  /** The current segments, oldest first. Any thread. */
  List<Segment> segments() {
    return contents.segments().segments();
  }

  /** Seals the segment and closes the log, so that the next start has nothing to recover. */
  @Override
  public void close() {
    if (closed) {
      return;
    }
    try {
      if (failure.isNone()) {
        unlessFull(
            () -> {
              if (active != null) {
                sealActive();
                reserveManifest();
                writeManifest();
              }
            });
      }
    } finally {
      release();
    }
  }

  @Override
  public void abandon() {
    if (!closed) {
      failure.fail("it was abandoned", null);
      release();
    }
  }

  /** Closes the files as they are. */
  void release() {
    closed = true;
    newEntries.clear();
    ActiveSegment segment = active;
    active = null;
    housekeeper.active(null);
    if (segment != null) {
      segment.close();
    }
    housekeeper.close();
    housekeeping.remove(this);
    if (ownsHousekeeping) {
      housekeeping.close();
    }
    ChronicleSetup.remove(failure);
    durableMark.close();
  }

  @Override
  public void checkUsable() {
    failure.checkNone();
    if (closed) {
      throw new LogClosedException("the log in " + directory + " is closed");
    }
  }
}
