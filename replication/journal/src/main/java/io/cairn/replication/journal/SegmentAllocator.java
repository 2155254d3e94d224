package io.cairn.replication.journal;

import io.cairn.files.DiskErrors;
import io.cairn.files.DurableFiles;
import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.log.ShardQuotas;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Does the background work of one write-ahead log, so that appends rarely wait for the file system.
 * A log is a series of files, its <i>segments</i>, and appends go to the <i>active</i> one. This
 * class preallocates space in the active segment, creates the next (<i>prepared</i>) segment in
 * advance, and deletes old ones. {@link SegmentWriter} tells it how the log grows, and takes the
 * prepared segment when it needs a new one.
 *
 * <p>The work runs in short <i>turns</i> on the shared threads of {@link LogMaintenance}, one turn
 * at a time. A turn is requested when the log has used half of its preallocated space or of its
 * zeros, when a task is queued, or by the periodic {@link #onTick}. A turn runs the queued tasks,
 * and then preallocates space <i>ahead</i> of the last record.
 *
 * <p>It <i>fills</i> the nearest part of that space with zeros, and only <i>allocates</i> the rest.
 * An fsync of filled space need not update the file's metadata, but the disk writes every byte
 * twice, so {@link PreallocationPolicy} decides how much is filled. A segment's {@code filledEnd}
 * is the end of its zeros, and its {@code ownedEnd} the end of all space that it has on the disk.
 */
final class SegmentAllocator implements AutoCloseable {
  /** A tick preallocates more space once the log has grown by this many bytes. */
  private static final long TOP_UP_BYTES = 64 << 10;

  /**
   * The least that a log preallocates, unless its share of {@link #MIN_AHEAD_OF_ALL_BYTES} is
   * smaller. With less free space than this, no segment is prepared in advance.
   */
  private static final long MIN_AHEAD_BYTES = 1 << 20;

  /**
   * The active segment is extended by this much at a time, with a check of the free space before.
   */
  private static final long STEP_BYTES = 4 << 20;

  /**
   * The minimum that all logs together preallocate. With many logs, each has less than {@link
   * #MIN_AHEAD_BYTES}.
   */
  private static final long MIN_AHEAD_OF_ALL_BYTES = 32 << 20;

  /**
   * How long after a segment becomes active the next one is filled. The delay keeps the disk free
   * for a new epoch's first writes.
   */
  private static final long NEXT_SEGMENT_DELAY_NANOS = 1_000_000_000;

  private final Path directory;

  /** The sizes of the next segments. The log thread raises them when a record needs more. */
  private volatile JournalOptions options;

  private final Disk disk;
  private final LogMaintenance maintenance;
  private final LogDiskSpace diskSpace;

  /**
   * This log's fraction of the budgets that all logs share. It grows with the log's recent writes.
   */
  private final ShardQuotas.Share share;

  private final RecentRecords recent;
  private final LogFailure failure;
  private final PreallocationPolicy zeroPolicy = new PreallocationPolicy();
  private final Queue<Task> tasks = new ConcurrentLinkedQueue<>();

  /** True from the request for a turn until that turn begins. */
  private final AtomicBoolean isQueued = new AtomicBoolean();

  /**
   * What this log has taken of the node's budget for preallocated space. The minimum that the
   * active and the prepared segment always get is not counted.
   */
  private final AtomicLong claimedBytes = new AtomicLong();

  /** {@link #appendedSoFar} at the last tick. */
  private long appendedAtTick;

  /** Held during a turn. */
  private final Object turnLock = new Object();

  /** {@link #appendedSoFar} at the last turn. */
  private volatile long appendedAtTurn;

  /** True if the last turn has left work for later. */
  private volatile boolean isUnfinished;

  /**
   * True if a record with data was appended since the log was opened, or since its last {@link
   * #rest}. The record that only begins an epoch does not count.
   */
  private volatile boolean hasWrites;

  private volatile boolean closing;

  /**
   * True from {@link #rest} until the log needs a segment again. Meanwhile no segment is active,
   * and none is prepared.
   */
  private volatile boolean resting;

  /** True if the last attempt to preallocate failed although the disk had free space. */
  private boolean failedWithRoom;

  private volatile @Nullable ActiveSegment active;
  private volatile long activeSinceNanos;

  /** An append that reaches this position in the active segment asks for a turn. */
  private volatile long wakeAtPosition;

  /** Held while the prepared segment is created or taken. */
  private final Object prepareLock = new Object();

  /**
   * The next segment, which is created in advance under a temporary name; null if there is none.
   */
  private volatile @Nullable ActiveSegment prepared;

  private long preparedCount;

  /**
   * Bytes appended since the log was opened, except those in the active segment. Set by the log
   * thread.
   */
  private volatile long appendedBytes;

  /** {@link #appendedBytes} when the current epoch, the term of office of a leader, began. */
  private volatile long earlierEpochsBytes;

  SegmentAllocator(
      Path directory,
      JournalOptions options,
      Disk disk,
      LogMaintenance maintenance,
      LogFailure failure) {
    this.directory = directory;
    this.options = options;
    this.disk = disk;
    this.failure = failure;
    this.maintenance = maintenance;
    diskSpace = new LogDiskSpace(directory, options.reserveBytes(), disk, maintenance);
    share = maintenance.join();
    recent = new RecentRecords(share.of(options.recentBytes()));
  }

  /** The log's newest records, which are kept within its share of the node's memory. */
  RecentRecords recent() {
    return recent;
  }

  /**
   * Creates the {@link SegmentTemplate} in the background, unless this process already has it.
   * Creating it loads Chronicle Queue. Otherwise the first append would have to wait for that, and
   * its replica would fall behind.
   */
  void start() {
    later(() -> {
      synchronized (prepareLock) {
        try {
          if (!closing && maintenance.usableBytes() >= MIN_AHEAD_BYTES) {
            SegmentTemplate.of(directory, options, disk);
          }
        } catch (IOException full) {
          // The first append tries again, and reports it.
        }
      }
    });
  }

  /**
   * Takes the prepared segment, or creates one if none is ready. Called on the log thread.
   *
   * @param recordBytes length of its first record. If that is too large for the current segments,
   *     the next ones are made larger too, because similar records will follow.
   * @param target the path to which the segment's directory is moved
   */
  ActiveSegment takeSegment(int recordBytes, Path target) throws IOException {
    resting = false;
    synchronized (prepareLock) {
      if (!options.hold(recordBytes)) {
        options = options.holding(recordBytes);
        discardPrepared();
      }
      if (DurableFiles.hasWindowsRules()) {
        return createInPlace(recordBytes, target);
      }
      prepare();
      ActiveSegment segment = Invariant.checkPresent(prepared, "a segment is prepared");
      segment.reserve(recordBytes);
      segment.moveTo(target);
      prepared = null;
      return segment;
    }
  }

  /** Windows cannot rename the folder of a mapped file, so no segment is prepared there. */
  private ActiveSegment createInPlace(int recordBytes, Path target) throws IOException {
    SegmentTemplate template = SegmentTemplate.of(directory, options, disk);
    ActiveSegment segment = ActiveSegment.create(directory, target, template, options, disk);
    try {
      segment.reserve(recordBytes);
      return segment;
    } catch (IOException full) {
      segment.close();
      Directories.deleteQuietly(target);
      throw full;
    }
  }

  /**
   * Sets the active segment, in which space is preallocated; null for none. Called on the log
   * thread.
   */
  void active(@Nullable ActiveSegment segment) {
    ActiveSegment before = active;
    if (before != null) {
      long total = appendedBytes + before.position();
      appendedBytes = total;
    }
    activeSinceNanos = System.nanoTime();
    active = segment;
    wakeAtPosition = 0;
    wake();
  }

  /**
   * Starts a new epoch with little preallocated space, which then grows with the epoch's writes.
   * Otherwise the epoch's first fsyncs would have to write all the zeros, while every client waits.
   * No segment is active. Called on the log thread.
   */
  void onNewEpoch() {
    earlierEpochsBytes = appendedBytes;
  }

  /**
   * Deletes the prepared segment and stops preallocating, because the log has become idle. No
   * segment is active. Called on the log thread.
   */
  void rest() {
    resting = true;
    hasWrites = false;
    claim(0);
    synchronized (prepareLock) {
      discardPrepared();
    }
  }

  /** Asks for a turn if more space must be preallocated. Log thread, after it appended data. */
  void appended(long position) {
    if (position >= wakeAtPosition || !hasWrites) {
      hasWrites = true;
      wakeAtPosition = Long.MAX_VALUE;
      wake();
    }
  }

  /** Called when a group of records has become durable. Called on the log thread. */
  void onDurable(long groupBytes) {
    if (zeroPolicy.onGroup(groupBytes)) {
      wake();
    }
  }

  /** Work on a segment's files. */
  interface Task {
    void run() throws IOException;
  }

  /** Runs the task in the background, soon, and before {@link #close} returns. */
  void later(Task task) {
    tasks.add(task);
    wake();
  }

  /** Asks for a turn if there is work. A quiet log gets none. */
  void onTick() {
    long appended = appendedSoFar();
    share.onTick(appended - appendedAtTick);
    appendedAtTick = appended;
    recent.limit(share.of(options.recentBytes()));
    if (isUnfinished || appended - appendedAtTurn >= TOP_UP_BYTES) {
      wake();
    }
  }

  private void wake() {
    if (!closing && isQueued.compareAndSet(false, true)) {
      maintenance.execute(this::run);
    }
  }

  LogDiskSpace room() {
    return diskSpace;
  }

  /** Bytes on disk of the active and the prepared segment, whether filled or only allocated. */
  long filledBytes() {
    ActiveSegment current = active;
    ActiveSegment next = prepared;
    return (current == null ? 0 : current.ownedEnd()) + (next == null ? 0 : next.ownedEnd());
  }

  private void run() {
    synchronized (turnLock) {
      isQueued.set(false);
      if (!closing) {
        runOrFailLog(this::turn);
      }
    }
  }

  private void runOrFailLog(Task work) {
    ChronicleSetup.enter(failure);
    try {
      work.run();
    } catch (Throwable e) {
      closing = true;
      failure.fail("the log's background work failed: " + e, e);
    } finally {
      ChronicleSetup.enter(null);
    }
  }

  private long appendedSoFar() {
    ActiveSegment segment = active;
    return appendedBytes + (segment == null ? 0 : segment.position());
  }

  private void turn() throws IOException {
    runTasks();
    appendedAtTurn = appendedSoFar();
    isUnfinished = false;
    // A log without writes needs nothing ahead, unless its next epoch may find the disk full.
    if (resting || !(hasWrites || diskSpace.isShort())) {
      return;
    }
    try {
      fillAhead();
      failedWithRoom = false;
    } catch (IOException e) {
      // A full disk is temporary, and what was filled stays filled. Space may have been freed since
      // the error, so only the second error in a row with free space fails the log.
      boolean hasRoom = !DiskErrors.SYSTEM.isFull(e, diskSpace, bytesToFill());
      if (hasRoom && failedWithRoom) {
        throw e;
      }
      failedWithRoom = hasRoom;
      isUnfinished = true;
    }
  }

  private void runTasks() throws IOException {
    for (Task task = tasks.poll(); task != null; task = tasks.poll()) {
      task.run();
    }
  }

  /**
   * Preallocates {@link #aheadBytes} after the last record: first the zeros, then the rest. What
   * does not fit into the active segment goes into the prepared one.
   */
  private void fillAhead() throws IOException {
    ActiveSegment segment = active;
    if (segment == null) {
      prepareNext();
      return;
    }
    long ahead = aheadBytes(segment);
    long owned = filledBytes() - segment.position();
    // Charges the node's budget for the space that the log wants or already owns, whichever is
    // more. The minimum that each of the two segments always gets is not charged. OWN_BYTES is the
    // room for Chronicle Queue's header and index pages.
    claim(Math.max(0, Math.max(ahead, owned) - 2 * (leastAheadBytes() + ActiveSegment.OWN_BYTES)));
    long wantedEnd = segment.position() + ahead;
    long zerosAhead =
        Math.min(ahead, zeroPolicy.limitBytes(leastAheadBytes() + ActiveSegment.OWN_BYTES));
    long zerosEnd = wantedEnd - ahead + zerosAhead;
    while (segment == active && mayExtend(segment, segment.filledEnd(), zerosEnd)) {
      segment.fillTo(Math.min(segment.filledEnd() + STEP_BYTES, zerosEnd));
    }
    while (segment == active && mayExtend(segment, segment.ownedEnd(), wantedEnd)) {
      segment.allocateTo(Math.min(segment.ownedEnd() + STEP_BYTES, wantedEnd));
    }
    if (wantedEnd > segment.segmentBytes()
        || System.nanoTime() - activeSinceNanos >= NEXT_SEGMENT_DELAY_NANOS) {
      fillNext(wantedEnd - segment.segmentBytes(), zerosEnd - segment.segmentBytes());
    } else {
      isUnfinished = true;
    }
    if (segment == active) {
      wakeAtPosition = segment.position() + (zerosAhead == 0 ? ahead : zerosAhead) / 2;
    }
  }

  /**
   * Prepares the next segment even while the active one is far from full. A new epoch needs a new
   * segment, on the leader and then on its followers, and until then nobody can write.
   *
   * @param wantedEnd how far the next segment is to be allocated; not positive if all space ahead
   *     fits into the active segment
   * @param zerosEnd how far it is to be filled with zeros, in the same way. It always gets at least
   *     {@link #leastAheadBytes} of them.
   */
  private void fillNext(long wantedEnd, long zerosEnd) throws IOException {
    prepareNext();
    ActiveSegment next = prepared;
    long end = Math.max(leastAheadBytes(), zerosEnd);
    if (next != null && mayExtend(next, next.filledEnd(), end)) {
      next.fillTo(end);
      fsyncPreallocated(next);
    }
    if (next != null && mayExtend(next, next.ownedEnd(), wantedEnd)) {
      long filledEnd = next.filledEnd();
      next.allocateTo(wantedEnd);
      if (next.filledEnd() > filledEnd) {
        fsyncPreallocated(next);
      }
    }
  }

  /**
   * Fsyncs the preallocated pages, so that the first record need not wait for them. A failed fsync
   * is final, because the state of the disk is then unknown.
   */
  private void fsyncPreallocated(ActiveSegment segment) {
    try {
      segment.fsyncPreallocated();
    } catch (IOException e) {
      failure.fail("fsync of a segment ahead of its use failed: " + e, e);
    }
  }

  /**
   * Returns how many bytes to preallocate after the last record: as many as the log has appended in
   * this epoch, within its part of the node's budget, and no fewer than the minimum. While the disk
   * is so full that puts are refused it is the minimum, because otherwise deletes would take more
   * space than they free.
   */
  private long aheadBytes(ActiveSegment segment) {
    long inEpoch = appendedBytes - earlierEpochsBytes + segment.position();
    long appended = maintenance.usableBytes() < options.reserveBytes() ? 0 : inEpoch;
    long most = maintenance.roomAhead(options.inFlightBytes(), claimedBytes.get());
    return Math.max(leastAheadBytes(), Math.min(appended, most)) + ActiveSegment.OWN_BYTES;
  }

  private long leastAheadBytes() {
    return Math.min(MIN_AHEAD_BYTES, share.of(MIN_AHEAD_OF_ALL_BYTES));
  }

  /** Sets {@link #claimedBytes}, and updates the total of all logs. */
  private void claim(long bytes) {
    maintenance.addAhead(bytes - claimedBytes.getAndSet(bytes));
  }

  private boolean mayPrepare() {
    return proceedOrDefer(maintenance.measureSpace() >= MIN_AHEAD_BYTES);
  }

  private boolean mayExtend(ActiveSegment segment, long end, long wantedEnd) {
    return end < Math.min(wantedEnd, segment.segmentBytes())
        && proceedOrDefer(diskSpace.usableBytes() >= bytesToFill());
  }

  /**
   * True if the work may go on now. Without free space, it is left for a turn after the next tick.
   */
  private boolean proceedOrDefer(boolean hasRoom) {
    if (!hasRoom) {
      isUnfinished = true;
    }
    return hasRoom && !closing;
  }

  /**
   * The free space that preallocation needs: one step, on top of the part of the disk's reserve
   * that is kept for records that are accepted but not yet appended.
   */
  private long bytesToFill() {
    return diskSpace.acceptedBytes() + STEP_BYTES;
  }

  /**
   * Creates the next segment even on a nearly full disk, because a leader change needs a new
   * segment. It takes little space until it is filled.
   */
  private void prepareNext() throws IOException {
    if (prepared == null && !DurableFiles.hasWindowsRules() && mayPrepare()) {
      synchronized (prepareLock) {
        if (!resting) {
          prepare();
        }
      }
    }
  }

  private void prepare() throws IOException {
    if (prepared == null) {
      SegmentTemplate template = SegmentTemplate.of(directory, options, disk);
      preparedCount++;
      Path path = directory.resolve(ChronicleLog.PREPARED_PREFIX + preparedCount);
      prepared = ActiveSegment.create(directory, path, template, options, disk);
    }
  }

  /** Waits for a running turn, runs the queued tasks, and deletes the prepared segment. */
  @Override
  public void close() {
    closing = true;
    synchronized (turnLock) {
      runOrFailLog(this::runTasks);
    }
    claim(0);
    share.leave();
    discardPrepared();
  }

  private void discardPrepared() {
    ActiveSegment unused = prepared;
    prepared = null;
    if (unused != null) {
      unused.close();
      Directories.deleteQuietly(unused.directory());
    }
  }
}
