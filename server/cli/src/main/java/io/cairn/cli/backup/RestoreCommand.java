package io.cairn.cli.backup;

import io.cairn.backup.migration.Migration;
import io.cairn.cli.data.RangeOptions;
import io.cairn.cli.shell.BytesOption;
import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.ClientCommand;
import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.Progress;
import io.cairn.cli.shell.Units;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.Limits;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code cairn restore}. */
@Command(
    name = "restore",
    description = {
      "Write the keys of a backup to a running cluster of any size. Checks all files first.",
      "It is not atomic: stop the programs that use these keys. If it is interrupted, repeat it with --replace."
    },
    footer = {
      "  cairn restore /backups --prefix users/ --to-time 2026-12-24T17:30:00Z --replace",
      "  cairn restore /backups --prepare cairn-data     the first node of a new cluster",
      "  cairn restore /backups                          the newest cut, into that cluster",
      "  cairn restore /backups --lower-versions         into any empty node, as a trial"
    })
public final class RestoreCommand extends ClientCommand {

  @Mixin TargetArgument directory;
  @Mixin RangeOptions range;

  @Option(
      names = "--to-time",
      order = 4,
      paramLabel = "TIME",
      converter = Times.class,
      description = "Take the newest cut at or before this time. Default: the newest of all.")
  @Nullable Instant time;

  @Option(
      names = "--replace",
      order = 5,
      description = "First delete the keys that the cluster has in the restored range.")
  boolean replace;

  @Option(
      names = "--keep-expired",
      order = 6,
      description = "Give each key the time to live that it had left at the cut.")
  boolean keepExpired;

  @Option(
      names = "--lower-versions",
      order = 7,
      description = "Allow versions, and so the tokens of locks, to be lower than in the backup.")
  boolean lowerVersions;

  @Option(
      names = "--prepare",
      order = 8,
      paramLabel = "DATA-DIR",
      description =
          "Restore nothing, but make an empty data directory whose versions begin above those of"
              + " the backup.")
  @Nullable Path prepared;

  @Mixin BytesOption bytes;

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

  @Override
  protected Duration defaultTimeout() {
    return Duration.ofSeconds(60);
  }

  /** Longer than usual, because a clear without an answer is not sent again. */
  @Override
  protected Duration longestAttempt(Duration deadline) {
    return deadline.dividedBy(3).plusMillis(1);
  }

  @Override
  protected boolean sendsMuch() {
    return prepared == null;
  }

  @Override
  protected void checkArguments() {
    bytes.check();
    range.refuseEmpty();
    if (range.keys(bytes).isEmpty()) {
      throw CliException.usage("--from must be before --to.");
    }
    if (prepared != null && (replace || keepExpired || lowerVersions || !range.isEverything())) {
      throw CliException.usage("--prepare restores nothing: give these options to the restore.");
    }
  }

  @Override
  protected int run(CairnClient client) throws IOException, InterruptedException {
    long beganNanos = System.nanoTime();
    try (Target target = directory.open(shell())) {
      Selection selection;
      long changes;
      try {
        selection = Selection.of(target, time, range.keys(bytes));
        if (prepared != null) {
          prepare(prepared, selection);
          return ExitCode.OK;
        }
        say(
            "The cut is of "
                + Times.text(selection.timeMillis())
                + ", in run "
                + selection.run()
                + ".");
        changes = check(client, selection);
      } catch (BadFileException bad) {
        throw refusal(
            bad.getMessage()
                + ". `cairn backup list --verify` checks all runs, and --to-time chooses an"
                + " earlier cut.");
      }
      write(client, selection, changes);
      Duration took = Duration.ofNanos(System.nanoTime() - beganNanos);
      say("restored: " + Units.count(changes) + " keys and changes in " + Units.duration(took));
      return ExitCode.OK;
    }
  }

  private void prepare(Path dataDirectory, Selection selection) throws IOException {
    Migration.createEmpty(
        dataDirectory,
        selection.spans().stream().mapToLong(span -> span.bound().offset()).max().orElse(0));
    say(
        dataDirectory
            + " is ready. Start node 1 on it, alone or as the first node of a cluster with a new"
            + " name. Then restore into that.");
  }

  /** Refuses all that can be known to fail. Returns the number of changes to write. */
  private long check(CairnClient client, Selection selection)
      throws IOException, InterruptedException {
    Destination destination = new Destination(client, selection.keys());
    if (!replace && destination.hasKeys()) {
      throw refusal(
          (range.isEverything() ? "The cluster has keys" : "The cluster has keys in this range")
              + "; --replace deletes them first.");
    }
    if (!lowerVersions && destination.wouldLowerVersions(selection.spans())) {
      throw refusal(
          "This cluster would give the keys lower versions than they had, and locks lower tokens."
              + " Start it from a directory that --prepare has made, or give --lower-versions.");
    }
    Survey survey = new Survey();
    try (Progress progress = new Progress(shell(), "verify")) {
      AtomicLong done = new AtomicLong();
      long total = selection.fileBytes();
      selection.read(survey, part -> progress.updateBytes(done.addAndGet(part), total));
    }
    if (survey.puts == 0 && !range.isEverything()) {
      throw refusal("The backup has no key in this range.");
    }
    Limits limits = client.describe().getLimits();
    checkLimit("key", survey.longestKey, limits.getMaxKeyBytes());
    checkLimit("value", survey.longestValue, limits.getMaxValueBytes());
    return survey.changes;
  }

  private static void checkLimit(String what, int longest, int limit) {
    if (longest > limit) {
      throw refusal(
          "The backup has a %s of %s bytes, and this cluster allows %s: raise limits.max-%s."
              .formatted(what, Units.count(longest), Units.count(limit), what));
    }
  }

  private static CliException refusal(String sentence) {
    return CliException.failed(sentence + " Nothing was written.");
  }

  private void write(CairnClient client, Selection selection, long changes)
      throws InterruptedException {
    LongSupplier clock = keepExpired ? selection::timeMillis : System::currentTimeMillis;
    Replay replay =
        new Replay(
            client, clock, refusal -> say("Waiting for the cluster. " + refusal.getMessage()));
    try {
      if (replace) {
        replay.clear(selection.keys().start().toByteArray(), selection.keys().end().toByteArray());
      }
      split(client, selection);
      try (Progress progress = new Progress(shell(), "restore")) {
        AtomicLong done = new AtomicLong();
        selection.read(
            change -> {
              replay.add(change);
              progress.update(done.incrementAndGet(), done.get(), changes);
            },
            part -> {});
        replay.finish();
      }
    } catch (IOException | CairnException failed) {
      String why = failed instanceof CairnException e ? explain(e) : failed.getMessage() + ".";
      throw CliException.failed(
          "The restore is incomplete. " + why + " Repeat it with --replace.", failed);
    }
  }

  /** A single node gains nothing by shards, and never merges them again. */
  private void split(CairnClient client, Selection selection) throws InterruptedException {
    DescribeResponse cluster = client.describe();
    List<Span> spans = selection.spans();
    if (cluster.getNodesCount() > 1) {
      try (Progress progress = new Progress(shell(), "split")) {
        if (!new Destination(client, selection.keys())
            .splitAt(spans, done -> progress.updateSteps(done, spans.size()))) {
          say("The cluster did not make all shards of the backup. It splits them as they grow.");
        }
      }
    }
  }

  private void say(String sentence) {
    if (shell().errorsAreTerminal()) {
      shell().redraw("");
    }
    shell().err().println(sentence);
  }
}
