package io.cairn.replication.journal;

import io.cairn.files.DurableFiles;
import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.record.LogRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.atomic.AtomicLong;
import net.openhft.chronicle.bytes.Bytes;
import net.openhft.chronicle.queue.ExcerptAppender;
import net.openhft.chronicle.queue.impl.single.SingleChronicleQueue;
import net.openhft.chronicle.wire.DocumentContext;
import org.jspecify.annotations.Nullable;

/**
 * A segment that this process created and appends to: a Chronicle queue with one cycle file, filled
 * with zeros ahead of the records.
 *
 * <p>Any thread may create one and fill it. Everything else is for one thread at a time: the log
 * thread, once the segment is {@link #activate}d.
 */
final class ActiveSegment implements AutoCloseable {
  /** Space for what Chronicle Queue writes besides records: its header and index pages. */
  static final int OWN_BYTES = 128 << 10;

  /** Space kept free after every record; larger than an index page. */
  private static final int SLACK_BYTES = 64 << 10;

  private static final int FILL_BYTES = 1 << 20;
  private static final ByteBuffer ZEROS = ByteBuffer.allocateDirect(FILL_BYTES).asReadOnlyBuffer();

  /**
   * Records of at least this size (one page) are written to the file, not through the mapping. A
   * smaller record shares its page with the entry's header, which the library stores through the
   * mapping anyway.
   */
  private static final int PLAIN_WRITE_BYTES = 4 << 10;

  private final Disk disk;
  private final Path log;
  private final JournalOptions options;
  private final SingleChronicleQueue queue;
  private final ExcerptAppender appender;
  private final FileChannel channel;
  private final ByteBuffer zeros = ZEROS.duplicate();
  private final ByteBuffer zeroPage = ZEROS.duplicate();
  private final CachedPages cached;

  private Path directory;

  /** The cycle file in the directory. */
  private Path file;

  private long salt;
  private ChronicleSetup.@Nullable Failable owner;
  private boolean closed;

  /** Held by the log thread while it forces. */
  private final Object forcing = new Object();

  /** The same for other threads. Not this object's lock, or a force would wait for each fill. */
  private final Object forcingAside = new Object();

  /** The error of a force, by any thread. Final, because Linux reports it to one caller only. */
  private volatile @Nullable IOException forceFailure;

  /** The end of the pages that {@link #refresh} has written, or that hold records. */
  private long freshEnd;

  /** The thread that has appended last. */
  private @Nullable Thread appending;

  /** Everything before this position is on disk in this segment's file. */
  private volatile long forcedEnd;

  /** End of the last entry. An index page may lie between it and the next entry. */
  private final AtomicLong position = new AtomicLong();

  /**
   * Everything before this position holds records or zeros. Advances only under this object's lock.
   */
  private volatile long filledEnd;

  private ActiveSegment(
      Disk disk,
      Path log,
      Path directory,
      JournalOptions options,
      SingleChronicleQueue queue,
      ExcerptAppender appender,
      FileChannel channel) {
    this.disk = disk;
    this.log = log;
    this.directory = directory;
    file = Segment.cycleFile(directory);
    this.options = options;
    this.queue = queue;
    this.appender = appender;
    this.channel = channel;
    cached = new CachedPages(disk, channel, options.segmentBytes(), System.nanoTime());
  }

  /**
   * Creates a queue in a new directory and forces all of its files to disk. Deletes them if that
   * fails.
   *
   * @throws IOException also if the disk is full
   */
  static ActiveSegment create(
      Path log, Path directory, SegmentTemplate template, JournalOptions options, Disk disk)
      throws IOException {
    DurableFiles.createNewDirectory(directory);
    SingleChronicleQueue queue = null;
    FileChannel channel = null;
    try (FileChannel metadata = createFile(directory.resolve(Segment.METADATA_FILE))) {
      channel = createFile(Segment.cycleFile(directory));
      writeAll(directory, channel, metadata, template, options, disk);
      queue = ChronicleSetup.queue(directory, options);
      ExcerptAppender appender = queue.createAppender();
      ActiveSegment segment =
          new ActiveSegment(disk, log, directory, options, queue, appender, channel);
      segment.start(template.end());
      appender.singleThreadedCheckReset();
      return segment;
    } catch (Throwable e) {
      closeQuietly(channel);
      closeQuietly(queue);
      ChronicleSetup.maybeAwaitUnmapping();
      Directories.deleteQuietly(directory);
      throw e;
    }
  }

  private static FileChannel createFile(Path file) throws IOException {
    return DurableFiles.open(
        file,
        StandardOpenOption.CREATE_NEW,
        StandardOpenOption.SPARSE,
        StandardOpenOption.READ,
        StandardOpenOption.WRITE);
  }

  private static void closeQuietly(@Nullable AutoCloseable resource) {
    try {
      if (resource != null) {
        resource.close();
      }
    } catch (Exception e) {
      // Best effort. If there was an earlier failure, the caller throws that one.
    }
  }

  /**
   * Writes every page that Chronicle Queue may touch when it opens the queue, and gives the file
   * its full length.
   */
  private static void writeAll(
      Path directory,
      FileChannel cycle,
      FileChannel metadata,
      SegmentTemplate template,
      JournalOptions options,
      Disk disk)
      throws IOException {
    Path file = Segment.cycleFile(directory);
    Path metadataFile = directory.resolve(Segment.METADATA_FILE);
    // Chronicle sets the length of a file that is too short for its next mapping. That could cut
    // off what is filled meanwhile, so the file gets its full length now.
    long length = options.segmentBytes() + 2L * options.blockBytes();
    disk.write(cycle, file, ByteBuffer.allocate(1), length - 1);
    template.writeMetadata(metadata, metadataFile, disk);
    template.writeCycle(cycle, file, disk);
    int filled = Math.toIntExact(filledEnd(template.end(), options.segmentBytes()));
    disk.write(cycle, file, ByteBuffer.allocate(filled - template.end()), template.end());
    disk.force(cycle, file, true);
    disk.force(metadata, metadataFile, true);
    disk.forceDirectory(directory);
  }

  private static long filledEnd(long start, long segmentBytes) {
    return Math.min(segmentBytes, start + OWN_BYTES);
  }

  /**
   * Begins an entry and rolls it back, so that Chronicle maps the part of the file that the first
   * record needs.
   */
  private void start(long end) {
    position.setRelease(end);
    filledEnd = filledEnd(end, options.segmentBytes());
    try (DocumentContext entry = appender.writingDocument()) {
      long start = entry.wire().bytes().writePosition();
      entry.rollbackOnClose();
      Invariant.check(start >= end && start < filledEnd, "an empty segment is open", start, end);
    }
  }

  /**
   * Renames the directory. Called on the log thread. The lock keeps other threads from filling the
   * file with zeros meanwhile.
   */
  synchronized void moveTo(Path newDirectory) throws IOException {
    DurableFiles.moveUnforced(directory, newDirectory);
    directory = newDirectory;
    file = Segment.cycleFile(newDirectory);
  }

  /** Gives the segment to a log, and makes its directory name durable. Called on the log thread. */
  synchronized void activate(long newSalt, ChronicleSetup.Failable newOwner) throws IOException {
    salt = newSalt;
    owner = newOwner;
    disk.forceDirectory(log);
  }

  Path directory() {
    return directory;
  }

  long salt() {
    return salt;
  }

  long position() {
    return position.get();
  }

  long filledEnd() {
    return filledEnd;
  }

  long segmentBytes() {
    return options.segmentBytes();
  }

  /** True if a record of this length fits before the segment's end. */
  boolean fits(int recordBytes) {
    return options.hold(recordBytes) && needed(recordBytes) <= options.segmentBytes();
  }

  private long needed(int recordBytes) {
    return position.get() + SLACK_BYTES + Entry.OVERHEAD_BYTES + recordBytes;
  }

  /**
   * Fills the file with zeros up to this position or the segment's end. After a failure, what was
   * filled stays. Does nothing if the segment is closed.
   */
  synchronized void fillTo(long wantedEnd) throws IOException {
    long end = Math.min(wantedEnd, options.segmentBytes());
    while (filledEnd < end && !closed) {
      long start = filledEnd;
      zeros.clear().limit((int) Math.min(FILL_BYTES, end - start));
      disk.write(channel, file, zeros, start);
      filledEnd = start + zeros.limit();
    }
  }

  boolean hasReserved(int recordBytes) {
    return needed(recordBytes) <= filledEnd;
  }

  /** Allocates disk space for the next record, unless it was filled ahead, as it usually is. */
  void reserve(int recordBytes) throws IOException {
    long needed = needed(recordBytes);
    if (needed > filledEnd) {
      fillTo(needed);
    }
  }

  /** Forces the zeros that were filled ahead to disk, so that the log thread need not do it. */
  synchronized void forceFilled() throws IOException {
    if (!closed) {
      synchronized (forcingAside) {
        forceFile();
      }
    }
  }

  /**
   * Appends a record that {@link #fits}.
   *
   * @return the position at which its entry begins
   */
  long append(LogRecord record, long durableEndOffset) throws IOException {
    byte[] bytes = record.bytes();
    reserve(bytes.length);
    if (appending != Thread.currentThread()) {
      appending = Thread.currentThread();
      appender.singleThreadedCheckReset(); // the previous thread has finished
    }
    long start;
    long end;
    try (DocumentContext entry = appender.writingDocument()) {
      boolean written = false;
      try {
        Bytes<?> target = entry.wire().bytes();
        start = target.writePosition();
        Invariant.check(
            start >= position.get() && start + Entry.PREFIX_BYTES + bytes.length <= filledEnd,
            "an entry lies after the last one, in the filled part",
            start,
            filledEnd);
        refresh(start, start + Entry.PREFIX_BYTES + bytes.length);
        target.writeLong(durableEndOffset);
        target.writeInt(Entry.check(salt, durableEndOffset, record.crc()));
        writeBytes(target, bytes);
        end = Entry.align(target.writePosition());
        written = true;
      } finally {
        if (!written) {
          entry.rollbackOnClose();
        }
      }
    }
    // Only now, when the entry has its header word: another thread may force up to this position.
    // A release is enough here and for the log's other ends. A full fence waits for the page.
    position.setRelease(end);
    return start - Entry.HEADER_WORD_BYTES;
  }

  /**
   * Rewrites the zeros of the pages that an entry is about to use, and of the page where the next
   * entry begins. They were filled long ago, and the kernel may have evicted them since. A write
   * through the mapping would then wait for the kernel to read them back, in units of up to 2 MB.
   * Each force would also write a whole unit ({@link Disk#write}).
   *
   * @param start position of the entry's contents; everything after it is zeros
   */
  private void refresh(long start, long end) throws IOException {
    long first = pageEnd(start);
    if (end - start >= PLAIN_WRITE_BYTES) {
      first = Math.max(first, pageEnd(end) - Disk.PAGE_BYTES); // writeBytes covers earlier pages
    }
    long last = Math.min(pageEnd(end + Entry.OVERHEAD_BYTES), options.segmentBytes());
    for (long page = Math.max(first, freshEnd); page < last; page += Disk.PAGE_BYTES) {
      if (!cached.has(page, System.nanoTime())) {
        zeroPage.clear().limit((int) Math.min(Disk.PAGE_BYTES, last - page));
        disk.write(channel, file, zeroPage, page);
      }
    }
    freshEnd = Math.max(freshEnd, last);
  }

  /** Returns the first page boundary from this position on. */
  private static long pageEnd(long position) {
    return (position + Disk.PAGE_BYTES - 1) / Disk.PAGE_BYTES * Disk.PAGE_BYTES;
  }

  /**
   * Stores small records through Chronicle's memory mapping, and writes large ones into the file.
   * Each page stored through a mapping costs a page fault and, at the next force, a change of its
   * protection on all processors. Together they take several times as long as writing the page.
   */
  private void writeBytes(Bytes<?> target, byte[] bytes) throws IOException {
    if (bytes.length < PLAIN_WRITE_BYTES) {
      target.write(bytes, 0, bytes.length);
    } else {
      long start = target.writePosition();
      target.writePosition(start + bytes.length); // first: a rollback clears only up to here
      disk.write(channel, file, ByteBuffer.wrap(bytes), start);
    }
  }

  /** Forces all records to disk. {@link #activate} has already made the segment's name durable. */
  void force() throws IOException {
    long end = position.get();
    synchronized (forcing) {
      forceFile();
    }
    synchronized (forcingAside) { // waits for another thread's force, which may have got the error
      checkNoForceFailed();
      forcedEnd = Math.max(forcedEnd, end);
    }
  }

  private void forceFile() throws IOException {
    checkNoForceFailed();
    try {
      disk.force(channel, file, false);
    } catch (IOException e) {
      forceFailure = e;
      throw e;
    }
  }

  private void checkNoForceFailed() throws IOException {
    IOException failed = forceFailure;
    if (failed != null) {
      throw new IOException("a force of " + file + " has failed: " + failed.getMessage(), failed);
    }
  }

  /** True if this segment's own file has all records on disk. */
  boolean isForced() {
    return forcedEnd >= position.get();
  }

  /**
   * Forces this segment's own file, so that the shared journal need not keep its records. If the
   * force fails, the log has failed. Any thread.
   *
   * @return false if the journal must keep the records
   */
  synchronized boolean settle() {
    if (closed) {
      return isForced();
    }
    long end = position.get();
    if (forcedEnd < end) {
      try {
        forceAside(end);
      } catch (IOException e) {
        Invariant.checkPresent(owner, "a log writes this segment")
            .fail("forcing the records that are in the shared journal failed: " + e, e);
        return false;
      }
    }
    return true;
  }

  private void forceAside(long end) throws IOException {
    synchronized (forcingAside) {
      forceFile();
      synchronized (forcing) { // waits for the log thread's force, which may have got the error
        checkNoForceFailed();
      }
      forcedEnd = Math.max(forcedEnd, end);
    }
  }

  /** Closes the files without changing them. */
  @Override
  public void close() {
    appender.singleThreadedCheckReset();
    closeQuietly(appender);
    closeQuietly(queue);
    ChronicleSetup.maybeAwaitUnmapping();
    synchronized (this) {
      closed = true;
      closeQuietly(channel);
    }
  }
}
