package io.cairn.replication.journal;

import io.cairn.files.DurableFiles;
import io.cairn.replication.core.log.ReplicaLog.LogCorruptedException;
import io.cairn.replication.core.log.ReplicaLog.LogFailedException;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.journal.SegmentInfo.Seal;
import io.cairn.replication.journal.legacy.PlainJournal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the {@link SharedJournal} that an earlier process has left. The journal has copies of the
 * newest entries of all logs of a node, so that one fsync makes them all durable. After a crash the
 * logs' own files may lack those entries, so at a start, {@link #restore} writes them back. Tools
 * that must not change a log read the journal as {@link Patches} instead. A <i>gap</i> is a damaged
 * or missing part of the journal.
 *
 * <p>Only the last segment of a log can be <i>open</i>, and need its copies. A <i>sealed</i>
 * segment was fsynced when it was finished. A copy names its segment by the <i>salt</i>, a random
 * number that the log's manifest records for each segment.
 *
 * <p>The journal is itself a log. Each of its records is one put, whose value consists of copies of
 * the logs' entries:
 *
 * <pre>
 *    0 i64 salt       of the segment
 *    8 i64 position   of the bytes in the segment's file
 *   16 i32 length
 *   20 bytes
 * </pre>
 */
final class JournalReader {
  static final int HEADER_BYTES = 20;

  /**
   * Until a segment is sealed, its file extends two of Chronicle's mapping blocks or more beyond
   * its records, which is at least this many bytes. A shorter tail may mean that the file was cut
   * short.
   */
  private static final int MIN_TAIL_BYTES = 2 << 20;

  private static final Logger LOG = LoggerFactory.getLogger(JournalReader.class);

  /** Receives the copies in a journal. */
  interface Visitor {
    /**
     * @param bytes only valid during the call
     */
    void onCopy(long salt, long position, ByteBuffer bytes) throws IOException;

    /** Called in place of copies that were on disk and are lost. They may have been of any log. */
    default void onGap(String cause) {}
  }

  private JournalReader() {}

  /** The open segment of a log, while it is restored. */
  private static final class Target {
    final Path log;
    final SegmentInfo segment;
    final Path file;
    final FileChannel channel;
    boolean isWritten;

    /** The cause of the journal's last gap. */
    @Nullable String gap;

    /**
     * The position of this segment's first copy after that gap. {@code Long.MAX_VALUE} if no copy
     * has followed the gap.
     */
    long firstCopyPosition = Long.MAX_VALUE;

    Target(Path log, SegmentInfo segment) throws IOException {
      this.log = log;
      this.segment = segment;
      file = Segment.file(log, segment);
      channel = DurableFiles.open(file, StandardOpenOption.WRITE);
    }

    void write(long position, ByteBuffer bytes, Disk disk) throws IOException {
      int length = bytes.remaining();
      try {
        disk.write(channel, file, bytes, position);
      } catch (IOException failed) {
        try (FileWindow window = FileWindow.open(file)) {
          window.copy(position, length); // tells a bad sector from a full disk
        }
        throw failed;
      }
      isWritten = true;
      firstCopyPosition = Math.min(firstCopyPosition, position);
    }

    /**
     * True if the segment's file has an unbroken chain of records up to its first copy after the
     * gap, so that the gap has cost this log nothing.
     */
    boolean recordsReachFirstCopy() throws IOException {
      try (FileWindow window = FileWindow.openPastBadPages(file)) {
        return firstCopyPosition < window.fileBytes()
            && firstCopyPosition
                < new SegmentCursor(window, segment, window.fileBytes()).skipAll().endPosition();
      }
    }
  }

  /**
   * Writes the journal's copies for each open segment into that segment's file, and fsyncs it.
   *
   * @param incomplete receives the logs that may still lack records
   */
  static void restore(Path directory, List<Path> logs, IncompleteLogs incomplete, Disk disk)
      throws IOException {
    Map<Long, Target> targets = new HashMap<>();
    BiConsumer<Path, Exception> giveUp =
        (log, damage) ->
            incomplete.add(log, "the journal could not restore them: " + damage.getMessage());
    try {
      for (Path log : logs) {
        try {
          Manifest manifest = ManifestFile.readOrNull(log);
          SegmentInfo last = manifest == null ? null : manifest.lastOrNull();
          if (manifest == null) {
            incomplete.add(log, "it was missing when the journal was read");
          } else if (last != null && last.sealOrNull() == null) {
            targets.put(last.salt(), new Target(log, last));
          }
        } catch (LogCorruptedException | NoSuchFileException damaged) {
          giveUp.accept(log, damaged); // it may be readable again when the journal is gone
        }
      }
      if (targets.isEmpty()) {
        return; // all logs are sealed, so not even an unusable journal matters
      }
      visit(
          directory,
          new Visitor() {
            @Override
            public void onCopy(long salt, long position, ByteBuffer bytes) throws IOException {
              Target target = targets.get(salt);
              if (target != null) { // else its segment was sealed, so it was fsynced before
                try {
                  target.write(position, bytes, disk);
                } catch (LogCorruptedException damaged) {
                  giveUp.accept(target.log, damaged);
                }
              }
            }

            @Override
            public void onGap(String cause) {
              LOG.warn("Logs that may lack records count as damaged, because {}", cause);
              for (Target target : targets.values()) {
                target.gap = cause;
                target.firstCopyPosition = Long.MAX_VALUE;
              }
            }
          });
      for (Target target : targets.values()) {
        if (target.isWritten) {
          disk.fsync(target.channel, target.file, true);
        }
        if (target.gap != null && !target.recordsReachFirstCopy()) {
          incomplete.add(target.log, target.gap);
        }
      }
    } finally {
      for (Target target : targets.values()) {
        target.channel.close();
      }
    }
  }

  /** The bytes that a restart will copy from the journal to a segment. */
  static final class Patches implements Visitor {
    final List<FileWindow.Patch> list = new ArrayList<>();

    /** The cause of a gap in the journal that no copy for this segment follows. */
    @Nullable String gap;

    private final long segmentSalt;

    /** Reads the journal, if there is one and the segment is open. */
    Patches(@Nullable Path journal, SegmentInfo segment) throws IOException {
      segmentSalt = segment.salt();
      if (journal != null && segment.sealOrNull() == null) {
        visit(journal, this);
      }
    }

    @Override
    public void onCopy(long salt, long position, ByteBuffer entry) {
      if (salt == segmentSalt) {
        byte[] bytes = new byte[entry.remaining()];
        entry.get(bytes);
        list.add(new FileWindow.Patch(position, bytes));
        gap = null;
      }
    }

    @Override
    public void onGap(String cause) {
      gap = cause;
    }
  }

  /**
   * Visits all intact copies and the gaps between them, in the order of writing. A torn end is no
   * gap. Changes nothing.
   */
  static void visit(Path directory, Visitor visitor) throws IOException {
    PlainJournal.visit(directory, entries -> visitCopies(entries, visitor));
    Path queue = directory.resolve(SharedJournal.QUEUE);
    try {
      Manifest manifest = ManifestFile.readOrNull(queue);
      if (manifest != null) {
        for (SegmentInfo segment : manifest.segments()) {
          visitSegment(queue, segment, visitor);
        }
      } else if (Files.exists(SharedJournal.useMark(directory))) {
        visitor.onGap("the journal in " + directory + " is missing, or its manifest is");
      } else if (Files.exists(queue)) {
        LogRecovery.checkHasNoSegment(queue);
      }
    } catch (LogCorruptedException damaged) {
      visitor.onGap("the journal is damaged: " + damaged.getMessage());
    } catch (LogFailedException unusable) {
      throw new IOException(unusable.getMessage(), unusable);
    }
  }

  private static void visitSegment(Path queue, SegmentInfo segment, Visitor visitor)
      throws IOException {
    Path file = Segment.file(queue, segment);
    if (Files.notExists(file)) {
      visitor.onGap("the journal's file " + file + " is missing");
      return;
    }
    Seal seal = segment.sealOrNull();
    long durable = seal == null ? DurableMark.read(queue, segment) : seal.endOffset();
    try (FileWindow window = FileWindow.openPastBadPages(file)) {
      long limit = seal == null ? window.fileBytes() : seal.endPosition();
      OperationCursor put = new OperationCursor();
      for (SegmentCursor at = new SegmentCursor(window, segment, limit);
          at != null;
          at = at.afterGapOrNull()) {
        for (LogRecord group = at.nextOrNull(); group != null; group = at.nextOrNull()) {
          put.wrap(group).next();
          visitCopies(
              ByteBuffer.wrap(put.array(), put.valuePosition(), put.valueLength()), visitor);
        }
        // The chain of intact records ends here. That is a gap if the journal is known to have been
        // fsynced beyond this point, or if damage hides what follows.
        if (at.nextOffset() < Math.max(durable, at.durableMark())
            || (seal == null && hidesEnd(window, at))) {
          visitor.onGap("the journal is damaged at position " + at.endPosition() + " of " + file);
        }
      }
    }
  }

  /**
   * True if damage may hide further records after the cursor's last one, because the file is
   * unreadable or cut short there. No crash does that. A file with a short tail counts as cut short
   * if it has no record, does not end at a page boundary, or has a torn entry after its last
   * record.
   */
  static boolean hidesEnd(FileWindow window, SegmentCursor at) throws IOException {
    long end = at.endPosition();
    long bytes = window.fileBytes();
    return window.badEnd() > end
        || (bytes - end < MIN_TAIL_BYTES
            && (end == 0 || bytes % Disk.PAGE_BYTES != 0 || at.isTorn()));
  }

  /** Visits the copies between the buffer's position and its limit. */
  static void visitCopies(ByteBuffer copies, Visitor visitor) throws IOException {
    copies.order(ByteOrder.LITTLE_ENDIAN);
    while (copies.hasRemaining()) {
      if (copies.remaining() < HEADER_BYTES) {
        throw new LogCorruptedException("a copy in the journal is cut short");
      }
      long salt = copies.getLong();
      long position = copies.getLong();
      int length = copies.getInt();
      if (position < 0 || length < 0 || length > copies.remaining()) {
        throw new LogCorruptedException("a copy in the journal has an impossible size or position");
      }
      visitor.onCopy(salt, position, copies.slice(copies.position(), length));
      copies.position(copies.position() + length);
    }
  }
}
