package io.cairn.replication.journal;

import io.cairn.files.DurableFiles;
import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.log.ReplicaLog.LogFailedException;
import io.cairn.replication.core.log.ReplicaLog.LogFullException;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.Operation.ByteSource;
import io.cairn.replication.journal.legacy.PlainJournal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The journal of a node: it makes the newest records of all logs durable with one fsync. It is a
 * {@link ChronicleLog} itself, whose records hold copies of the logs' entries.
 *
 * <p>The log thread appends to the shards' logs, and then calls {@link #write} with all of them
 * (group commit).
 *
 * <p>Each log's own file has its entries as well, and is <em>settled</em> (fsynced) before the
 * journal forgets them. So the journal is only read after a crash, by {@link JournalReader}. An
 * error here costs only speed: each log then fsyncs its own file.
 */
public final class SharedJournal implements AutoCloseable {
  /** A log with more new bytes than this fsyncs its own file, instead of writing them twice. */
  public static final int MAX_BYTES_OF_A_LOG = 64 << 10;

  static final String QUEUE = "queue";

  /** The name of the queue while it is deleted, so that a crash leaves all of it or nothing. */
  private static final String SPENT = "spent";

  private static final Logger LOG = LoggerFactory.getLogger(SharedJournal.class);
  private static final ByteSource KEY = ByteSource.of(new byte[1]);
  private static final long FULL_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** With more segments the journal pauses, until the logs are settled. */
  private static final int MAX_SEGMENTS = 3;

  private final Path directory;
  private final JournalOptions options;
  private final Disk disk;
  private final LogMaintenance maintenance;
  private final IncompleteLogs incomplete = new IncompleteLogs();

  /**
   * True while the files of an earlier process exist. They are kept until a log starts a segment,
   * because by then the node has accepted and recovered all of its logs.
   */
  private volatile boolean hasOldFiles;

  /** True if nothing more may be written. */
  private volatile boolean hasFailed;

  /** True if a log could not be settled. The journal then stays for the next start. */
  private volatile boolean mustStay;

  private volatile boolean isSettling;

  /** The logs' own files have all that the journal has below this offset. */
  private volatile long settledOffset;

  // Used only by the thread that writes

  /** The logs whose new entries the current {@link #write} copies. */
  private final List<ChronicleLog> group = new ArrayList<>();

  /** Collects the value of the journal's next record, in the format of {@link JournalReader}. */
  private final ByteBuffer copies;

  /** The journal's own log; null until it is first needed. */
  private @Nullable ChronicleLog queue;

  /** The journal is not used before this time, because it has found the disk full. */
  private long pausedUntilNanos = System.nanoTime();

  /** The segments that were written here since the last settling began. */
  private Set<ActiveSegment> unsettled = new HashSet<>();

  private SharedJournal(Path directory, JournalOptions ofLogs, Disk disk) throws IOException {
    this.directory = directory;
    this.disk = disk;
    long segmentBytes = Math.clamp(ofLogs.reserveBytes() / 8, 512 << 10, 64 << 20);
    options =
        new JournalOptions(
            segmentBytes,
            (int) Math.min(32 << 20, 2 * Long.highestOneBit(segmentBytes)),
            0,
            ofLogs.reserveBytes(),
            Math.min(4 << 20, Math.min(segmentBytes, ofLogs.inFlightBytes())),
            0);
    copies =
        ByteBuffer.allocate((int) Math.min(1 << 20, segmentBytes / 4))
            .order(ByteOrder.LITTLE_ENDIAN);
    maintenance = new LogMaintenance(parent(), ofLogs.retentionBytes(), disk);
    hasOldFiles =
        Files.exists(useMark(directory))
            || (Files.exists(directory) && !DurableFiles.list(directory).isEmpty());
  }

  /**
   * Opens the journal of a node. Call it before any of its logs is opened: after a power cut, it
   * restores to the logs the records that only the journal has. If it is damaged or missing, the
   * logs that may lack records refuse to open.
   *
   * @param directory created when it is needed; its parent must exist
   * @param logs directories of all logs that use this journal
   * @param options those of the logs, with the retention of all of them together
   * @throws IOException if the disk fails, or the journal has an unknown format; then no log may be
   *     opened
   */
  public static SharedJournal open(Path directory, List<Path> logs, JournalOptions options)
      throws IOException {
    return open(directory, logs, options, Disk.SYSTEM);
  }

  static SharedJournal open(Path directory, List<Path> logs, JournalOptions options, Disk disk)
      throws IOException {
    SharedJournal journal = new SharedJournal(directory, options, disk);
    if (journal.hasOldFiles) {
      JournalReader.restore(directory, logs, journal.incomplete, disk);
    }
    return journal;
  }

  /** Returns the empty file that exists while logs depend on a journal, and so reveals its loss. */
  public static Path useMark(Path directory) {
    return directory.resolveSibling(directory.getFileName() + ".used");
  }

  IncompleteLogs incomplete() {
    return incomplete;
  }

  private Path parent() {
    return directory.toAbsolutePath().resolveSibling("");
  }

  LogMaintenance maintenance() {
    return maintenance;
  }

  /**
   * Called before a log starts a segment. Deletes the files of an earlier process. May be called
   * from any thread.
   */
  void onNewSegment() {
    if (hasOldFiles) {
      deleteOldFiles();
    }
  }

  private synchronized void deleteOldFiles() {
    try {
      if (hasOldFiles) {
        incomplete.note();
        deleteFiles();
        hasOldFiles = false;
      }
    } catch (IOException kept) {
      LOG.warn(
          "The old journal in {} cannot be deleted yet, so writes may be slower: {}",
          directory,
          kept.toString());
    }
  }

  /**
   * Makes the newest records of several logs durable together. Call {@link ReplicaLog#fsync} for
   * each of them afterwards: it fsyncs what was not written here, and nothing else.
   *
   * <p>The calling thread must be the only one that uses these logs meanwhile. Only one thread at a
   * time may call it.
   *
   * @param logs opened with this journal
   */
  public void write(List<? extends ReplicaLog> logs) {
    for (int i = 0; i < logs.size(); i++) {
      ChronicleLog log = (ChronicleLog) logs.get(i);
      if (log.newEntries().suitJournal()) {
        group.add(log);
      }
    }
    try {
      if (isWorthIt() && !hasFailed && !hasOldFiles && System.nanoTime() - pausedUntilNanos >= 0) {
        writeGroup();
      }
    } catch (LogFullException full) { // the logs have the space for their records already
      LOG.debug("The journal in {} cannot be written now: {}", directory, full.toString());
      pausedUntilNanos = System.nanoTime() + FULL_PAUSE_NANOS;
    } catch (LogFailedException failure) {
      fail(failure);
      settle(settledOffset);
    } finally {
      group.clear();
      copies.clear();
    }
  }

  /**
   * True if the journal saves time. A single log fsyncs its own file just as fast, unless that file
   * still has unsettled records, which the fsync would have to write too.
   */
  private boolean isWorthIt() {
    return group.size() > 1 || (group.size() == 1 && unsettled.contains(group.getFirst().active()));
  }

  private void writeGroup() {
    ChronicleLog target = queue;
    if (target != null) {
      makeRoom(target);
    }
    // The disk's reserve is for the logs' own files.
    if (group.getFirst().space() != LogSpace.AVAILABLE
        || (target != null && target.segments().size() > MAX_SEGMENTS)) {
      return;
    }
    target = target == null ? openQueue() : target;
    for (int i = 0; i < group.size(); i++) {
      ChronicleLog log = group.get(i);
      if (log.newEntries().bytes() > copies.remaining()) {
        appendCopies(target);
      }
      log.newEntries().writeTo(copies, log.active().salt(), log.durableEndOffset());
    }
    appendCopies(target);
    target.fsync();
    for (int i = 0; i < group.size(); i++) {
      unsettled.add(group.get(i).active());
      group.get(i).onDurable();
    }
  }

  /** Creates the queue. Nothing depends on it yet, so any failure only pauses the journal. */
  private ChronicleLog openQueue() {
    try {
      DurableFiles.createDirectoryWithoutFsync(directory);
      new LogRecovery(directory.resolve(QUEUE), disk).recover();
      // After a failed attempt, the queue exists but may not be on disk.
      for (Path folder : List.of(directory.resolve(QUEUE), directory, parent())) {
        disk.fsyncDirectory(folder);
      }
      DurableFiles.open(useMark(directory), StandardOpenOption.CREATE, StandardOpenOption.WRITE)
          .close();
      disk.fsyncDirectory(parent());
      ChronicleLog opened =
          ChronicleLog.open(directory.resolve(QUEUE), options, null, maintenance, disk);
      queue = opened;
      return opened;
    } catch (IOException | LogFailedException failed) {
      throw new LogFullException("its queue cannot be made: " + failed, failed);
    }
  }

  private void appendCopies(ChronicleLog target) {
    ByteSource value = ByteSource.of(Arrays.copyOf(copies.array(), copies.position()));
    copies.clear();
    target.append(
        LogRecord.of(
            LogRecord.Type.DATA,
            1,
            target.endOffset(),
            target.lastRecordCrc(),
            0,
            List.of(Operation.put(KEY, value, Operation.NO_CLIENT, 0))));
  }

  /** Deletes the full segments that are settled, and begins to settle the others. */
  private void makeRoom(ChronicleLog target) {
    if (isSettling || target.segments().size() < 2) {
      return;
    }
    if (target.canTrim(settledOffset)) {
      target.trim(settledOffset);
    } else {
      settle(target.endOffset());
    }
  }

  /** Fsyncs the logs' own files in the background. Then the journal may begin at this offset. */
  private void settle(long endOffset) {
    Set<ActiveSegment> segments = unsettled;
    unsettled = new HashSet<>();
    isSettling = true;
    maintenance.execute(() -> {
      boolean isSettled = false;
      try {
        isSettled = segments.stream().allMatch(ActiveSegment::settle);
      } finally {
        if (isSettled) {
          settledOffset = endOffset;
          isSettling = false;
        } else {
          mustStay = true;
          hasFailed = true;
        }
      }
    });
  }

  private void fail(Exception cause) {
    LOG.warn(
        "The journal in {} is not used until the next start, so writes may be slower: {}",
        directory,
        cause.toString());
    hasFailed = true;
  }

  private void deleteFiles() throws IOException {
    DurableFiles.delete(useMark(directory));
    disk.fsyncDirectory(parent());
    for (Path path : PlainJournal.filesIn(directory)) {
      DurableFiles.delete(path);
    }
    Path spent = directory.resolve(SPENT);
    DurableFiles.delete(spent);
    if (Files.exists(directory.resolve(QUEUE))) {
      DurableFiles.moveWithoutFsync(directory.resolve(QUEUE), spent);
      disk.fsyncDirectory(directory);
      DurableFiles.delete(spent);
    }
  }

  /** Closes the journal. Its logs must be closed. If one of them has failed, the files stay. */
  @Override
  public void close() throws IOException {
    hasFailed = true;
    maintenance.close();
    ChronicleLog used = queue;
    queue = null;
    if (used != null) {
      used.release();
      if (!mustStay && unsettled.stream().allMatch(ActiveSegment::isFsynced)) {
        deleteFiles();
      }
    }
  }
}
