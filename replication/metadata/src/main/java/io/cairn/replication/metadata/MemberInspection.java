package io.cairn.replication.metadata;

import io.cairn.files.DurableFiles;
import io.cairn.replication.metadata.RaftHardState.Mark;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.Nullable;

/**
 * Checks all Raft files of a member of the metadata quorum, without changing them. Before each
 * start of Ratis, {@link RatisSupervisor} asks it whether the member may take part, and then lets
 * it {@link #prepare} the files.
 *
 * <p>Raft is safe only if a member never forgets a vote or an entry that it has acknowledged.
 * Ratis' own files cannot show that they are complete, so Cairn keeps a checksummed {@link
 * RaftHardState} next to them. Its <i>mark</i>, in the file {@code promises}, has the member's
 * newest term and the last index that it may have acknowledged. A second file has a copy of the
 * Raft configuration, which is the list of members.
 *
 * <p>The member is <i>whole</i> if the intact parts of its snapshots and log reach the mark. The
 * rest can then be dropped, whether it is torn or damaged. If the mark is missing or out of date,
 * as after a release that did not write it, nobody knows what was acknowledged, and no part of the
 * log may be dropped.
 */
final class MemberInspection {
  private static final Pattern VOTE = Pattern.compile("(?m)^term=([0-9]{1,18})\r?\n");

  private final MemberFolder folder;
  private final DamageReport findings = new DamageReport();
  private final SnapshotFiles snapshots;
  private final LogFiles log;

  /** The Raft configuration with which Ratis must start; null if none was found. */
  private final @Nullable LogEntryProto members;

  /** The newest term in any of the files, and the last index that is readable without a gap. */
  private final Mark recoveredMark;

  private final boolean isWhole;

  /** True if the log has entries beyond the last one that is known to have been fsynced. */
  private final boolean mayBeUnsynced;

  private final boolean hasPromises;

  MemberInspection(MemberFolder folder) throws IOException {
    this.folder = folder;
    Path markFile = folder.root().resolve(RaftHardState.MARK);
    byte[] markBytes = findings.readOrNull(markFile); // first, because the log may be growing
    Mark mark = markBytes == null ? null : Mark.parseOrNull(markBytes);
    hasPromises = markBytes != null && !Mark.NONE.equals(mark);
    snapshots = new SnapshotFiles(folder.group(), findings);
    int beforeLog = findings.all().size();
    log = new LogFiles(folder.log(), findings);
    boolean isLogIntact = findings.all().size() == beforeLog;
    long snapshotIndex = snapshots.end().getIndex();
    long lastIndex = snapshotIndex + log.after(snapshotIndex).size();
    long logTerm =
        log.entries().values().stream()
            .mapToLong(LogEntryProto::getTerm)
            .reduce(snapshots.end().getTerm(), Math::max);
    long votedTerm = readTerm(logTerm);
    members = readMembers(snapshotIndex);

    boolean hasEntries;
    boolean hasTerm = true;
    if (mark != null && mark.term() >= logTerm) { // else an earlier release has run since
      hasEntries = lastIndex >= mark.lastIndex();
    } else {
      findings.add(markFile, "is missing, damaged or out of date");
      boolean isNew = members == null && logTerm == 0 && !Files.exists(folder.vote());
      boolean isAlone = members != null && members.getConfigurationEntry().getPeersCount() == 1;
      // Without a mark, the log must have no damage and no gap. It must not be empty either, if
      // Ratis has recorded a configuration.
      hasEntries =
          isLogIntact
              && log.entries().higherKey(lastIndex) == null
              && (lastIndex >= 0 || !Files.exists(folder.members()));
      // Only Ratis' own file then knows the term of the last vote. A member that has never run, or
      // is the only one, can do without it.
      hasTerm = votedTerm >= logTerm || isNew || isAlone;
    }
    if (!hasEntries) {
      findings.add(
          folder.group(), "lacks the agreed changes from number " + (lastIndex + 1) + " on");
    }
    mayBeUnsynced = mark != null && lastIndex > mark.lastIndex();
    isWhole = hasEntries && hasTerm && (members != null || snapshotIndex < 0);
    recoveredMark =
        new Mark(Math.max(Math.max(votedTerm, logTerm), mark == null ? 0 : mark.term()), lastIndex);
  }

  /**
   * Returns the term in Ratis' file with the term and the vote, or -1. Reports the file as damaged
   * if it has no vote, or an older term than the log and the snapshot have.
   */
  private long readTerm(long logTerm) throws IOException {
    byte[] bytes = findings.readOrNull(folder.vote());
    String text = bytes == null ? "" : new String(bytes, StandardCharsets.ISO_8859_1);
    Matcher line = VOTE.matcher(text);
    long term = line.find() ? Long.parseLong(line.group(1)) : -1;
    if (term < logTerm || !text.contains("votedFor=")) {
      findings.add(folder.vote(), "has lost the term and the vote");
    }
    return term;
  }

  /**
   * Returns the configuration with which Ratis must start; the log may have later ones.
   *
   * <p>Two sources have checksums: the copy in the hard state, and the log's entries up to the
   * snapshot. The newest of these is {@code best}. Ratis' own file has no checksum ({@code
   * unchecked}), so it is used only in two cases. In the first, the log has the same entry, and
   * {@code best} is not newer. In the second there is a snapshot, which may have replaced that
   * entry, and either there is no other source, or the log lacks the entry and it {@link #follows}
   * {@code best}.
   */
  private @Nullable LogEntryProto readMembers(long snapshotIndex) throws IOException {
    Path copyFile = folder.root().resolve(RaftHardState.MEMBERS);
    byte[] copyBytes = findings.readOrNull(copyFile);
    LogEntryProto best =
        copyBytes == null ? null : parseOrNull(RaftHardState.contentOrNull(copyBytes));
    if (best == null && (copyBytes != null || snapshotIndex >= 0)) {
      findings.add(copyFile, "is missing or damaged");
    }
    for (LogEntryProto entry : log.entries().headMap(snapshotIndex, true).values()) {
      if (entry.hasConfigurationEntry() && (best == null || entry.getIndex() > best.getIndex())) {
        best = entry;
      }
    }
    byte[] bytes = findings.readOrNull(folder.members());
    LogEntryProto unchecked = bytes == null ? null : parseOrNull(ByteBuffer.wrap(bytes));
    if (unchecked != null) {
      LogEntryProto logged = log.entries().get(unchecked.getIndex());
      if (unchecked.equals(logged)) {
        return best != null && best.getIndex() > unchecked.getIndex() ? best : unchecked;
      }
      if (snapshotIndex >= 0 && (best == null || (logged == null && follows(unchecked, best)))) {
        return unchecked;
      }
    }
    if (!Objects.equals(unchecked, best) || (best == null && snapshotIndex >= 0)) {
      findings.add(folder.members(), "is missing or damaged");
    }
    return best;
  }

  /**
   * True if the first entry is a later configuration, which differs in more than its index. Our
   * checksummed copy can be behind Ratis' file, because an earlier release does not update the
   * copy.
   */
  private static boolean follows(LogEntryProto later, LogEntryProto earlier) {
    return later.getIndex() > earlier.getIndex()
        && !later.toBuilder().setIndex(earlier.getIndex()).build().equals(earlier);
  }

  private static @Nullable LogEntryProto parseOrNull(@Nullable ByteBuffer bytes) {
    try {
      LogEntryProto entry = bytes == null ? null : LogEntryProto.parseFrom(bytes);
      return entry != null && entry.hasConfigurationEntry() ? entry : null;
    } catch (IOException malformed) {
      return null;
    }
  }

  /** Returns a sentence for each damaged or missing file. */
  List<String> findings() {
    return findings.all();
  }

  /**
   * True if the member has a {@link RaftHardState} that is not blank, even a damaged one. False for
   * a new member and after an earlier release, when some files are expected to be missing.
   */
  boolean hasPromises() {
    return hasPromises;
  }

  boolean isWhole() {
    return isWhole;
  }

  long snapshotIndex() {
    return snapshots.end().getIndex();
  }

  /**
   * Prepares the files of a whole member for Ratis. The member is still whole after a crash at any
   * step.
   *
   * <p>Ratis' record of the vote has no checksum, so it cannot be trusted. It is replaced by a vote
   * for this member itself in the newest term. Whomever the member has really voted for, it then
   * gives no further vote to another candidate in that term.
   */
  void prepare(int nodeId, RaftHardState hardState) throws IOException {
    DurableFiles.createDirectory(folder.log());
    DurableFiles.write(
        folder.vote(), "term=" + recoveredMark.term() + "\nvotedFor=" + nodeId + "\n");
    if (members == null) {
      DurableFiles.delete(folder.members());
    } else {
      DurableFiles.write(folder.members(), ByteBuffer.wrap(members.toByteArray()));
    }
    List<Path> unusable = new ArrayList<>(snapshots.prepare());
    unusable.addAll(log.prepare(snapshotIndex(), mayBeUnsynced));
    hardState.reset(recoveredMark, members);
    folder.setAside(unusable);
  }
}
