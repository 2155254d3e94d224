package io.cairn.replication.journal;

import io.cairn.files.DurableFiles;
import io.cairn.replication.core.log.ReplicaLog.LogCorruptedException;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.journal.SegmentInfo.Seal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Compares a shard's closed write-ahead log with its store, and drops damaged records whose
 * operations the store already has. The node uses it before it opens a shard.
 *
 * <p>The <i>stored offset</i> is the end of the operations that the store has in its files. Damage
 * splits a segment, one of the log's files, into <i>chains</i> of intact records. A repair keeps
 * the adjoining chains after the last damage below the stored offset, and copies those of damaged
 * segments into new ones.
 *
 * <p>For example, a log has the offsets [0, 90), of which [40, 50) are damaged. If the stored
 * offset is 60, the log is made to begin at 50, and nothing is lost. If it is 30, the log would
 * have to end at 40, which is done only if the caller accepts the loss.
 *
 * <p>A repair takes effect with one write of the manifest, the list of the log's segments. So after
 * a crash it is simply repeated.
 */
public final class LogRepair {
  /**
   * An unbroken chain of records in a segment's file; possibly of none.
   *
   * @param start the start that the log gets if it begins with this chain, after a gap
   * @param position where the chain begins in the file
   * @param end the offset, file position and CRC with which the chain ends
   * @param isSound true if the chain is a whole undamaged segment, up to the end that the manifest
   *     records for it (its <i>seal</i>), so that its file can stay
   */
  private record Chain(
      SegmentInfo segment, LogStart start, long position, Seal end, boolean isSound) {}

  /**
   * The readable parts of a segment.
   *
   * @param durableOffset all records below it were on disk; {@link Long#MAX_VALUE} if that is
   *     unknown
   */
  private record Survey(List<Chain> chains, long durableOffset) {}

  /** The offsets that a log holds after its repair, and the first one that it held before. */
  public record Result(long formerStartOffset, long startOffset, long endOffset) {}

  private final Path directory;
  private final IncompleteLogs incomplete;
  private final Disk disk;

  public LogRepair(Path directory, @Nullable SharedJournal journal) {
    this(directory, journal, Disk.SYSTEM);
  }

  LogRepair(Path directory, @Nullable SharedJournal journal, Disk disk) {
    this.directory = directory;
    incomplete = IncompleteLogs.of(journal);
    this.disk = disk;
  }

  /** Creates an empty log, unless there is a log or a part of one. */
  public void maybeCreate() throws IOException {
    if (ManifestFile.readOrNull(directory) == null) {
      new LogRecovery(directory, disk).recover();
    }
  }

  /**
   * Checks that recovery will not end the log before its store ends. Changes nothing.
   *
   * @return the log's first offset
   * @throws LogCorruptedException if it would, or the log is missing
   */
  public long check(long storedOffset) throws IOException {
    Manifest manifest = manifest();
    SegmentInfo last = manifest.lastOrNull();
    long end = manifest.start().offset();
    if (last != null) {
      Seal seal = last.sealOrNull();
      // A segment without a seal was open at a crash. It reaches at least the offset that the log
      // has noted as fsynced. If that is not enough, its records are read to find the end.
      end =
          seal != null
              ? seal.endOffset()
              : Math.max(last.baseOffset(), DurableMark.read(directory, last));
      if (seal == null && end < storedOffset) {
        end =
            survey(last).chains.stream()
                .findFirst()
                .map(first -> first.end.endOffset())
                .orElse(end);
      }
    }
    if (end < storedOffset) {
      throw new LogCorruptedException(
          "the log in "
              + directory
              + " ends at offset "
              + end
              + ", before offset "
              + storedOffset
              + " that its store holds: the log lost data or was replaced");
    }
    return manifest.start().offset();
  }

  private Manifest manifest() throws IOException {
    Manifest manifest = ManifestFile.readOrNull(directory);
    if (manifest == null) {
      throw new LogCorruptedException(
          "the log in " + directory + " is missing, or its manifest is");
    }
    return manifest;
  }

  /**
   * Lets the log begin after the last damage below the stored offset.
   *
   * @param storedOffset the store has all operations below it in its files
   * @param acceptsLoss true to end the log before any later damage, which may lose acknowledged
   *     writes
   * @return null if nothing was changed, because no damage was found or an acknowledged write could
   *     be lost
   */
  public @Nullable Result repairOrNull(long storedOffset, boolean acceptsLoss) throws IOException {
    Manifest old;
    try {
      old = manifest();
    } catch (LogCorruptedException lost) {
      if (!acceptsLoss) {
        return null;
      }
      DurableFiles.createDirectory(directory);
      old = Manifest.empty();
    }
    LogStart start = old.start();
    // The repaired log is built in kept, and reaches from start to end.
    long end = start.offset();
    // A log that ends before this offset lacks records that were on disk or are in the store.
    long requiredEnd = storedOffset;
    // The epoch of the last stored operation, in case the log must begin anew after it.
    long epoch = Math.max(1, start.previousEpoch());
    List<Chain> kept = new ArrayList<>();
    for (SegmentInfo segment : old.segments()) {
      Survey survey = survey(segment);
      requiredEnd = Math.max(requiredEnd, survey.durableOffset);
      epoch = segment.baseOffset() < storedOffset ? segment.epoch() : epoch;
      for (Chain chain : survey.chains) {
        // The store has all offsets of the gap before this chain, so the log can begin here.
        if (end < chain.start.offset() && chain.start.offset() <= storedOffset) {
          kept.clear();
          start = chain.start;
          end = start.offset();
        }
        // A chain after any other gap does not adjoin the kept ones, and is dropped.
        if (chain.start.offset() == end && chain.end.endOffset() > end) {
          kept.add(chain);
          end = chain.end.endOffset();
        }
      }
    }
    boolean isSound =
        kept.size() == old.segments().size() && kept.stream().allMatch(Chain::isSound);
    // No repair helps a log that begins after its store ends.
    if (start.offset() > storedOffset || (!acceptsLoss && (isSound || end < requiredEnd))) {
      return null;
    }
    // The store is ahead of all kept records, so an empty log begins where the store ends.
    if (end < storedOffset) {
      kept.clear();
      start = new LogStart(storedOffset, 0, epoch);
      end = storedOffset;
    }
    long number = old.nextNumber();
    List<SegmentInfo> segments = new ArrayList<>();
    for (Chain chain : kept) {
      segments.add(chain.isSound ? chain.segment : copy(chain, number++));
    }
    ManifestFile.write(directory, new Manifest(number, start, segments), disk);
    return new Result(old.start().offset(), start.offset(), end);
  }

  private Survey survey(SegmentInfo segment) throws IOException {
    Seal seal = segment.sealOrNull();
    List<Chain> chains = new ArrayList<>();
    long durable = Long.MAX_VALUE;
    try (FileWindow window = FileWindow.openPastBadPages(Segment.file(directory, segment))) {
      SegmentCursor first =
          new SegmentCursor(
              window, segment, seal == null ? window.fileBytes() : seal.endPosition());
      long endPosition = 0;
      for (SegmentCursor at = first; at != null; at = at.afterGapOrNull()) {
        LogStart start = new LogStart(at.nextOffset(), at.lastCrc(), segment.epoch());
        long position = at.endPosition();
        Seal end = at.skipAll();
        endPosition = end.endPosition();
        boolean isSound =
            position == 0
                && end.equals(seal)
                && window.badEnd() == 0
                && window.fileBytes() >= endPosition;
        chains.add(new Chain(segment, start, position, end, isSound));
      }
      // The log's notes of how far it was fsynced are not trusted if an unreadable page follows the
      // last record, or if the node's journal has lost records of this log.
      if (window.badEnd() <= endPosition && incomplete.causeOrNull(directory) == null) {
        durable = Math.max(first.durableMark(), DurableMark.read(directory, segment));
      }
    } catch (NoSuchFileException missing) {
      // It has no chain.
    }
    if (seal == null) {
      return new Survey(chains, durable);
    }
    // An empty chain at the sealed end lets the log begin there, if the last records are damaged.
    LogStart after = new LogStart(seal.endOffset(), seal.lastCrc(), segment.epoch());
    chains.add(new Chain(segment, after, seal.endPosition(), seal, false));
    return new Survey(chains, seal.endOffset());
  }

  /** Writes the records of a chain into a new sealed segment, and fsyncs that. */
  private SegmentInfo copy(Chain chain, long number) throws IOException {
    SegmentInfo from = chain.segment;
    long base = chain.start.offset();
    int crc = chain.start.previousCrc();
    SegmentInfo copy = new SegmentInfo(number, from.epoch(), base, crc, from.salt(), null);
    Path folder = Segment.directory(directory, copy);
    Path file = Segment.file(directory, copy);
    DurableFiles.delete(folder);
    DurableFiles.createNewDirectory(folder);
    long position = 0;
    try (FileWindow window = FileWindow.openPastBadPages(Segment.file(directory, from));
        FileChannel target =
            DurableFiles.open(
                file,
                StandardOpenOption.CREATE_NEW,
                StandardOpenOption.SPARSE,
                StandardOpenOption.WRITE)) {
      SegmentCursor cursor =
          new SegmentCursor(window, from, chain.end.endPosition(), chain.position, base, crc);
      while (cursor.nextOffset() < chain.end.endOffset()) {
        LogRecord record = cursor.nextOrNull();
        if (record == null) {
          throw new IOException(Segment.file(directory, from) + " cannot be read a second time");
        }
        int payload = Entry.PREFIX_BYTES + record.lengthBytes();
        ByteBuffer entry =
            ByteBuffer.allocate((int) Entry.end(0, payload)).order(ByteOrder.LITTLE_ENDIAN);
        entry.putInt(payload).putLong(base).putInt(Entry.check(copy.salt(), base, record.crc()));
        disk.write(target, file, entry.put(record.bytes()).clear(), position);
        position += entry.capacity();
      }
      disk.fsync(target, file, true);
    }
    disk.fsyncDirectory(folder);
    disk.fsyncDirectory(directory);
    return copy.sealed(new Seal(chain.end.endOffset(), position, chain.end.lastCrc()));
  }
}
