package io.cairn.replication.journal;

import io.cairn.files.DurableFiles;
import io.cairn.replication.core.log.ReplicaLog.LogCorruptedException;
import io.cairn.replication.core.log.ReplicaLog.LogFailedException;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.journal.SegmentInfo.Seal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the {@link SharedJournal} that an earlier process has left. Each of its records is one put,
 * whose value consists of copies of entries:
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
  private static final Logger LOG = LoggerFactory.getLogger(JournalReader.class);

  /** Receives the copies in a journal. */
  interface Visitor {
    /**
     * @param bytes only valid during the call
     */
    void onCopy(long salt, long position, ByteBuffer bytes) throws IOException;
  }

  private JournalReader() {}

  /** Writes the journal's copies for each open segment into that segment's file, and forces it. */
  static void restore(Path directory, List<Path> logs, Disk disk) throws IOException {
    record Target(Path path, FileChannel channel) {}
    Map<Long, Target> targets = new HashMap<>();
    try {
      for (Path log : logs) {
        SegmentInfo last = openSegmentOrNull(log);
        Path path = last == null ? null : Segment.cycleFile(Segment.directory(log, last));
        if (last != null && path != null && Files.exists(path)) {
          targets.put(
              last.salt(), new Target(path, DurableFiles.open(path, StandardOpenOption.WRITE)));
        }
      }
      if (targets.isEmpty()) {
        return; // all logs are sealed, so not even an unusable journal matters
      }
      Map<Long, Target> written = new HashMap<>();
      visit(
          directory,
          (salt, position, bytes) -> {
            Target target = targets.get(salt);
            if (target != null) { // else its segment was sealed, so it was forced before
              disk.write(target.channel, target.path, bytes, position);
              written.put(salt, target);
            }
          });
      for (Target target : written.values()) {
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
    } catch (LogCorruptedException damaged) {
      return null; // opening that log reports it, and the other logs are not affected
    }
    SegmentInfo last = manifest == null ? null : manifest.lastOrNull();
    return last == null || last.sealOrNull() != null ? null : last;
  }

  /**
   * Visits all intact copies, also those after damage. Each log then finds out by its durable marks
   * whether it lacks a record. Changes nothing.
   *
   * @throws IOException also if the journal's manifest is unusable, or a whole file is missing
   */
  static void visit(Path directory, Visitor visitor) throws IOException {
    PlainJournal.visit(directory, visitor);
    Path queue = directory.resolve(SharedJournal.QUEUE);
    for (SegmentInfo segment : segmentsOf(queue)) {
      visitSegment(queue, segment, visitor);
    }
  }

  private static List<SegmentInfo> segmentsOf(Path queue) throws IOException {
    try {
      Manifest manifest = ManifestFile.readOrNull(queue);
      if (manifest == null && Files.exists(queue)) {
        LogRecovery.checkHasNoSegment(queue);
      }
      return manifest == null ? List.of() : manifest.segments();
    } catch (LogFailedException unusable) {
      throw new IOException(unusable.getMessage(), unusable);
    }
  }

  private static void visitSegment(Path queue, SegmentInfo segment, Visitor visitor)
      throws IOException {
    Path file = Segment.cycleFile(Segment.directory(queue, segment));
    Seal seal = segment.sealOrNull();
    long durable = seal == null ? DurableMark.read(queue, segment) : seal.endOffset();
    try (FileWindow window = FileWindow.open(file)) {
      long limit = seal == null ? window.fileBytes() : seal.endPosition();
      SegmentCursor first = new SegmentCursor(window, segment, limit);
      OperationCursor put = new OperationCursor();
      for (SegmentCursor at = first; at != null; at = at.afterGapOrNull()) {
        for (LogRecord group = at.nextOrNull(); group != null; group = at.nextOrNull()) {
          put.wrap(group).next();
          visitCopies(
              ByteBuffer.wrap(put.array(), put.valuePosition(), put.valueLength()), visitor);
        }
      }
      if (first.nextOffset() < Math.max(durable, first.durableMark())) {
        LOG.warn(
            "The journal is damaged at position {} of {}. A log that is found to lack records"
                + " counts as damaged.",
            first.endPosition(),
            file);
      }
    }
  }

  /** Visits the copies between the buffer's position and its limit. */
  static void visitCopies(ByteBuffer copies, Visitor visitor) throws IOException {
    copies.order(ByteOrder.LITTLE_ENDIAN);
    while (copies.hasRemaining()) {
      long salt = copies.getLong();
      long position = copies.getLong();
      int length = copies.getInt();
      visitor.onCopy(salt, position, copies.slice(copies.position(), length));
      copies.position(copies.position() + length);
    }
  }
}
