package io.cairn.replication.metadata;

import io.cairn.files.DurableFiles;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;

/**
 * Reads the Raft log of a quorum member directly from its files, and can rewrite it so that Ratis
 * starts on it. Ratis' own reader stops at the first damage, and misses a file that is cut short.
 * This class collects all intact entries, and reports the damage, for {@link MemberInspection} to
 * judge.
 *
 * <p>A segment file has a header, then entries, then zeros. An entry has its length as a varint,
 * its message, and the CRC32C of both.
 */
final class LogFiles {
  private static final byte[] HEADER = "RaftLog1".getBytes(StandardCharsets.US_ASCII);
  private static final String OPEN = "log_inprogress_";

  private final Path folder;
  private final List<Path> segments;

  /** The intact entries by index. Of two entries with one index, the later term wins. */
  private final NavigableMap<Long, LogEntryProto> entries = new TreeMap<>();

  /** True if the segments are intact, adjoin each other, and contain what their names say. */
  private boolean isRegular = true;

  LogFiles(Path folder, DamageReport findings) throws IOException {
    this.folder = folder;
    segments =
        findings.list(folder).stream()
            .map(LogSegmentPath::matchLogSegment)
            .filter(Objects::nonNull)
            .sorted(Comparator.comparing(LogSegmentPath::getStartEnd))
            .map(LogSegmentPath::getPath)
            .toList();
    for (Path segment : segments) {
      byte[] bytes = findings.readOrNull(segment);
      List<LogEntryProto> found = bytes == null ? List.of() : parse(segment, bytes, findings);
      isRegular &= !found.isEmpty() && continues(segment, found);
      for (LogEntryProto entry : found) {
        entries.merge(entry.getIndex(), entry, (a, b) -> a.getTerm() > b.getTerm() ? a : b);
      }
    }
  }

  private List<LogEntryProto> parse(Path segment, byte[] bytes, DamageReport findings) {
    int end = bytes.length;
    while (end > 0 && bytes[end - 1] == 0) {
      end--;
    }
    int damagedAt = end == 0 ? -1 : Arrays.mismatch(HEADER, Arrays.copyOf(bytes, HEADER.length));
    List<LogEntryProto> found = new ArrayList<>();
    for (int at = HEADER.length; at < end; ) {
      int next = readEntry(bytes, at, found);
      if (next == at && damagedAt < 0) {
        damagedAt = at;
      }
      at = Math.max(next, at + 1);
    }
    if (damagedAt >= 0) {
      isRegular = false;
      findings.add(segment, "is torn or damaged at byte " + damagedAt);
    }
    return found;
  }

  /** Returns the position after the entry, or the same position if no intact entry starts there. */
  private static int readEntry(byte[] bytes, int at, List<LogEntryProto> found) {
    try {
      CodedInputStream in = CodedInputStream.newInstance(bytes, at, bytes.length - at);
      int length = in.readRawVarint32();
      int start = at + in.getTotalBytesRead();
      if (length <= 0
          || length > bytes.length - start - Integer.BYTES
          || !RaftHardState.isIntact(bytes, at, start + length)) {
        return at;
      }
      found.add(LogEntryProto.parseFrom(ByteBuffer.wrap(bytes, start, length)));
      return start + length + Integer.BYTES;
    } catch (IOException malformed) {
      return at;
    }
  }

  private boolean continues(Path segment, List<LogEntryProto> found) {
    long first = found.getFirst().getIndex();
    boolean isLast = segment.equals(segments.getLast());
    return (entries.isEmpty() || entries.lastKey() + 1 == first)
        && (segment.endsWith(closedName(found)) || (isLast && segment.endsWith(OPEN + first)));
  }

  private static String closedName(List<LogEntryProto> run) {
    long first = run.getFirst().getIndex();
    return "log_" + first + "-" + (first + run.size() - 1);
  }

  NavigableMap<Long, LogEntryProto> entries() {
    return entries;
  }

  /** Returns the entries that follow an index without a gap. */
  List<LogEntryProto> after(long index) {
    List<LogEntryProto> run = new ArrayList<>();
    long term = 0;
    for (LogEntryProto entry : entries.tailMap(index, false).values()) {
      if (entry.getIndex() != index + 1 + run.size() || entry.getTerm() < term) {
        break;
      }
      term = entry.getTerm();
      run.add(entry);
    }
    return run;
  }

  /**
   * Makes sure that Ratis finds the entries {@link #after} the snapshot on disk. An irregular log
   * gets them in one new segment, so a crash at any step loses none.
   *
   * @param mayBeUnsynced true if the last entries may be only in the page cache, after a failed
   *     fsync
   * @return the segments that must be removed before Ratis starts
   */
  List<Path> prepare(long snapshotIndex, boolean mayBeUnsynced) throws IOException {
    List<LogEntryProto> kept = after(snapshotIndex);
    if (isRegular
        && !mayBeUnsynced
        && !entries.isEmpty()
        && entries.lastKey() == snapshotIndex + kept.size()) {
      DurableFiles.fsync(segments.getLast()); // a killed process may not have done so
      return List.of();
    }
    List<Path> replaced = new ArrayList<>(segments);
    if (!kept.isEmpty()) {
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      bytes.write(HEADER);
      for (LogEntryProto entry : kept) {
        ByteArrayOutputStream delimited = new ByteArrayOutputStream();
        entry.writeDelimitedTo(delimited);
        bytes.write(RaftHardState.checked(delimited.toByteArray()).array());
      }
      Path segment = folder.resolve(closedName(kept));
      DurableFiles.write(segment, ByteBuffer.wrap(bytes.toByteArray()));
      replaced.remove(segment);
    }
    return List.copyOf(replaced);
  }
}
