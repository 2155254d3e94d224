package io.cairn.backup;

import io.cairn.backup.BackupListener.Meter;
import io.cairn.backup.BackupListener.Stage;
import io.cairn.backup.files.BadFileException;
import io.cairn.backup.files.RunReader;
import io.cairn.backup.files.StoredChange;
import io.cairn.backup.migration.Migration;
import io.cairn.client.CairnClient;
import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.v1.Limits;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A restore of one cut, in two steps. {@link #plan} chooses the cut, checks it against the cluster,
 * and changes nothing. {@link #write} then changes the cluster.
 */
public final class Restore {

  /**
   * The operator's choices.
   *
   * @param time the cut is the newest at or before it; null for the newest of all
   * @param replace true to delete first the keys that the cluster has in the range
   * @param keepExpired true to give each key the time to live that it had left at the cut
   * @param lowerVersions true to allow lower versions than in the backup
   */
  public record Request(
      @Nullable Instant time,
      Range keys,
      boolean replace,
      boolean keepExpired,
      boolean lowerVersions) {}

  /** The result of reading all files once. */
  private static final class Survey implements RunReader.Sink {
    long changes;
    long puts;
    int longestKey;
    int longestValue;

    @Override
    public void accept(StoredChange change) {
      changes++;
      if (change.kind() == StoredChange.Kind.PUT) {
        puts++;
        longestKey = Math.max(longestKey, change.key().length);
        longestValue = Math.max(longestValue, change.value().length);
      }
    }
  }

  private static final Range ALL_KEYS = new Range(Key.EMPTY, Key.EMPTY);

  private final CairnClient client;
  private final Request request;
  private final InstantSource clock;
  private final BackupListener listener;
  private final Selection selection;
  private final Destination destination;
  private final Survey survey = new Survey();

  private Restore(BackupDirectory directory, CairnClient client, Request request)
      throws IOException {
    this.client = client;
    this.request = request;
    clock = directory.clock();
    listener = directory.listener();
    selection = directory.select(request.time, request.keys);
    destination = new Destination(client, request.keys);
  }

  /**
   * Makes an empty data directory whose versions begin above those of a cut.
   *
   * @param time as in a {@link Request}
   */
  public static void prepare(BackupDirectory directory, @Nullable Instant time, Path dataDirectory)
      throws IOException {
    try {
      List<Span> spans = directory.select(time, ALL_KEYS).spans();
      Migration.createEmpty(
          dataDirectory, spans.stream().mapToLong(span -> span.bound().offset()).max().orElse(0));
    } catch (BadFileException bad) {
      throw refusal(bad);
    }
  }

  /**
   * Chooses the cut, and reads all its files once.
   *
   * @throws BackupException if the restore can be known to fail
   */
  public static Restore plan(BackupDirectory directory, CairnClient client, Request request)
      throws IOException, InterruptedException {
    try {
      Restore restore = new Restore(directory, client, request);
      restore.check();
      return restore;
    } catch (BadFileException bad) {
      throw refusal(bad);
    }
  }

  private void check() throws IOException, InterruptedException {
    listener.say(
        "The cut is of "
            + Times.text(selection.timeMillis())
            + ", in run "
            + selection.run()
            + ".");
    boolean isEverything = request.keys.equals(ALL_KEYS);
    if (!request.replace && destination.hasKeys()) {
      throw refusal(
          (isEverything ? "The cluster has keys" : "The cluster has keys in this range")
              + "; --replace deletes them first.");
    }
    if (!request.lowerVersions && destination.wouldLowerVersions(selection.spans())) {
      throw refusal(
          "This cluster would give the keys lower versions than they had, and locks lower tokens."
              + " Start it from a directory that --prepare has made, or give --lower-versions.");
    }
    try (Meter meter = listener.begin(Stage.VERIFY, selection.fileBytes())) {
      AtomicLong done = new AtomicLong();
      selection.read(survey, part -> meter.update(done.addAndGet(part)));
    }
    if (survey.puts == 0 && !isEverything) {
      throw refusal("The backup has no key in this range.");
    }
    Limits limits = client.describe().getLimits();
    checkLimit("key", survey.longestKey, limits.getMaxKeyBytes());
    checkLimit("value", survey.longestValue, limits.getMaxValueBytes());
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

  /** Returns the number of entries and changes that the cut has in the range. */
  public long changes() {
    return survey.changes;
  }

  /** Writes the cut to the cluster. After any failure the range is incomplete. */
  public void write() throws IOException, InterruptedException {
    Replay replay =
        new Replay(
            client,
            request.keepExpired ? selection::timeMillis : clock::millis,
            refusal -> listener.say("Waiting for the cluster. " + refusal.getMessage()));
    if (request.replace) {
      replay.clear(request.keys.start().toByteArray(), request.keys.end().toByteArray());
    }
    split();
    try (Meter meter = listener.begin(Stage.RESTORE, survey.changes)) {
      AtomicLong done = new AtomicLong();
      selection.read(
          change -> {
            replay.add(change);
            meter.update(done.incrementAndGet());
          },
          part -> {});
      replay.finish();
    }
  }

  /** A single node gains nothing by shards, and never merges them again. */
  private void split() throws InterruptedException {
    if (client.describe().getNodesCount() > 1) {
      List<Span> spans = selection.spans();
      try (Meter meter = listener.begin(Stage.SPLIT, spans.size())) {
        if (!destination.splitAt(spans, meter::update)) {
          listener.say(
              "The cluster did not make all shards of the backup. It splits them as they grow.");
        }
      }
    }
  }
}
