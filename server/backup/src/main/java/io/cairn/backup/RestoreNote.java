package io.cairn.backup;

import com.google.common.base.Ascii;
import com.google.protobuf.ByteString;
import io.cairn.api.Failure;
import io.cairn.api.KeyRanges;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.v1.BackupStatus;
import io.cairn.v1.BackupsRequest;
import io.cairn.v1.KeyRange;
import io.cairn.v1.UnfinishedRestore;
import java.util.Comparator;
import java.util.Optional;

/**
 * The cluster's note that a restore is unfinished. It is kept there because the directory may be
 * read-only, and the restore may be repeated from another machine.
 */
final class RestoreNote {

  private static final int MAX_OPTIONS_CHARS = 1000;

  private final CairnClient client;
  private final Restore.Request request;
  private final KeyRange keys;

  RestoreNote(CairnClient client, Restore.Request request) {
    this.client = client;
    this.request = request;
    Range written = request.moved(request.keys());
    keys =
        KeyRange.newBuilder()
            .setStart(ByteString.copyFrom(written.start().toByteArray()))
            .setEnd(ByteString.copyFrom(written.end().toByteArray()))
            .build();
  }

  /** Returns the unfinished restore that includes all these keys, unless the time differs. */
  Optional<UnfinishedRestore> repeated() {
    Range written = rangeOf(keys);
    return send(BackupsRequest.newBuilder()).stream()
        .flatMap(status -> status.getUnfinishedRestoresList().stream())
        .filter(note -> rangeOf(note.getKeys()).and(written).equals(written))
        .min(Comparator.comparingLong(UnfinishedRestore::getAgeMillis))
        .filter(note -> note.getOptions().startsWith(timeOption()));
  }

  private static Range rangeOf(KeyRange keys) {
    return new Range(Key.of(keys.getStart().toByteArray()), Key.of(keys.getEnd().toByteArray()));
  }

  /** Returns false if the cluster is of an earlier release, which keeps no notes. */
  boolean begin(Selection selection) {
    UnfinishedRestore.Builder note =
        UnfinishedRestore.newBuilder()
            .setKeys(keys)
            .setRun(selection.run())
            .setCut(selection.cut().number())
            .setCutTimeMillis(selection.cut().timeMillis())
            .setOptions(Ascii.truncate(options(), MAX_OPTIONS_CHARS, "..."));
    return send(BackupsRequest.newBuilder().setBeginRestore(note)).isPresent();
  }

  void end() {
    client.backups(BackupsRequest.newBuilder().setEndRestore(keys).build());
  }

  private Optional<BackupStatus> send(BackupsRequest.Builder call) {
    try {
      return Optional.of(client.backups(call.build()));
    } catch (CairnException failed) {
      if (failed.reason() == Failure.UNIMPLEMENTED) {
        return Optional.empty();
      }
      throw failed;
    }
  }

  private String options() {
    Key start = request.keys().start();
    Key end = request.keys().end();
    boolean isPrefix =
        request.isMoved()
            ? request.oldPrefix().length() > 0
            : end.equals(Key.of(KeyRanges.endOfPrefix(start.toByteArray())));
    String options =
        timeOption()
            + (isPrefix ? option("prefix", start) : option("from", start) + option("to", end))
            + option("into", request.newPrefix())
            + (request.keepExpired() ? " --keep-expired" : "")
            + (request.lowerVersions() ? " --lower-versions" : "");
    return options.strip() + (options.contains("\\") ? " --escaped" : "");
  }

  private String timeOption() {
    return request.time() == null ? "" : "--to-time " + request.time();
  }

  private static String option(String name, Key key) {
    return key.length() == 0 ? "" : " --" + name + " " + PlanText.quoted(key);
  }
}
