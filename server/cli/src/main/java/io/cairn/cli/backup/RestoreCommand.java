package io.cairn.cli.backup;

import io.cairn.backup.BackupDirectory;
import io.cairn.backup.Restore;
import io.cairn.cli.data.RangeOptions;
import io.cairn.cli.shell.BytesOption;
import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.ClientCommand;
import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.Units;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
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
      converter = TimeConverter.class,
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
    try (BackupDirectory backups = directory.open(shell())) {
      if (prepared != null) {
        Restore.prepare(backups, time, prepared);
        say(
            prepared
                + " is ready. Start node 1 on it, alone or as the first node of a cluster with a new"
                + " name. Then restore into that.");
        return ExitCode.OK;
      }
      Restore.Request request =
          new Restore.Request(time, range.keys(bytes), replace, keepExpired, lowerVersions);
      Restore restore = Restore.plan(backups, client, request);
      try {
        restore.write();
      } catch (IOException | CairnException failed) {
        String why = failed instanceof CairnException e ? explain(e) : failed.getMessage() + ".";
        throw CliException.failed(
            "The restore is incomplete. " + why + " Repeat it with --replace.", failed);
      }
      String took = Units.duration(Duration.ofNanos(System.nanoTime() - beganNanos));
      say("restored: " + Units.count(restore.changes()) + " keys and changes in " + took);
      return ExitCode.OK;
    }
  }

  private void say(String sentence) {
    shell().err().println(sentence);
  }
}
