package io.cairn.replication.journal;

import io.cairn.files.DurableFiles;
import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.record.LogRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.atomic.AtomicLong;
import net.openhft.chronicle.bytes.Bytes;
import net.openhft.chronicle.core.io.IOTools;
import net.openhft.chronicle.queue.ExcerptAppender;
import net.openhft.chronicle.queue.impl.single.SingleChronicleQueue;
import net.openhft.chronicle.wire.DocumentContext;
import org.jspecify.annotations.Nullable;

/**
 * A segment of the log that this process created and appends to. It is a Chronicle queue with a
 * single data file, which the library calls a <i>cycle file</i> and writes through a memory
 * mapping. If the disk is full, touching a mapped page that has no space yet would end the process,
 * while an ordinary write only throws an exception. So the file is <i>filled</i> with zeros ahead
 * of the records, by ordinary writes.
 *
 * <p>{@link SegmentAllocator} creates the segment and preallocates its space, and {@link
 * SegmentWriter} appends to it. The file has the records up to {@link #position}, and zeros up to
 * {@link #filledEnd}. After these may come space that is allocated but not written, up to {@link
 * #ownedEnd}. Each record is wrapped in an {@link Entry}.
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

  /** The unit of writes to pages that only one large record uses. */
  private static final int LARGE_WRITE_BYTES = 128 << 10;

  private final Disk disk;
  private final Path logDirectory;
  private final JournalOptions options;
  private final SingleChronicleQueue queue;
  private final ExcerptAppender appender;
  private final FileChannel channel;
  private final ByteBuffer zeros = ZEROS.duplicate();
  private final ByteBuffer zeroPage = ZEROS.duplicate();

  /** Used only to identify pages to the kernel, and never read or written. Null except on Linux. */
  private final @Nullable MappedByteBuffer mapping;

  /** Tells which pages are still in the kernel's cache. Null if there is no {@link #mapping}. */
  private final @Nullable CachedPages cached;

  private final SegmentSyncer syncer;

  private Path directory;

  /** The cycle file in the directory. */
  private Path file;

  /**
   * The segment's random number, which the log's manifest records. It goes into the checksum of
   * each entry's prefix.
   */
  private long salt;

  /** The failure state of the log that uses this segment; null until {@link #activate}. */
  private @Nullable LogFailure owner;

  private boolean closed;

  /**
   * The end of the pages that {@link #refresh} has prepared for appends, or that hold records. An
   * entry before this position needs no refresh.
   */
  private long freshEnd;

  /**
   * The position from which {@link #refresh} pre-faults (<i>populates</i>) the mapped pages.
   * Earlier pages are populated already, or lie near large records, which are not written through
   * the mapping.
   */
  private long populateFrom;

  /** The thread that has appended last. */
  private @Nullable Thread appending;

  /** End of the last entry. An index page may lie between it and the next entry. */
  private final AtomicLong position = new AtomicLong();

  /**
   * Everything before this position holds records or zeros. Advances only under this object's lock.
   */
  private volatile long filledEnd;

  /** The end of the space that was taken without zeros. Advances only under this object's lock. */
  private volatile long allocatedEnd;

  private ActiveSegment(
      Disk disk,
      Path logDirectory,
      Path directory,
      JournalOptions options,
      SingleChronicleQueue queue,
      ExcerptAppender appender,
      FileChannel channel)
      throws IOException {
    this.disk = disk;
    this.logDirectory = logDirectory;
    this.directory = directory;
    file = Segment.cycleFile(directory);
    this.options = options;
    this.queue = queue;
    this.appender = appender;
    this.channel = channel;
    mapping =
        Linux.IS_THIS_SYSTEM && options.segmentBytes() <= Integer.MAX_VALUE
            ? channel.map(FileChannel.MapMode.READ_WRITE, 0, options.segmentBytes())
            : null;
    cached = mapping == null ? null : new CachedPages(disk, mapping, System.nanoTime());
    syncer = new SegmentSyncer(disk, channel, mapping);
  }

  /**
   * Creates a queue in a new directory and fsyncs all of its files. Deletes them if that fails.
   *
   * @throws IOException also if the disk is full
   */
  static ActiveSegment create(
      Path logDirectory,
      Path directory,
      SegmentTemplate template,
      JournalOptions options,
      Disk disk)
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
          new ActiveSegment(disk, logDirectory, directory, options, queue, appender, channel);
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
    disk.write(metadata, metadataFile, ByteBuffer.wrap(template.metadata()), 0);
    disk.write(cycle, file, ByteBuffer.wrap(template.cycle()), 0);
    int filled = Math.toIntExact(filledEnd(template.end(), options.segmentBytes()));
    disk.write(cycle, file, ByteBuffer.allocate(filled - template.end()), template.end());
    disk.fsync(cycle, file, true);
    disk.fsync(metadata, metadataFile, true);
    disk.fsyncDirectory(directory);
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
    DurableFiles.moveWithoutFsync(directory, newDirectory);
    directory = newDirectory;
    file = Segment.cycleFile(newDirectory);
  }

  /** Gives the segment to a log, and makes its directory name durable. Called on the log thread. */
  synchronized void activate(long newSalt, LogFailure newOwner) throws IOException {
    salt = newSalt;
    owner = newOwner;
    disk.fsyncDirectory(logDirectory);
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

  /** Everything before this position has its space on the disk. */
  long ownedEnd() {
    return Math.max(filledEnd, allocatedEnd);
  }

  long segmentBytes() {
    return options.segmentBytes();
  }

  /** True if a record of this length fits before the segment's end. */
  boolean fits(int recordBytes) {
    return options.hold(recordBytes) && endNeededFor(recordBytes) <= options.segmentBytes();
  }

  /** Returns the position up to which the file must be filled before this record is appended. */
  private long endNeededFor(int recordBytes) {
    return position.get() + SLACK_BYTES + Entry.OVERHEAD_BYTES + recordBytes;
  }

  /**
   * Fills the file with zeros up to this position or the segment's end. After a failure, what was
   * filled stays. Does nothing if the segment is closed.
   */
  synchronized void fillTo(long wantedEnd) throws IOException {
    while (filledEnd < Math.min(wantedEnd, options.segmentBytes()) && !closed) {
      writeZeros(Math.min(wantedEnd, filledEnd + FILL_BYTES), Disk.PAGE_BYTES);
      syncer.onFilledAhead();
    }
  }

  /** Like {@link #fillTo}, but only takes the space, if the file system can do that. */
  synchronized void allocateTo(long wantedEnd) throws IOException {
    long end = Math.min(wantedEnd, options.segmentBytes());
    if (closed || end <= ownedEnd()) {
      return;
    }
    if (disk.allocate(file, ownedEnd(), end)) {
      allocatedEnd = end;
    } else {
      fillTo(end);
    }
  }

  private synchronized void writeZeros(long wantedEnd, int unitBytes) throws IOException {
    long end = Math.min(wantedEnd, options.segmentBytes());
    while (filledEnd < end && !closed) {
      long start = filledEnd;
      zeros.clear().limit((int) Math.min(FILL_BYTES, end - start));
      disk.write(channel, file, zeros, start, unitBytes);
      filledEnd = start + zeros.limit();
    }
  }

  /** True if the file is already filled far enough for a record of this length. */
  boolean hasReserved(int recordBytes) {
    return endNeededFor(recordBytes) <= filledEnd;
  }

  /**
   * Writes the zeros for the next record, unless they were filled ahead. Records replace these
   * zeros in the kernel's cache, before an fsync would write them out.
   */
  void reserve(int recordBytes) throws IOException {
    long needed = endNeededFor(recordBytes);
    if (needed > filledEnd) {
      // Allocated pages that only this record will use are filled in large writes. The pages after
      // them are filled one by one, because later records may dirty them through the mapping.
      long lastPage =
          pageEnd(Math.min(allocatedEnd, position.get() + recordBytes)) - Disk.PAGE_BYTES;
      writeZeros(lastPage, LARGE_WRITE_BYTES);
      writeZeros(pageEnd(needed), Disk.PAGE_BYTES);
    }
  }

  /** Fsyncs the zeros that were filled ahead, so that the log thread need not do it. */
  synchronized void fsyncPreallocated() throws IOException {
    if (!closed) {
      syncer.fsyncInBackground(file, 0);
    }
  }

  /**
   * Appends a record that {@link #fits}.
   *
   * @param durableEndOffset how far the log is fsynced now. The entry stores it, so that recovery
   *     can tell damaged records from a torn tail.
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
        if (start + Entry.PREFIX_BYTES + bytes.length + Entry.OVERHEAD_BYTES > freshEnd) {
          refresh(target, start, start + Entry.PREFIX_BYTES + bytes.length);
        }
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
    // Published only now that Chronicle has completed the entry by writing its header word, because
    // another thread may fsync up to this position. A release store is enough here, and for the
    // log's other end positions; a full fence would wait for the store into the mapped page.
    position.setRelease(end);
    return start - Entry.HEADER_WORD_BYTES;
  }

  /**
   * Prepares the pages that an entry is about to use, and the page where the next entry begins.
   *
   * <p>They were filled with zeros long ago, and the kernel may have evicted them since. A write
   * through the mapping would then wait for the kernel to read them back, in units of up to 2 MB.
   * Each fsync would also write a whole unit ({@link Disk#write}). Writing the zeros again, one
   * page at a time, puts the pages back into the cache without either cost. Pages that are known to
   * be cached are not written again, but pre-faulted as writable, many at once.
   *
   * @param start position of the entry's contents; everything after it is zeros
   */
  private void refresh(Bytes<?> target, long start, long end) throws IOException {
    long first = pageEnd(start);
    if (end - start >= PLAIN_WRITE_BYTES) {
      first = Math.max(first, pageEnd(end) - Disk.PAGE_BYTES); // writeBytes covers earlier pages
      populateFrom = end + CachedPages.WINDOW_BYTES;
    }
    long last = Math.min(pageEnd(end + Entry.OVERHEAD_BYTES), options.segmentBytes());
    for (long page = Math.max(first, freshEnd); page < last; page += Disk.PAGE_BYTES) {
      if (cached == null || !cached.has(page, System.nanoTime())) {
        zeroPage.clear().limit((int) Math.min(Disk.PAGE_BYTES, last - page));
        disk.write(channel, file, zeroPage, page);
      } else if (page >= populateFrom) {
        populateFrom = Math.min(cached.windowEnd(), filledEnd);
        if (target.bytesStore().inside(page, populateFrom - page)) {
          Linux.maybePopulate(target.bytesStore().addressForWrite(page), populateFrom - page);
        }
      }
    }
    freshEnd = Math.max(freshEnd, last);
  }

  /** Returns the first page boundary from this position on. */
  private static long pageEnd(long position) {
    return Math.ceilDiv(position, Disk.PAGE_BYTES) * Disk.PAGE_BYTES;
  }

  /**
   * Stores small records through Chronicle's memory mapping, and writes large ones into the file.
   * Each page stored through a mapping costs a page fault and, at the next fsync, a change of its
   * protection on all processors. Together they take several times as long as writing the page.
   */
  private void writeBytes(Bytes<?> target, byte[] bytes) throws IOException {
    if (bytes.length < PLAIN_WRITE_BYTES) {
      target.write(bytes, 0, bytes.length);
    } else {
      long start = target.writePosition();
      target.writePosition(start + bytes.length); // first: a rollback clears only up to here
      disk.write(channel, file, ByteBuffer.wrap(bytes), start, LARGE_WRITE_BYTES);
    }
  }

  /** Fsyncs all records. {@link #activate} has already made the segment's name durable. */
  void fsync() throws IOException {
    syncer.fsync(file, position.get());
  }

  /** True if this segment's own file has all records on disk. */
  boolean isFsynced() {
    return syncer.fsyncedEnd() >= position.get();
  }

  /**
   * Fsyncs this segment's own file. New records are often durable only through their copies in the
   * node's shared journal, which can drop the copies after this call. If the fsync fails, the log
   * has failed. May be called from any thread.
   *
   * @return false if the journal must keep the records
   */
  synchronized boolean settle() {
    if (closed) {
      return isFsynced();
    }
    long end = position.get();
    if (syncer.fsyncedEnd() < end) {
      try {
        syncer.fsyncInBackground(file, end);
      } catch (IOException e) {
        Invariant.checkPresent(owner, "a log writes this segment")
            .fail("fsyncing the records that are in the shared journal failed: " + e, e);
        return false;
      }
    }
    return true;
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
      if (mapping != null) {
        IOTools.clean(mapping); // it would keep the file's space after its deletion
      }
    }
  }
}
