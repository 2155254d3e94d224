package io.cairn.replication.journal;

import io.cairn.files.DurableFiles;
import io.cairn.replication.core.log.ReplicaLog.LogCorruptedException;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.journal.SegmentInfo.Seal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recovers the write-ahead log that an earlier process left, whether or not it was closed cleanly.
 *
 * <p>A log is a series of files, its <i>segments</i>, which its <i>manifest</i> lists. A segment is
 * <i>sealed</i> once it is fsynced and the manifest records where it ends. After a crash the newest
 * segment may still be <i>open</i>, and may end in a torn record. Recovery finds its last intact
 * record and seals it there, so afterwards every segment is sealed and on disk.
 */
record LogRecovery(Path directory, Disk disk) {
  private static final Logger LOG = LoggerFactory.getLogger(LogRecovery.class);

  Manifest recover() throws IOException {
    return recover(new IncompleteLogs());
  }

  /**
   * Reads the manifest, or creates it for a new log, and recovers the newest segment. A log that is
   * refused stays as it is.
   *
   * @param incomplete names the logs whose newest records may have been only in a lost part of the
   *     node's shared journal. Such a log is refused if it has an open segment, because sealing
   *     that segment could drop acknowledged writes.
   */
  Manifest recover(IncompleteLogs incomplete) throws IOException {
    Manifest manifest = ManifestFile.readOrNull(directory);
    if (manifest == null) {
      manifest = createEmptyLog();
    }
    checkSealed(manifest);
    SegmentInfo last = manifest.lastOrNull();
    boolean isIntact = ManifestFile.isIntact(directory);
    if (last != null && last.sealOrNull() == null) {
      String cause = incomplete.causeOrNull(directory);
      if (cause != null) {
        throw new LogCorruptedException(
            "the log in " + directory + " " + IncompleteLogs.sentence(cause));
      }
      manifest = sealLast(manifest, last);
    } else {
      deleteLeftovers(manifest);
      if (!isIntact) {
        ManifestFile.write(directory, manifest, disk);
      }
    }
    if (!isIntact) {
      LOG.warn(
          "The manifest in {} was damaged or missing, and was restored from its copy. Check the disk.",
          directory);
    }
    incomplete.remove(directory);
    return manifest;
  }

  private Manifest createEmptyLog() throws IOException {
    DurableFiles.createDirectoryWithoutFsync(directory);
    checkHasNoSegment(directory);
    Manifest manifest = Manifest.empty();
    ManifestFile.write(directory, manifest, disk);
    Path parent = directory.toAbsolutePath().getParent();
    if (parent != null) {
      disk.fsyncDirectory(parent);
    }
    return manifest;
  }

  /** Checks a directory that has no manifest. */
  static void checkHasNoSegment(Path directory) throws IOException {
    for (Path path : DurableFiles.list(directory)) {
      if (isSegment(path)) {
        throw new LogCorruptedException(
            "the log's manifest "
                + directory.resolve(ManifestFile.NAME)
                + " is missing, but there is a segment "
                + path.getFileName());
      }
    }
  }

  private static boolean isSegment(Path path) {
    return path.getFileName().toString().startsWith(SegmentInfo.NAME_PREFIX);
  }

  /** Deletes what is left of segments whose deletion or preparation was interrupted. */
  private void deleteLeftovers(Manifest manifest) throws IOException {
    List<String> kept = manifest.segments().stream().map(SegmentInfo::name).toList();
    for (Path path : DurableFiles.list(directory)) {
      String name = path.getFileName().toString();
      if (name.startsWith(ChronicleLog.PREPARED_PREFIX)) {
        DurableFiles.delete(path);
      } else if (isSegment(path) && !kept.contains(name)) {
        disk.fsyncDirectory(directory); // else a power cut may bring back a manifest that names it
        DurableFiles.delete(path);
      }
    }
  }

  /** Checks that all sealed segments exist and continue one another. Does not read records. */
  private void checkSealed(Manifest manifest) throws IOException {
    long offset = manifest.start().offset();
    int crc = manifest.start().previousCrc();
    for (SegmentInfo segment : manifest.segments()) {
      if (segment.baseOffset() != offset || segment.previousCrc() != crc) {
        throw new LogCorruptedException(
            "the log's manifest does not continue at segment "
                + segment.name()
                + ": the one before it ends at offset "
                + offset);
      }
      Path file = Segment.file(directory, segment);
      if (Files.notExists(file)) {
        throw new LogCorruptedException(
            "the file " + file + " of segment " + segment.name() + " is missing");
      }
      Seal seal = segment.sealOrNull();
      if (seal == null && segment.equals(manifest.lastOrNull())) {
        break;
      }
      if (seal == null) {
        throw new LogCorruptedException(
            "the log's manifest has no end for segment " + segment.name() + ", but a later one");
      }
      if (Files.size(file) < seal.endPosition()) {
        throw new LogCorruptedException(
            String.format(
                Locale.ROOT,
                "segment %s is cut off: %s has %d bytes, its records to offset %d end at %d",
                segment.name(),
                file,
                Files.size(file),
                seal.endOffset(),
                seal.endPosition()));
      }
      offset = seal.endOffset();
      crc = seal.lastCrc();
    }
  }

  /** Seals the open segment after its last intact record, or drops it if it has no record. */
  private Manifest sealLast(Manifest manifest, SegmentInfo last) throws IOException {
    Seal seal = findEnd(last);
    deleteLeftovers(manifest);
    List<SegmentInfo> segments = new ArrayList<>(manifest.segments());
    segments.remove(segments.size() - 1);
    boolean empty = seal.endOffset() == last.baseOffset();
    if (!empty) {
      segments.add(last.sealed(seal));
    }
    Manifest sealed = new Manifest(manifest.nextNumber(), manifest.start(), segments);
    ManifestFile.write(directory, sealed, disk);
    Path path = Segment.directory(directory, last);
    if (empty) {
      DurableFiles.delete(path);
    } else {
      Directories.shrink(Segment.cycleFile(path), seal.endPosition());
    }
    return sealed;
  }

  /**
   * Finds the end of the unbroken chain of records, and fsyncs all records.
   *
   * <p>The records read here may be in memory only, and an fsync alone does not change that. After
   * a failed fsync, Linux considers the pages written, and the next fsync succeeds without writing.
   * So every record that is not known to be on disk is written again, after it was found intact.
   *
   * @throws LogCorruptedException if a record that was on disk is missing or damaged
   */
  private Seal findEnd(SegmentInfo segment) throws IOException {
    Path path = Segment.directory(directory, segment);
    Path file = Segment.cycleFile(path);
    // The log notes in a small file up to which offset it has fsynced. After a power cut the note
    // may be too low, but never too high. It is 0 if nothing is known.
    long marked = DurableMark.read(directory, segment);
    try (FileWindow window = FileWindow.open(file);
        FileChannel channel = DurableFiles.open(file, StandardOpenOption.WRITE)) {
      SegmentCursor cursor = new SegmentCursor(window, segment, window.fileBytes());
      if (marked > 0) {
        // The note says how far the records must reach, so the cursor need not search far into the
        // zeros after the last record for other evidence.
        cursor.searchBriefly();
      }
      int records = 0;
      for (LogRecord record = cursor.nextOrNull(); record != null; record = cursor.nextOrNull()) {
        records++;
        if (record.endOffset() > marked) {
          writeBack(channel, file, window, cursor.recordPosition(), record);
        }
      }
      // Each entry also notes how far the log was fsynced when it was appended. If the records end
      // before either note, this is damage and not a torn tail.
      long durable = Math.max(cursor.durableMark(), marked);
      if (durable > cursor.nextOffset()) {
        throw new LogCorruptedException(
            String.format(
                Locale.ROOT,
                "segment %s is damaged at position %d of %s: the records of the offsets [%d, %d)"
                    + " were on disk and are no longer readable",
                segment.name(),
                cursor.endPosition(),
                file,
                cursor.nextOffset(),
                durable));
      }
      LOG.info(
          "recovered segment {}: {} records to offset {}, {} records after a torn one dropped",
          segment.name(),
          records,
          cursor.nextOffset(),
          cursor.recordsBeyond());
      disk.fsync(channel, file, true);
      disk.fsyncDirectory(path);
      disk.fsyncDirectory(directory);
      return new Seal(cursor.nextOffset(), cursor.endPosition(), cursor.lastCrc());
    }
  }

  private void writeBack(
      FileChannel channel, Path file, FileWindow window, long position, LogRecord record)
      throws IOException {
    byte[] entry = window.copy(position, Entry.OVERHEAD_BYTES + record.lengthBytes());
    // The window may have reread the file, so use the record's own bytes, which were checked.
    System.arraycopy(record.bytes(), 0, entry, Entry.OVERHEAD_BYTES, record.lengthBytes());
    disk.write(channel, file, ByteBuffer.wrap(entry), position);
  }
}
