package io.cairn.node.data;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.cairn.api.FeedCursors;
import io.cairn.files.CheckedText;
import io.cairn.peer.v1.BackupNote;
import io.cairn.peer.v1.BackupNoteList;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.v1.BackupStatus;
import io.cairn.v1.BackupsRequest;
import io.cairn.v1.KeyRange;
import io.cairn.v1.LastCut;
import io.cairn.v1.UnfinishedRestore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's record of its cluster's backups and restores, kept in the file {@code backup-notes}.
 * A <i>note</i> is the newest fact about one <i>subject</i>: the last stored restore point
 * (<i>cut</i>), the restore of one key range, or the id that the cluster had as a standalone node.
 *
 * <p>Each note has a <i>stamp</i>, a logical time that is higher than all stamps that its author
 * knew. Of two notes about one subject, the higher stamp wins, so the nodes can exchange their
 * notes and merge them in any order. A finished subject keeps an <i>ended</i> note as a tombstone,
 * which wins over the older notes that other nodes may still have.
 *
 * <p>The note of a restore also records its <i>lease</i>, the right to write its keys. A lease is
 * named by a random number that the restore command chooses, and 0 stands for none. Of restores
 * whose keys overlap, only the one that began last holds its lease, so all nodes agree on the
 * holder even if two began at once. For this comparison the restore inside a note has a second
 * stamp: the one at which it began, which stays the same when the note changes.
 *
 * <p>Thread-safe, except that one thread at a time calls {@link #save}. Only that method waits for
 * the disk.
 */
public final class BackupNotes {
  private static final Logger LOG = LoggerFactory.getLogger(BackupNotes.class);

  /** The maximum number of unfinished restores, and also of ended notes that are kept. */
  public static final int MAX_RESTORES = 64;

  /** A continuous backup is overdue after two of its intervals plus this time. */
  private static final long GRACE_MILLIS = Duration.ofMinutes(10).toMillis();

  /** A backup without an interval is assumed to run daily, and is overdue after this time. */
  private static final long NIGHTLY_MILLIS = Duration.ofHours(26).toMillis();

  private static final Comparator<BackupNote> NEWEST_FIRST =
      Comparator.comparingLong(BackupNote::getStamp)
          .reversed()
          .thenComparing(BackupNote::toByteString, ByteString.unsignedLexicographicalComparator());

  private final Path file;
  private final InstantSource clock;

  /** Sorted by stamp, the newest first. */
  private volatile List<BackupNote> notes = List.of();

  /** The notes that the file holds. */
  private List<BackupNote> saved;

  /**
   * Reads the file in a data directory. A damaged file counts as empty, so the node still starts.
   */
  public BackupNotes(Path directory, InstantSource clock) {
    this.file = directory.resolve("backup-notes");
    this.clock = clock;
    try {
      if (Files.exists(file)) {
        notes =
            BackupNoteList.parseFrom(Base64.getDecoder().decode(CheckedText.read(file)))
                .getNotesList();
      }
    } catch (IOException | IllegalArgumentException damaged) {
      LOG.warn(
          "The notes about backups in {} are lost, unless another node has them: {}",
          file,
          damaged.toString());
    }
    saved = notes;
  }

  /** Notes the id of a standalone node that joins a cluster, because its backups have that id. */
  static void saveFormerId(Path directory, String clusterId) throws IOException {
    BackupNotes own = new BackupNotes(directory, InstantSource.system());
    own.add(BackupNote.newBuilder().setFormerClusterId(clusterId));
    own.save();
  }

  public List<BackupNote> all() {
    return notes;
  }

  /**
   * Merges other notes into this node's. Keeps the newest note of each subject, but of the ended
   * notes only the newest {@link #MAX_RESTORES}.
   */
  public synchronized void merge(List<BackupNote> others) {
    List<BackupNote> merged = new ArrayList<>();
    Set<Object> subjects = new HashSet<>();
    int ended = 0;
    for (BackupNote note :
        Stream.concat(notes.stream(), others.stream()).sorted(NEWEST_FIRST).toList()) {
      boolean isNewest =
          subjects.add(note.hasRestore() ? note.getRestore().getKeys() : note.getSubjectCase());
      if (isNewest && (!note.getEnded() || ended++ < MAX_RESTORES)) {
        merged.add(note);
      }
    }
    notes = List.copyOf(merged);
  }

  /** Makes the change in memory. Returns false if there would be too many unfinished restores. */
  public synchronized boolean apply(BackupsRequest request) {
    switch (request.getChangeCase()) {
      case STORED_CUT ->
          add(
              BackupNote.newBuilder()
                  .setCut(withoutUnknownFields(request.getStoredCut()))
                  .setTimeMillis(clock.millis() - request.getStoredCut().getAgeMillis()));
      case DISMISS_CUT -> end(note -> note.hasCut() && request.getDismissCut());
      case BEGIN_RESTORE -> {
        return begin(request);
      }
      case END_RESTORE -> endRestores(request.getEndRestore(), request.getLease());
      case CHANGE_NOT_SET -> {}
    }
    return true;
  }

  /** Drops unknown fields, whose size nobody has checked. */
  private static LastCut.Builder withoutUnknownFields(LastCut cut) {
    return cut.toBuilder().setUnknownFields(UnknownFieldSet.getDefaultInstance());
  }

  /**
   * Notes that a restore begins, which grants its lease. Returns false if there would be too many
   * unfinished restores.
   *
   * <p>The request's <i>planned stamp</i> is the newest stamp that the restore command saw when it
   * was planned. If a restore of any of its keys has begun since then, the request changes nothing.
   */
  private boolean begin(BackupsRequest request) {
    UnfinishedRestore restore = request.getBeginRestore();
    Range range = FeedCursors.range(restore.getKeys());
    if (request.hasPlannedStamp()
        && notes.stream().anyMatch(note -> beganAfter(note, request.getPlannedStamp(), range))) {
      return true; // a repeated request, or one that another restore has overtaken
    }
    KeyRange keys =
        KeyRange.newBuilder()
            .setStart(ByteString.copyFrom(range.start().toByteArray()))
            .setEnd(ByteString.copyFrom(range.end().toByteArray()))
            .build();
    long others =
        status().getUnfinishedRestoresList().stream()
            .filter(one -> !one.getKeys().equals(keys))
            .count();
    if (others >= MAX_RESTORES) {
      return false;
    }
    add(
        BackupNote.newBuilder()
            .setTimeMillis(clock.millis())
            .setRestore(
                restore.toBuilder()
                    .setKeys(keys)
                    .setLease(request.getLease())
                    .setStamp(nextStamp())
                    .setUnknownFields(UnknownFieldSet.getDefaultInstance())));
    return true;
  }

  /** True if the note is about a restore that overlaps the keys, and began after the stamp. */
  private static boolean beganAfter(BackupNote note, long stamp, Range keys) {
    long began = note.getRestore().getStamp();
    if (began == 0 && !note.getEnded()) {
      began = note.getStamp(); // releases before 0.6 did not record when it began
    }
    return note.hasRestore()
        && began > stamp
        && FeedCursors.range(note.getRestore().getKeys()).overlaps(keys);
  }

  /**
   * True if, as far as these notes tell, an unfinished restore has this lease, and no other restore
   * of any of its keys began at the same stamp or later.
   */
  public boolean holds(long lease) {
    List<BackupNote> present = notes;
    for (BackupNote own : present) {
      if (lease != 0 && !own.getEnded() && own.getRestore().getLease() == lease) {
        Range keys = FeedCursors.range(own.getRestore().getKeys());
        long before = own.getRestore().getStamp() - 1; // after a tie, neither holds
        return present.stream()
            .noneMatch(
                other -> other.getRestore().getLease() != lease && beganAfter(other, before, keys));
      }
    }
    return false;
  }

  /**
   * Ends the restores that lie within these keys. A request that names a lease does so only while
   * that lease is held.
   */
  private void endRestores(KeyRange keys, long lease) {
    if (lease != 0 && !holds(lease)) {
      return;
    }
    // A lease counts as revoked only while the note of a later, overlapping restore exists, and
    // merge() eventually drops ended notes. So first erase the revoked leases from their own notes,
    // or they would become valid again.
    for (BackupNote note : notes) {
      long granted = note.getRestore().getLease();
      if (granted != 0 && !note.getEnded() && !holds(granted)) {
        add(note.toBuilder().setRestore(note.getRestore().toBuilder().clearLease()));
      }
    }
    end(note -> note.hasRestore() && covers(keys, note.getRestore().getKeys()));
  }

  private static boolean covers(KeyRange outer, KeyRange inner) {
    Range range = FeedCursors.range(outer);
    return range.hull(FeedCursors.range(inner)).equals(range);
  }

  private void end(Predicate<BackupNote> which) {
    for (BackupNote note : notes) {
      if (!note.getEnded() && which.test(note)) {
        add(note.toBuilder().setEnded(true));
      }
    }
  }

  private void add(BackupNote.Builder note) {
    merge(List.of(note.setStamp(Math.max(nextStamp(), note.getRestore().getStamp())).build()));
  }

  /**
   * Returns a stamp above all known ones. The clock therefore only decides between notes whose
   * authors did not know of each other.
   */
  private long nextStamp() {
    return Math.max(newestStamp() + 1, clock.millis());
  }

  /** Returns the stamp of the last change; 0 for none. */
  public long newestStamp() {
    List<BackupNote> present = notes;
    return present.isEmpty() ? 0 : present.getFirst().getStamp();
  }

  /** Writes the notes if they have changed. When this returns, they are on disk. */
  public void save() throws IOException {
    List<BackupNote> present = notes;
    if (!present.equals(saved)) {
      byte[] bytes = BackupNoteList.newBuilder().addAllNotes(present).build().toByteArray();
      CheckedText.write(file, Base64.getEncoder().encodeToString(bytes));
      saved = present;
    }
  }

  /** Returns the notes as clients see them, the newest restore first. */
  public BackupStatus status() {
    BackupStatus.Builder status = BackupStatus.newBuilder();
    for (BackupNote note : notes) {
      if (note.getEnded()) {
        continue;
      }
      // A note with a future date counts as old, so that a wrong clock cannot suppress the alert.
      long ageMillis = Math.abs(clock.millis() - note.getTimeMillis());
      switch (note.getSubjectCase()) {
        case CUT ->
            status.setLastCut(
                note.getCut().toBuilder()
                    .setAgeMillis(ageMillis)
                    .setOverdue(ageMillis > overdueAfterMillis(note.getCut())));
        case RESTORE -> {
          long lease = note.getRestore().getLease();
          status.addUnfinishedRestores(
              note.getRestore().toBuilder()
                  .setAgeMillis(ageMillis)
                  .setLease(holds(lease) ? lease : 0));
        }
        case FORMER_CLUSTER_ID -> status.setFormerClusterId(note.getFormerClusterId());
        case SUBJECT_NOT_SET -> {}
      }
    }
    return status.build();
  }

  private static long overdueAfterMillis(LastCut cut) {
    return cut.getIntervalMillis() == 0
        ? NIGHTLY_MILLIS
        : 2 * cut.getIntervalMillis() + GRACE_MILLIS;
  }
}
