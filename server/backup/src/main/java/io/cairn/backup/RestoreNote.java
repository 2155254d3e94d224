package io.cairn.backup;

import com.google.common.base.Ascii;
import io.cairn.api.KeyRanges;
import io.cairn.api.Positions;
import io.cairn.client.CairnClient;
import io.cairn.client.Tuple;
import io.cairn.client.Txn;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.v1.BackupStatus;
import io.cairn.v1.BackupsRequest;
import io.cairn.v1.KeyRange;
import io.cairn.v1.UnfinishedRestore;
import java.security.SecureRandom;
import java.util.Comparator;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Creates, checks and removes the cluster's record of an unfinished {@link Restore}, called its
 * <i>note</i>. The cluster keeps the note because the backup directory may be read-only, and the
 * restore may be repeated from another machine.
 *
 * <p>The note is also a lease on the restored keys. Every write of the restore carries the lease's
 * id, and the nodes refuse those writes once another restore of any of the keys has begun.
 */
final class RestoreNote {

  private static final int MAX_OPTIONS_CHARS = 1000;

  private final CairnClient client;
  private final Restore.Request request;

  /** The range that the restore writes in the cluster. */
  private final KeyRange keys;

  /** The random id of this restore's lease; never 0. */
  private final long lease = new SecureRandom().nextLong() | 1;

  /** The notes of all unfinished restores at the time when this one was planned. */
  private final BackupStatus planned;

  RestoreNote(CairnClient client, Restore.Request request) {
    this.client = client;
    this.request = request;
    keys = Positions.toWire(request.moved(request.keys()));
    planned = client.backups(BackupsRequest.getDefaultInstance());
  }

  /**
   * Returns the unfinished restore that this one repeats: the newest whose range includes all of
   * this restore's keys. Returns nothing if this restore has a {@code --to-time} that the
   * unfinished one did not have.
   */
  Optional<UnfinishedRestore> repeated() {
    Range written = rangeOf(keys);
    return planned.getUnfinishedRestoresList().stream()
        .filter(note -> rangeOf(note.getKeys()).and(written).equals(written))
        .min(Comparator.comparingLong(UnfinishedRestore::getAgeMillis))
        .filter(note -> note.getOptions().startsWith(timeOption()));
  }

  private static Range rangeOf(KeyRange keys) {
    return Positions.range(keys.getStart(), keys.getEnd());
  }

  /**
   * Takes the lease, and returns when no earlier restore of these keys can write any more.
   *
   * @throws BackupException if another restore has begun since the plan
   */
  void begin(CutSelection selection) throws InterruptedException {
    UnfinishedRestore.Builder note =
        UnfinishedRestore.newBuilder()
            .setKeys(keys)
            .setRun(selection.run())
            .setCut(selection.cut().number())
            .setCutTimeMillis(selection.cut().timeMillis())
            .setOptions(Ascii.truncate(options(), MAX_OPTIONS_CHARS, "..."));
    BackupStatus status =
        client.backups(
            BackupsRequest.newBuilder()
                .setBeginRestore(note)
                .setLease(lease)
                .setPlannedStamp(planned.getStamp())
                .build());
    if (!isHeldIn(status)) {
      throw new BackupException(
          "Another restore of these keys has begun since this one started. Nothing was written.");
    }
    TimeUnit.MILLISECONDS.sleep(status.getRevocationMillis());
  }

  /** Returns the lease that fences the restore's writes. */
  long lease() {
    return lease;
  }

  /** Returns an empty transaction that writes only while this restore holds its lease. */
  Txn newTxn() {
    return new Txn().ifRestoreLease(lease());
  }

  /** Throws a {@link BackupException} if this restore has lost its lease. */
  void checkLease() {
    if (!isHeldIn(client.backups(BackupsRequest.getDefaultInstance()))) {
      throw new BackupException(
          "Another restore has taken over some or all of these keys, or this restore was dismissed."
              + " It has stopped writing. `cairn cluster status` shows whether any keys are left"
              + " half restored.");
    }
  }

  private boolean isHeldIn(BackupStatus status) {
    return status.getUnfinishedRestoresList().stream().anyMatch(note -> note.getLease() == lease);
  }

  void end() {
    checkLease();
    client.backups(BackupsRequest.newBuilder().setEndRestore(keys).setLease(lease()).build());
  }

  /** Returns the command-line options with which an operator can repeat this restore. */
  private String options() {
    String options =
        timeOption()
            + keyOptions()
            + (request.keepExpired() ? " --keep-expired" : "")
            + (request.lowerVersions() ? " --lower-versions" : "");
    return options.strip() + (options.contains("\\") || isTuplePrefix() ? " --escaped" : "");
  }

  private String keyOptions() {
    Key start = request.keys().start();
    Key end = request.keys().end();
    if (isTuplePrefix()) {
      return " --tuple" + tupleOption("prefix", start) + tupleOption("into", request.newPrefix());
    }
    boolean isPrefix = request.isMoved() ? request.oldPrefix().length() > 0 : endsAsPrefix();
    return (isPrefix ? option("prefix", start) : option("from", start) + option("to", end))
        + option("into", request.newPrefix());
  }

  /** A tuple matches whole parts, so its range ends before that of its bytes as a prefix. */
  private boolean isTuplePrefix() {
    return request.oldPrefix().length() > 0 && !endsAsPrefix();
  }

  private boolean endsAsPrefix() {
    byte[] start = request.keys().start().toByteArray();
    return request.keys().end().equals(Key.of(KeyRanges.endOfPrefix(start)));
  }

  private static String tupleOption(String name, Key key) {
    Tuple tuple = Tuple.unpackOrNull(key.toByteArray());
    return tuple == null
        ? option(name, key)
        : " --" + name + " '" + tuple.toString().replace("'", "\\u0027") + "'";
  }

  private String timeOption() {
    return request.time() == null ? "" : "--to-time " + request.time();
  }

  private static String option(String name, Key key) {
    return key.length() == 0 ? "" : " --" + name + " " + PlanText.quoted(key);
  }
}
