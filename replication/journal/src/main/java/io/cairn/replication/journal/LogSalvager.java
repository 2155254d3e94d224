package io.cairn.replication.journal;

import io.cairn.files.DurableFiles;
import io.cairn.replication.core.log.ReplicaLog.LogCorruptedException;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.journal.SegmentInfo.Seal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads as much as possible of a stopped node's write-ahead log, in which any file may be damaged
 * or missing. That includes the records after the damage, and those that exist only as copies in
 * the node's shared journal. It changes no file.
 *
 * <p>{@link #survey} finds the readable {@link Stretch}es and the damage. A salvage, which rescues
 * the keys from the data directories of stopped nodes, can then compare the logs of several
 * replicas, and {@link #read} the records that it wants.
 *
 * <p>A log is a series of files, its <i>segments</i>, which its <i>manifest</i> lists. The manifest
 * records the end (<i>seal</i>) of each segment, except for the one that was open at a crash. Only
 * that open segment has copies in the journal, which are laid over its file as <i>patches</i>.
 */
public final class LogSalvager {
  private static final Pattern SEGMENT =
      Pattern.compile(SegmentInfo.NAME_PREFIX + "(\\d{1,18})-(\\d{1,18})-(\\d{1,18})");

  /** Readable records without a gap between them. */
  public record Stretch(long startOffset, long endOffset) {}

  /** A stretch, with what a {@link SegmentCursor} needs to read it again. */
  private record Chain(SegmentInfo segment, long position, int previousCrc, Stretch offsets) {}

  private final Path directory;
  private final Path journal;
  private final List<Chain> chains = new ArrayList<>();

  /**
   * The offset at which each epoch ends in this log, by epoch. It includes the epoch before the
   * log's first record, which is 0 if there is none or it is unknown.
   */
  private final NavigableMap<Long, Long> epochEnds = new TreeMap<>();

  private final List<String> findings = new ArrayList<>();
  private boolean isEndKnown = true;
  private @Nullable LogRecord epochStart;

  private LogSalvager(Path directory, Path journal) {
    this.directory = directory;
    this.journal = journal;
  }

  /** Reads the whole log once. Neither directory needs to exist. */
  public static LogSalvager survey(Path directory, Path journal) throws IOException {
    LogSalvager log = new LogSalvager(directory, journal);
    Manifest manifest = log.manifest();
    log.epochEnds.put(manifest.start().previousEpoch(), manifest.start().offset());
    for (SegmentInfo segment : manifest.segments()) {
      log.surveySegment(segment);
    }
    return log;
  }

  /** Returns the log that follows a snapshot: it has an end, and no record. */
  public static LogSalvager endingAt(long epoch, long offset) {
    LogSalvager log = new LogSalvager(Path.of(""), Path.of(""));
    log.epochEnds.put(epoch, offset);
    return log;
  }

  private Manifest manifest() throws IOException {
    try {
      Manifest manifest = ManifestFile.readOrNull(directory);
      if (manifest != null) {
        return manifest;
      }
    } catch (LogCorruptedException damaged) {
      // reported below
    }
    markEndUnknown("its log is missing, or has no readable manifest");
    List<SegmentInfo> segments = guessSegments();
    long start = segments.isEmpty() ? 0 : segments.getFirst().baseOffset();
    return new Manifest(0, new LogStart(start, 0, 0), segments);
  }

  /**
   * Reconstructs the list of segments from their directories, for a log without a manifest. A
   * directory's name has the segment's number, its epoch and its first offset.
   *
   * <p>It begins with the newest segment that has a readable record, and goes backwards. An older
   * segment is taken only if its records lead to the CRC that the next segment names as its
   * predecessor. The others are leftovers of a truncation.
   */
  private List<SegmentInfo> guessSegments() throws IOException {
    NavigableMap<Long, Matcher> names = new TreeMap<>();
    for (Path path :
        Files.isDirectory(directory) ? DurableFiles.list(directory) : List.<Path>of()) {
      Matcher name = SEGMENT.matcher(path.toFile().getName());
      if (name.matches()) {
        names.put(Long.valueOf(name.group(1)), name);
      }
    }
    List<SegmentInfo> segments = new ArrayList<>();
    for (Matcher name : names.descendingMap().values()) {
      Path file = Segment.cycleFile(directory.resolve(name.group()));
      try (FileWindow window = FileWindow.openRemains(file, List.of())) {
        SegmentInfo segment =
            new SegmentInfo(
                Long.parseLong(name.group(1)),
                Long.parseLong(name.group(2)),
                Long.parseLong(name.group(3)),
                SegmentCursor.firstPreviousCrc(window),
                0,
                null);
        long durable =
            segment.number() == names.lastKey() ? DurableMark.read(directory, segment) : 0;
        if (durable > segment.baseOffset()) { // also if none of its records can be read
          epochEnds.put(segment.epoch(), durable);
        }
        SegmentInfo next = segments.isEmpty() ? null : segments.getFirst();
        SegmentCursor at = new SegmentCursor(window, segment, window.fileBytes());
        while ((next == null || at.nextOffset() < next.baseOffset()) && at.nextOrNull() != null) {}
        if (at.endPosition() > 0 && (next == null || at.lastCrc() == next.previousCrc())) {
          segments.add(
              0, segment.sealed(new Seal(at.nextOffset(), at.endPosition(), at.lastCrc())));
        }
      }
    }
    return segments;
  }

  private void surveySegment(SegmentInfo segment) throws IOException {
    Seal seal = segment.sealOrNull();
    JournalReader.Patches copies = new JournalReader.Patches(journal, segment);
    List<FileWindow.Patch> patches = copies.list;
    // The file position of the last entry that the journal has a copy of.
    long lastCopy = patches.stream().mapToLong(FileWindow.Patch::position).max().orElse(-1);
    // The offset that the segment is known to have reached. For an open segment, that is how far
    // the log has noted its fsyncs, in a small file and in each entry.
    long end = seal == null ? DurableMark.read(directory, segment) : seal.endOffset();
    try (FileWindow window = FileWindow.openRemains(Segment.file(directory, segment), patches)) {
      SegmentCursor at = new SegmentCursor(window, segment, limit(segment, window, patches));
      boolean isDamaged;
      while (true) {
        surveyChain(segment, at);
        end = Math.max(end, seal == null ? Math.max(at.durableMark(), at.nextOffset()) : 0);
        // A chain that stops before that offset, or before an entry that the journal has, ends at
        // damage. Otherwise it ends at the true end of the segment, or at a torn tail.
        isDamaged = at.nextOffset() < end || at.endPosition() <= lastCopy;
        SegmentCursor next = at.afterGapOrNull();
        if (isDamaged) {
          findings.add(
              "its log is damaged at offset " + at.nextOffset() + ", in " + segment.name());
        }
        if (!isDamaged || next == null) { // records after a torn one were never confirmed
          break;
        }
        at = next;
      }
      if (seal == null) {
        // A lost part of the journal may have had newer records: either the journal has a gap now,
        // or an earlier start has left a note about one.
        String cause =
            copies.gap == null ? new IncompleteLogs().causeOrNull(directory) : copies.gap;
        if (cause != null) {
          markEndUnknown("its log " + IncompleteLogs.sentence(cause));
        } else if (isDamaged || JournalReader.hidesEnd(window, at) || isCutShort(window, at)) {
          markEndUnknown("the end of its log is damaged or missing");
        }
      }
    }
    if (end > segment.baseOffset()) {
      epochEnds.merge(segment.epoch(), end, Math::max);
    }
  }

  private static boolean isCutShort(FileWindow window, SegmentCursor at) throws IOException {
    return window.fileBytes() < at.endPosition();
  }

  private void surveyChain(SegmentInfo segment, SegmentCursor at) throws IOException {
    long position = at.endPosition();
    long start = at.nextOffset();
    int crc = at.lastCrc();
    for (LogRecord record = at.nextOrNull(); record != null; record = at.nextOrNull()) {
      epochStart = record.type() == LogRecord.Type.EPOCH_START ? record : epochStart;
    }
    chains.add(new Chain(segment, position, crc, new Stretch(start, at.nextOffset())));
  }

  private void markEndUnknown(String finding) {
    isEndKnown = false;
    findings.add(finding);
  }

  private static long limit(SegmentInfo segment, FileWindow window, List<FileWindow.Patch> patches)
      throws IOException {
    Seal seal = segment.sealOrNull();
    return seal != null
        ? seal.endPosition()
        : patches.stream()
            .mapToLong(patch -> Entry.align(patch.position() + patch.bytes().length))
            .reduce(window.fileBytes(), Math::max);
  }

  /** The damage that was found, in words for people. */
  public List<String> findings() {
    return findings;
  }

  /** False if damage may hide records after {@link #endOffset}. */
  public boolean isEndKnown() {
    return isEndKnown;
  }

  /** The end of the records that the log is known to have had, readable or not. */
  public long endOffset() {
    return epochEnds.lastEntry().getValue();
  }

  /** The epoch of the last record; 0 if it is unknown. */
  public long lastEpoch() {
    return epochEnds.lastKey();
  }

  /** The end offset of each epoch that the log is known to have had. */
  public Map<Long, Long> epochEnds() {
    return Map.copyOf(epochEnds);
  }

  /** The newest readable record that begins an epoch. */
  public @Nullable LogRecord epochStartOrNull() {
    return epochStart;
  }

  /**
   * Returns an offset below which another replica's log has the same records as this one. One
   * leader writes all records of an epoch, so two logs that both have an epoch agree up to the
   * smaller of their two ends of it. Returns 0 if they have no epoch in common.
   */
  public long commonEndOffset(LogSalvager other) {
    return epochEnds.tailMap(0L, false).entrySet().stream()
        .mapToLong(end -> Math.min(end.getValue(), other.epochEnds.getOrDefault(end.getKey(), 0L)))
        .max()
        .orElse(0);
  }

  public List<Stretch> stretches() {
    return chains.stream().map(Chain::offsets).toList();
  }

  /** Visits the records of the {@link #stretches} that have an offset in [from, to). */
  public void read(long from, long to, Consumer<LogRecord> visitor) throws IOException {
    for (Chain chain : chains) {
      long start = chain.offsets.startOffset;
      long end = Math.min(to, chain.offsets.endOffset);
      if (Math.max(from, start) >= end) {
        continue;
      }
      List<FileWindow.Patch> patches = new JournalReader.Patches(journal, chain.segment).list;
      try (FileWindow window =
          FileWindow.openRemains(Segment.file(directory, chain.segment), patches)) {
        long limit = limit(chain.segment, window, patches);
        SegmentCursor at =
            new SegmentCursor(
                window, chain.segment, limit, chain.position, start, chain.previousCrc);
        while (at.nextOffset() < end) {
          LogRecord record = at.nextOrNull();
          if (record == null) {
            throw new IOException(
                Segment.file(directory, chain.segment) + " cannot be read a second time");
          }
          if (record.endOffset() > from) {
            visitor.accept(record);
          }
        }
      }
    }
  }
}
