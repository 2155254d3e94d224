package io.cairn.replication.journal;

import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.log.ReplicaLog.LogCorruptedException;
import io.cairn.replication.core.record.LogRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A replica's log: a directory of segments, each a Chronicle queue with one file.
 *
 * <p>For threads, see {@link ReplicaLog}. The log thread must never be interrupted, because an
 * interrupt closes the file that is being fsynced. Every failure is final: the log refuses all
 * later calls and never repeats an fsync. A full disk is not a failure: an append, a cut
 * (truncation), a reset or a trim first reserves its space, and is refused if there is none.
 *
 * <p>This class opens, reads and closes the log, and decides how much of it is kept. {@link
 * SegmentWriter} makes all changes. See docs/internals/log-format.md.
 */
public final class ChronicleLog implements ReplicaLog {
  /** Begins the directory name of a segment that is prepared in advance, and not yet in the log. */
  static final String PREPARED_PREFIX = "next-";

  /**
   * {@link #rest} seals the active segment only while the log has fewer segments than this.
   * Otherwise a log that gets a record every few minutes would create a segment for each record.
   */
  static final int MAX_SEGMENTS_AT_REST = 16;

  private final JournalOptions options;
  private final LogMaintenance maintenance;

  /** True if the log shares its background threads with no other log, and so must stop them. */
  private final boolean ownsMaintenance;

  private final SegmentAllocator allocator;
  private final DurableMark durableMark;
  private final SegmentWriter writer;
  private final LogFailure failure;

  private ChronicleLog(
      Path directory,
      JournalOptions options,
      @Nullable SharedJournal journal,
      @Nullable LogMaintenance shared,
      Disk disk,
      Manifest manifest)
      throws IOException {
    this.options = options;
    failure = new LogFailure(directory);
    SegmentList segments = SegmentList.of(directory, manifest);
    ownsMaintenance = shared == null;
    maintenance =
        shared == null ? new LogMaintenance(directory, options.retentionBytes(), disk) : shared;
    durableMark = DurableMark.create(directory, disk);
    allocator = new SegmentAllocator(directory, options, disk, maintenance, failure);
    writer = new SegmentWriter(directory, disk, journal, allocator, durableMark, failure, segments);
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

  static ChronicleLog open(
      Path directory, JournalOptions options, @Nullable SharedJournal journal, Disk disk) {
    return open(directory, options, journal, journal == null ? null : journal.maintenance(), disk);
  }

  static ChronicleLog open(
      Path directory,
      JournalOptions options,
      @Nullable SharedJournal journal,
      @Nullable LogMaintenance shared,
      Disk disk) {
    ChronicleSetup.ensure();
    try {
      Manifest manifest = new LogRecovery(directory, disk).recover(IncompleteLogs.of(journal));
      ChronicleLog log = new ChronicleLog(directory, options, journal, shared, disk, manifest);
      ChronicleSetup.add(log.failure);
      log.maintenance.add(log);
      log.allocator.start();
      return log;
    } catch (IOException e) {
      throw new LogFailedException("the log in " + directory + " cannot be opened: " + e, e);
    }
  }

  @Override
  public long startOffset() {
    return writer.contents().startOffset();
  }

  @Override
  public long endOffset() {
    return writer.contents().endOffset();
  }

  @Override
  public long durableEndOffset() {
    return writer.durableEndOffset();
  }

  @Override
  public int lastRecordCrc() {
    return writer.lastCrc();
  }

  @Override
  public long lastEpoch() {
    return writer.lastEpoch();
  }

  @Override
  public List<EpochStart> epochHistory() {
    LogContents now = writer.contents();
    long end = now.endOffset();
    return now.segments().epochHistory(end);
  }

  @Override
  public void append(LogRecord record) {
    checkUsable();
    writer.append(record);
  }

  @Override
  public void fsync() {
    checkUsable();
    writer.fsync();
  }

  /** Called when the shared journal has the {@link #newEntries} on disk. */
  void onDurable() {
    writer.onDurable();
  }

  /** Only for the thread that appends. */
  NewEntries newEntries() {
    return writer.newEntries();
  }

  /** The segment that has the {@link #newEntries}. Only for the thread that appends. */
  ActiveSegment active() {
    return writer.active();
  }

  @Override
  public boolean isQuick(LogRecord record) {
    return writer.isQuick(record);
  }

  @Override
  public void truncate(long newEndOffset) {
    checkUsable();
    if (newEndOffset < startOffset() || newEndOffset > endOffset()) {
      throw new IllegalArgumentException(
          "the log holds " + range() + " and cannot be cut at " + newEndOffset);
    }
    writer.truncate(newEndOffset);
  }

  @Override
  public void reset(long newStartOffset, int previousCrc, long previousEpoch) {
    checkUsable();
    LogStart start = new LogStart(newStartOffset, previousCrc, previousEpoch);
    start.check();
    writer.reset(start);
  }

  @Override
  public void trim(long beforeOffset) {
    checkUsable();
    writer.trim(beforeOffset, retentionBytes());
  }

  @Override
  public boolean canTrim(long beforeOffset) {
    return writer.contents().segments().trimmable(beforeOffset, retentionBytes()) > 0;
  }

  private long retentionBytes() {
    // Once damaged records are gone, a follower that needs them gets a snapshot instead.
    boolean keepsLeast = allocator.room().isShort() || damageOrNull() != null;
    return keepsLeast ? 0 : Math.min(options.retentionBytes(), maintenance.retentionBytes(this));
  }

  /** May be called from any thread. */
  SegmentList segmentList() {
    return writer.contents().segments();
  }

  void onTick() {
    allocator.onTick();
  }

  void failInBackground(Throwable cause) {
    failure.fail("the background work of the logs failed: " + cause, cause);
  }

  @Override
  public void rest() {
    checkUsable();
    if (segments().size() < MAX_SEGMENTS_AT_REST) {
      writer.rest();
    }
  }

  @Override
  public LogSpace space() {
    return allocator.room().space();
  }

  @Override
  public boolean isShortOfSpace() {
    return allocator.room().isShort();
  }

  @Override
  public long sizeBytes() {
    long bytes = 0;
    for (Segment segment : segments()) {
      bytes += segment.info().sealOrNull() == null ? 0 : segment.endPosition();
    }
    return bytes + allocator.filledBytes();
  }

  @Override
  public Reader read(long fromOffset) {
    return read(fromOffset, allocator.recent());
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
    LogContents now = writer.contents();
    if (fromOffset < now.startOffset() || fromOffset > now.endOffset()) {
      throw new OffsetOutOfRangeException(
          "offset " + fromOffset + " is not in the log, which holds " + range());
    }
    return new LogReader(this, failure, inMemory, now, fromOffset);
  }

  private String range() {
    return "[" + startOffset() + ", " + endOffset() + ")";
  }

  /** The current segments, oldest first. May be called from any thread. */
  List<Segment> segments() {
    return writer.contents().segments().segments();
  }

  /** Seals the segment and closes the log, so that the next start has nothing to recover. */
  @Override
  public void close() {
    if (writer.isClosed()) {
      return;
    }
    try {
      if (failure.isNone()) {
        writer.finish();
      }
    } finally {
      release();
    }
  }

  @Override
  public void abandon() {
    if (!writer.isClosed()) {
      failure.fail("it was abandoned", null);
      release();
    }
  }

  /** Closes the files as they are. */
  void release() {
    writer.release();
    allocator.close();
    maintenance.remove(this);
    if (ownsMaintenance) {
      maintenance.close();
    }
    ChronicleSetup.remove(failure);
    durableMark.close();
  }

  @Override
  public void checkUsable() {
    writer.checkUsable();
  }
}
