package io.cairn.replication.journal;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.journal.SegmentInfo.Seal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the newest records of several logs durable with one force. The logs of a node share it.
 *
 * <p>A thread that appends to several logs writes their new bytes here, together. Each log's own
 * file has them as well, and is forced before this journal forgets them. So the journal is only
 * read after a power cut: {@link #open} then completes the files of the logs.
 *
 * <p>An error here costs only speed. Each log then forces its own file.
 */
public final class SharedJournal implements AutoCloseable {
  /** A log with more new bytes than this forces its own file, instead of writing them twice. */
  private static final int MOST_BYTES = 64 << 10;

  private static final Logger LOG = LoggerFactory.getLogger(SharedJournal.class);
  private static final int GROUP_BYTES = 1 << 20;

  private final Path directory;
  private final Disk disk;
  private final long fileBytes;
  private final Housekeeping housekeeping;

  /**
   * The files of an earlier process. They are kept until the first force of a log, because by then
   * the node has accepted and recovered all of its logs.
   */
  private volatile List<Path> old;

  // Used only by the thread that writes
  private final List<ActiveSegment> group = new ArrayList<>();
  private @Nullable ByteBuffer buffer;
  private @Nullable JournalFile current;
  private @Nullable JournalFile other;
  private long generation;
  private boolean isFull;

  // Guarded by this object's lock
  private boolean failed;
  private boolean settling;

  /** The segments whose newest bytes are in {@link #current}, and perhaps not in their own file. */
  private Set<ActiveSegment> unsettled = new HashSet<>();

  private SharedJournal(
      Path directory, long fileBytes, Disk disk, List<Path> old, Housekeeping housekeeping) {
    this.housekeeping = housekeeping;
    this.directory = directory;
    this.fileBytes = fileBytes;
    this.disk = disk;
    this.old = old;
  }

  /**
   * Opens the journal of a node. Call it before any of its logs is opened: after a power cut, it
   * restores to the logs the records that only the journal has.
   *
   * @param directory created when it is needed
   * @param logs directories of all logs that use this journal
   * @param fileBytes about the most that each of its two files may take
   * @param retentionBytes for all logs together
   * @throws IOException if the disk fails; then no log may be opened
   */
  public static SharedJournal open(
      Path directory, List<Path> logs, long fileBytes, long retentionBytes) throws IOException {
    return open(directory, logs, fileBytes, retentionBytes, Disk.SYSTEM);
  }

  static SharedJournal open(
      Path directory, List<Path> logs, long fileBytes, long retentionBytes, Disk disk)
      throws IOException {
    List<Path> old = JournalFile.filesIn(directory);
    if (!old.isEmpty()) {
      complete(logs, directory, disk);
    }
    Path parent = directory.toAbsolutePath().resolveSibling("");
    return new SharedJournal(
        directory, fileBytes, disk, old, new Housekeeping(parent, retentionBytes, disk));
  }

  Housekeeping housekeeping() {
    return housekeeping;
  }

  /** Copies the journal's entries for each open segment into that segment's file. */
  private static void complete(List<Path> logs, Path directory, Disk disk) throws IOException {
    record Target(Path path, FileChannel channel) {}
    Map<Long, Target> targets = new HashMap<>();
    try {
      for (Path log : logs) {
        SegmentInfo last = openSegmentOrNull(log);
        Path path = last == null ? null : Segment.cycleFile(Segment.directory(log, last));
        if (last != null && path != null && Files.exists(path)) {
          targets.put(
              last.salt(), new Target(path, FileChannel.open(path, StandardOpenOption.WRITE)));
        }
      }
      JournalFile.visit(
          directory,
          (salt, position, entry) -> {
            Target target = targets.get(salt);
            if (target != null) { // else its segment was sealed, so it was forced before
              disk.write(target.channel, target.path, entry, position);
            }
          });
      for (Target target : targets.values()) {
        disk.force(target.channel, target.path, true);
      }
    } finally {
      for (Target target : targets.values()) {
        target.channel.close();
      }
    }
  }

  private static @Nullable SegmentInfo openSegmentOrNull(Path log) throws IOException {
    Manifest manifest;
    try {
      manifest = ManifestFile.readOrNull(log);
    } catch (ReplicaLog.LogCorruptedException damaged) {
      return null; // opening that log reports it, and the other logs are not affected
    }
    SegmentInfo last = manifest == null ? null : manifest.lastOrNull();
    Seal seal = last == null ? null : last.sealOrNull();
    return seal == null ? last : null;
  }

  /**
   * Called when a log is forced. Deletes the {@link #old} files, which are no longer needed. Any
   * thread.
   */
  void onForce() throws IOException {
    if (!old.isEmpty()) {
      deleteOld();
    }
  }

  private synchronized void deleteOld() throws IOException {
    for (Path path : old) {
      Files.deleteIfExists(path);
    }
    old = List.of();
  }

  /**
   * Makes the newest records of several logs durable together. Call {@link ReplicaLog#force} for
   * each of them afterwards: it forces what could not be written here, and nothing else.
   *
   * <p>The calling thread must be the only one that appends to these logs, until those forces are
   * done. One thread at a time.
   *
   * @param logs opened with this journal
   */
  public void write(List<? extends ReplicaLog> logs) {
    if (logs.size() < 2) {
      return;
    }
    try {
      onForce();
    } catch (IOException kept) {
      LOG.warn("Old files of the journal cannot be deleted: {}", kept.toString());
      return;
    }
    for (ReplicaLog log : logs) {
      ActiveSegment segment = ((ChronicleLog) log).activeOrNull();
      if (segment != null && segment.newBytes() > 0 && segment.newBytes() <= MOST_BYTES) {
        add(segment);
      }
    }
    writeGroup();
  }

  private void add(ActiveSegment segment) {
    ByteBuffer target = buffer == null ? newBuffer() : buffer;
    buffer = target;
    if (segment.newBytes() + JournalFile.ENTRY_HEADER_BYTES > target.remaining()) {
      writeGroup();
    }
    int start = target.position();
    try {
      segment.copyNewTo(target);
      group.add(segment);
    } catch (IOException unreadable) {
      target.position(start); // the log forces its own file, which shows any real failure
      LOG.warn("The newest records of a log cannot be read: {}", unreadable.toString());
    }
  }

  private void writeGroup() {
    if (buffer != null && !group.isEmpty() && write(buffer)) {
      group.forEach(ActiveSegment::onJournaled);
    }
    group.clear();
    if (buffer != null) {
      buffer.clear().position(JournalFile.GROUP_HEADER_BYTES);
    }
  }

  /** Returns false if the logs must force their own files. */
  private boolean write(ByteBuffer records) {
    JournalFile file;
    try {
      file = fileOrNull(records.position());
      if (file == null) {
        return false;
      }
      file.write(records.flip());
      isFull = false;
    } catch (IOException full) { // the logs have the space for their records already
      if (!isFull) {
        LOG.warn("The journal in {} cannot be written now: {}", directory, full.toString());
      }
      isFull = true;
      return false;
    }
    try {
      file.force();
      return true;
    } catch (IOException failure) {
      LOG.warn("The journal in {} is no longer used: {}", directory, failure.toString());
      fail(); // the file's contents are now unknown
      return false;
    }
  }

  private synchronized void fail() {
    failed = true;
  }

  /**
   * Returns the file for a group. Null if the journal has failed, or if both files have records
   * that their logs still need.
   */
  private @Nullable JournalFile fileOrNull(int bytes) throws IOException {
    boolean isNext = current == null || current.end() + bytes > fileBytes;
    if (isNext && other == null) {
      other = create();
    }
    Set<ActiveSegment> earlier = Set.of();
    synchronized (this) {
      if (failed || (isNext && settling)) {
        return null;
      }
      if (isNext) {
        earlier = unsettled;
        unsettled = new HashSet<>();
        settling = !earlier.isEmpty();
      }
      unsettled.addAll(group);
    }
    if (isNext) {
      JournalFile next = Invariant.checkPresent(other, "there is another file");
      next.begin(++generation);
      other = current;
      current = next;
    }
    if (!earlier.isEmpty()) {
      Set<ActiveSegment> settled = earlier;
      Thread settler = new Thread(() -> settle(settled), "cairn-journal");
      settler.setDaemon(true);
      settler.start();
    }
    return current;
  }

  private JournalFile create() throws IOException {
    Files.createDirectories(directory);
    Path path = directory.resolve(JournalFile.PREFIX + generation);
    JournalFile file = new JournalFile(path, fileBytes, disk);
    disk.forceDirectory(directory);
    disk.forceDirectory(directory.toAbsolutePath().resolveSibling(""));
    return file;
  }

  /** Forces the segments' own files, so that a file of the journal can be used again. */
  private void settle(Set<ActiveSegment> segments) {
    boolean all = true;
    for (ActiveSegment segment : segments) {
      all &= segment.settle();
    }
    synchronized (this) {
      settling = false;
      failed |= !all; // the file must stay as it is, for the next start
    }
  }

  private static ByteBuffer newBuffer() {
    return ByteBuffer.allocateDirect(GROUP_BYTES)
        .order(ByteOrder.LITTLE_ENDIAN)
        .position(JournalFile.GROUP_HEADER_BYTES);
  }

  /** Closes the journal. Its logs must be closed. If one of them has failed, the files stay. */
  @Override
  public void close() throws IOException {
    housekeeping.close();
    boolean isNeeded;
    synchronized (this) {
      isNeeded = failed || settling || !unsettled.stream().allMatch(ActiveSegment::isForced);
      failed = true;
    }
    for (JournalFile file : new JournalFile[] {current, other}) {
      if (file != null) {
        file.close();
      }
    }
    if (!isNeeded && old.isEmpty()) {
      for (Path path : JournalFile.filesIn(directory)) {
        Files.delete(path);
      }
    }
  }
}
