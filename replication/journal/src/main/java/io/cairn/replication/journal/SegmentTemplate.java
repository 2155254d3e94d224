package io.cairn.replication.journal;

import io.cairn.files.DurableFiles;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import net.openhft.chronicle.bytes.Bytes;
import net.openhft.chronicle.queue.ExcerptAppender;
import net.openhft.chronicle.queue.impl.single.SingleChronicleQueue;
import net.openhft.chronicle.wire.DocumentContext;

/**
 * The contents of a segment's files before its first record. Chronicle Queue writes them through
 * memory mappings, where a full disk ends the process (SIGBUS). So the library creates them only
 * once. All segments are then copied from this template with plain writes, where a full disk is an
 * {@link IOException}.
 */
record SegmentTemplate(byte[] metadata, byte[] cycle) {
  private static final String DIRECTORY = ChronicleLog.PREPARED_PREFIX + "template";

  /** Free space required to create the template; more than Chronicle Queue writes. */
  private static final int ROOM_BYTES = ActiveSegment.OWN_BYTES + (256 << 10);

  private static final long MAGIC = 0x474553_4E52494143L; // "CAIRNSEG"

  private record Sizes(long segmentBytes, int blockBytes) {}

  /** The templates that were made. A node needs one for its logs, and one for its journal. */
  private static final Map<Sizes, SegmentTemplate> KNOWN = new ConcurrentHashMap<>();

  private static final int MAX_KNOWN = 16;

  /**
   * Returns the template for these options. The first time, it lets Chronicle Queue create the
   * files in a temporary directory of the log.
   *
   * @throws IOException if the disk is full
   */
  static SegmentTemplate of(Path log, JournalOptions options, Disk disk) throws IOException {
    Sizes sizes = new Sizes(options.segmentBytes(), options.blockBytes());
    SegmentTemplate known = KNOWN.get(sizes);
    if (known == null) {
      known = make(log, options, disk);
      if (KNOWN.size() >= MAX_KNOWN) {
        KNOWN.clear();
      }
      KNOWN.put(sizes, known);
    }
    return known;
  }

  private static SegmentTemplate make(Path log, JournalOptions options, Disk disk)
      throws IOException {
    Path directory = log.resolve(DIRECTORY);
    DurableFiles.delete(directory);
    DurableFiles.createNewDirectory(directory);
    try {
      needRoom(directory, disk);
      int end = letLibraryMake(directory, options);
      byte[] metadata = DurableFiles.readSmall(directory.resolve(Segment.METADATA_FILE));
      try (FileChannel file = DurableFiles.open(Segment.cycleFile(directory))) {
        ByteBuffer cycle = ByteBuffer.allocate(end);
        while (cycle.hasRemaining()) {
          if (file.read(cycle) < 0) {
            throw new EOFException("the library's empty segment ends before its title does");
          }
        }
        return new SegmentTemplate(metadata, cycle.array());
      }
    } finally {
      ChronicleSetup.maybeAwaitUnmapping();
      Directories.deleteQuietly(directory);
    }
  }

  /**
   * Fails if there is too little space. Writes a test file, because only a write detects quotas.
   */
  private static void needRoom(Path directory, Disk disk) throws IOException {
    Path room = directory.resolve("room");
    try (FileChannel file =
        DurableFiles.open(room, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      disk.write(file, room, ByteBuffer.allocate(ROOM_BYTES), 0);
    }
    DurableFiles.delete(room);
  }

  /**
   * @return the file position after the entry that holds {@link #MAGIC}
   */
  private static int letLibraryMake(Path directory, JournalOptions options) throws IOException {
    try (SingleChronicleQueue queue = ChronicleSetup.queue(directory, options);
        ExcerptAppender appender = queue.createAppender();
        DocumentContext entry = appender.writingDocument(true)) {
      Bytes<?> bytes = entry.wire().bytes();
      bytes.writeLong(MAGIC);
      return Math.toIntExact(bytes.writePosition());
    }
  }

  /** The first position at which a record may lie. */
  int end() {
    return cycle.length;
  }
}
