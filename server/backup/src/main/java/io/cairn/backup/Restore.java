package io.cairn.backup;

import com.google.common.primitives.Bytes;
import io.cairn.api.KeyRanges;
import io.cairn.backup.BackupDirectory.Choice;
import io.cairn.backup.BackupDirectory.Hold;
import io.cairn.backup.BackupListener.Meter;
import io.cairn.backup.BackupListener.Stage;
import io.cairn.backup.files.BackupOrigin;
import io.cairn.backup.files.BadFileException;
import io.cairn.backup.files.Gap;
import io.cairn.backup.files.StoredCut;
import io.cairn.backup.legacy.Migration;
import io.cairn.client.CairnClient;
import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.v1.Limits;
import io.cairn.v1.UnfinishedRestore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Restores one restore point (<i>cut</i>) into a running cluster, for {@code cairn restore}. It
 * works in two steps. {@link #plan} chooses the cut, verifies its files and counts its keys,
 * without changing any key. {@link #write} then reads the files again, shard by shard, and changes
 * the cluster.
 *
 * <p>The cluster records each unfinished restore ({@link RestoreNote}). If an interrupted restore
 * is repeated with {@code --replace}, it takes the same cut and skips the keys that are already in
 * place.
 */
public final class Restore implements AutoCloseable {

  /**
   * The operator's choices.
   *
   * @param time selects the newest cut at or before this time; null for the newest of all
   * @param keys the range to restore, before any prefix is replaced
   * @param replace true to delete first the keys that the cluster has in the range
   * @param keepExpired true to give each key the time to live that it had left at the cut
   * @param lowerVersions true to allow lower versions than in the backup
   * @param oldPrefix a common prefix of {@code keys}, which {@code newPrefix} replaces
   * @param newPrefix empty to restore the keys under their original names
   * @param scratch the directory for temporary files
   */
  public record Request(
      @Nullable Instant time,
      Range keys,
      boolean replace,
      boolean keepExpired,
      boolean lowerVersions,
      Key oldPrefix,
      Key newPrefix,
      Path scratch) {

    public Request(
        @Nullable Instant time,
        Range keys,
        boolean replace,
        boolean keepExpired,
        boolean lowerVersions) {
      this(
          time,
          keys,
          replace,
          keepExpired,
          lowerVersions,
          Key.EMPTY,
          Key.EMPTY,
          Path.of(System.getProperty("java.io.tmpdir")));
    }

    public Request into(Key from, Key to) {
      return new Request(time, keys, replace, keepExpired, lowerVersions, from, to, scratch);
    }

    public Request scratch(Path directory) {
      return new Request(
          time, keys, replace, keepExpired, lowerVersions, oldPrefix, newPrefix, directory);
    }

    boolean isMoved() {
      return newPrefix.length() > 0;
    }

    boolean comparesVersions() {
      return !lowerVersions && !isMoved();
    }

    /** Returns the name that a key of the backup gets in the cluster. */
    byte[] moved(byte[] key) {
      if (!isMoved()) {
        return key;
      }
      return Bytes.concat(
          newPrefix.toByteArray(), Arrays.copyOfRange(key, oldPrefix.length(), key.length));
    }

    Range moved(Range range) {
      byte[] end = range.end().toByteArray();
      boolean endsPrefix = Arrays.equals(end, KeyRanges.endOfPrefix(oldPrefix.toByteArray()));
      return new Range(
          Key.of(moved(range.start().toByteArray())),
          Key.of(endsPrefix ? KeyRanges.endOfPrefix(newPrefix.toByteArray()) : moved(end)));
    }
  }

  private static final Range ALL_KEYS = new Range(Key.EMPTY, Key.EMPTY);

  private final CairnClient client;
  private final Request request;
  private final BackupClock clock;
  private final BackupListener listener;

  /** The identity of the destination cluster when the restore was planned. */
  private final BackupOrigin cluster;

  private final RestoreNote note;
  private final CutSelection selection;
  private final Destination destination;
  private final CutKeys cutKeys;
  private final RestoreTransfer transfer;

  /** Keeps the backup from being deleted while this restore reads it. */
  private final Hold hold;

  private final boolean continues;
  private long keysToDelete;
  private long keysToWrite;

  private Restore(BackupDirectory directory, CairnClient client, Request request)
      throws IOException {
    this.client = client;
    this.request = request;
    clock = directory.clock();
    listener = directory.listener();
    cluster = BackupOrigin.of(client.describe());
    note = new RestoreNote(client, request);
    UnfinishedRestore repeated = note.repeated().orElse(null);
    continues = repeated != null && request.replace;
    Choice choice = select(directory, request, repeated);
    selection = new CutSelection(choice, request.keys);
    destination =
        new Destination(
            client,
            request.moved(request.keys),
            selection.covered().ranges().stream().map(request::moved).toList());
    cutKeys = new CutKeys(selection, request.scratch, listener);
    transfer =
        new RestoreTransfer(
            client, request, selection, cutKeys, destination, this::expiryClockMillis, fillsGaps());
    hold = directory.hold(choice.file().run());
  }

  private static Choice select(
      BackupDirectory directory, Request request, @Nullable UnfinishedRestore repeated)
      throws IOException {
    if (repeated == null) {
      return directory.choose(request.time, request.keys);
    }
    Optional<Choice> same = directory.find(repeated.getRun(), repeated.getCutTimeMillis());
    if (same.isEmpty()) {
      throw refusal(
          "An unfinished restore of these keys took the cut of "
              + Times.text(repeated.getCutTimeMillis())
              + ", which "
              + directory.place()
              + " does not have. Choose another cut with a new --to-time, or run `cairn backup dismiss restore` first.");
    }
    directory
        .listener()
        .say("A restore of these keys is unfinished, so this one takes the same cut.");
    return same.get();
  }

  /**
   * Makes an empty data directory whose versions begin above those of a cut.
   *
   * @param time as in a {@link Request}
   */
  public static void prepare(
      BackupDirectory directory, @Nullable Instant time, Path dataDirectory, int nodeId)
      throws IOException {
    try {
      List<Span> spans = directory.choose(time, ALL_KEYS).cut().bounds().spans();
      Migration.createEmpty(
          dataDirectory,
          nodeId,
          spans.stream().mapToLong(span -> span.bound().offset()).max().orElse(0));
    } catch (BadFileException bad) {
      throw refusal(bad);
    }
  }

  /**
   * Chooses the cut, reads all its files, and reports the plan to the directory's listener.
   *
   * @throws BackupException if the restore can be known to fail
   */
  public static Restore plan(BackupDirectory directory, CairnClient client, Request request)
      throws IOException, InterruptedException {
    try {
      Restore restore = new Restore(directory, client, request);
      try {
        restore.describeCut();
        restore.checkCluster();
        restore.verifyCut();
        restore.countKeys();
        return restore;
      } catch (Throwable failed) {
        restore.close();
        throw failed;
      }
    } catch (BadFileException bad) {
      throw refusal(bad);
    }
  }

  private void describeCut() {
    listener.say(PlanText.cut(selection, clock.millis()));
    if (request.time != null && request.time.isAfter(clock.instant())) {
      listener.say("Warning: --to-time " + request.time + " is in the future.");
    }
    listener.say(PlanText.origin(cut().origin(), cluster));
    List<Gap> gaps = selection.gaps();
    gaps.forEach(gap -> listener.say(PlanText.gap(gap)));
    if (cut().number() == 0) {
      listener.say("An earlier release made it, which recorded no gaps of a salvage.");
    } else if (gaps.isEmpty()) {
      listener.say(cut().gaps().isEmpty() ? "It has no gaps." : "It has no gaps in this range.");
    }
  }

  private void checkCluster() {
    checkEmpty();
    if (request.comparesVersions() && destination.wouldLowerVersions(selection.spans())) {
      throw refusal(
          "This cluster would give the keys lower versions than they had, and locks lower tokens."
              + " Start it from a directory that --prepare has made, or give --lower-versions.");
    }
  }

  private void checkEmpty() {
    if (!request.replace && destination.hasKeys()) {
      String where = request.moved(request.keys).equals(ALL_KEYS) ? "" : " in this range";
      throw refusal("The cluster has keys" + where + "; --replace deletes them first.");
    }
  }

  private void verifyCut() throws IOException, InterruptedException {
    cutKeys.verify();
    if (!cutKeys.hasPuts() && !request.keys.equals(ALL_KEYS)) {
      throw refusal("The backup has no key in this range.");
    }
  }

  private void countKeys() throws IOException, InterruptedException {
    RestoreTransfer.Count count = transfer.count();
    keysToWrite = count.keys();
    long expired = count.expired();
    long keysInGaps = cutKeys.putsInGaps();
    Limits limits = client.describe().getLimits();
    checkLimit("key", count.longestKeyBytes(), limits.getMaxKeyBytes());
    checkLimit("value", count.longestValueBytes(), limits.getMaxValueBytes());
    keysToDelete = request.replace ? destination.countKeys() : 0;
    if (keysInGaps > 0) {
      listener.say(
          "Warning: the cut has "
              + keys(keysInGaps)
              + " in MISSING ranges. They may be old or deleted ones, "
              + (fillsGaps()
                  ? "and are written where the cluster lacks them."
                  : "and are left out. --into restores them under another prefix."));
    }
    if (expired > 0 && !request.keepExpired) {
      listener.say(
          "Expired since the cut: " + keys(expired) + ". --keep-expired restores them too.");
    }
    listener.say(
        "Plan for %s: delete %s, write %s."
            .formatted(
                PlanText.range(request.moved(request.keys)),
                keys(keysToDelete),
                keys(keysToWrite)));
    if (keysToWrite == 0 || keysToWrite < keysToDelete / 2) {
      listener.say(
          "Warning: the cut has "
              + (keysToWrite == 0 ? "no key to write" : "far fewer keys than the cluster")
              + ". If it is from after a loss, --to-time chooses an earlier one.");
    }
  }

  /**
   * True if keys that a salvage found in a {@code MISSING} range are written where the cluster
   * lacks them. They may be outdated, so restoring them in place into the salvaged cluster itself
   * would undo that cluster's deletes.
   */
  private boolean fillsGaps() {
    return request.isMoved() || !cluster.continues(cut().origin());
  }

  /** Returns the time from which each key's remaining TTL is calculated. */
  private long expiryClockMillis() {
    return request.keepExpired ? cut().timeMillis() : clock.millis();
  }

  private static void checkLimit(String what, int longest, int limit) {
    if (longest > limit) {
      throw refusal(
          String.format(
              Locale.ROOT,
              "The backup has a %s of %,d bytes, and this cluster allows %,d: raise limits.max-%s.",
              what,
              longest,
              limit,
              what));
    }
  }

  private static BackupException refusal(BadFileException bad) {
    return refusal(
        bad.getMessage()
            + ". `cairn backup list --verify` checks all runs, and --to-time chooses an"
            + " earlier cut.");
  }

  private static BackupException refusal(String sentence) {
    return new BackupException(sentence + " Nothing was written.");
  }

  /** Returns a number of keys in words, such as "1,000 keys". */
  public static String keys(long count) {
    return count == 1 ? "1 key" : String.format(Locale.ROOT, "%,d keys", count);
  }

  public StoredCut cut() {
    return selection.cut();
  }

  /** True if the cut may lack keys or writes in the restored range. */
  public boolean hasGaps() {
    return !selection.gaps().isEmpty();
  }

  /** True if this repeats an unfinished restore, whose cut it takes. */
  public boolean continues() {
    return continues;
  }

  public long keysToDelete() {
    return keysToDelete;
  }

  public long keysToWrite() {
    return keysToWrite;
  }

  /**
   * Returns advice for after a failure. It names the cut's time, so it also works for a cluster
   * that keeps no record of unfinished restores.
   */
  public String howToRepeat() {
    return "Repeat it with --replace --to-time " + Times.text(cut().timeMillis()) + ".";
  }

  /**
   * Writes the cut to the cluster. After a failure the range may be incomplete.
   *
   * @return the number of keys restored: those of the plan that have not expired since
   * @throws BackupException if another restore has taken over any of the keys
   */
  public long write() throws IOException, InterruptedException {
    if (!isSameCluster()) {
      throw refusal("Another cluster has taken the place of the one in the plan.");
    }
    checkEmpty();
    note.begin(selection);
    checkEmpty(); // again, because an earlier restore could write until now
    if (request.replace && !continues) {
      for (Range range : destination.ranges()) {
        newWriter().clear(range);
      }
    }
    split();
    long written;
    try (Meter meter = listener.begin(Stage.RESTORE, keysToWrite)) {
      written = transfer.write(continues, this::newWriter, meter);
    }
    if (continues) {
      listener.say(
          "Already in place, and not written again: " + keys(transfer.keysInPlace()) + ".");
    }
    if (!isSameCluster()) {
      throw new IOException("Another cluster has taken the place of the one in the plan");
    }
    note.end();
    return written;
  }

  private RestoreWriter newWriter() {
    return new RestoreWriter(
        client,
        note,
        cutKeys.lanes(),
        this::expiryClockMillis,
        refusal -> listener.say("Waiting for the cluster. " + refusal.getMessage()));
  }

  private boolean isSameCluster() {
    return BackupOrigin.of(client.describe()).continues(cluster);
  }

  /** Pre-splits the cluster at the backup's shard boundaries, to spread the writes. */
  private void split() throws InterruptedException {
    if (!request.isMoved() && destination.canSpread()) {
      List<Span> spans = selection.spans();
      try (Meter meter = listener.begin(Stage.SPLIT, spans.size())) {
        if (!destination.splitAt(spans, meter::update)) {
          listener.say(
              "The cluster did not make all shards of the backup. It splits them as they grow.");
        }
      }
    }
  }

  /** Frees the scratch files, and lets the run be deleted. */
  @Override
  public void close() {
    cutKeys.close();
    hold.close();
  }
}
