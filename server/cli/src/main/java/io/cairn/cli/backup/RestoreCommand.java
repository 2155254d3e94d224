package io.cairn.cli.backup;

import com.google.protobuf.ByteString;
import io.cairn.backup.BackupDirectory;
import io.cairn.backup.Restore;
import io.cairn.cli.data.RangeOptions;
import io.cairn.cli.shell.BulkCommand;
import io.cairn.cli.shell.BytesOption;
import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.Units;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.replication.core.record.Key;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code cairn restore}. Checks the options and asks for confirmation; {@link Restore} plans and
 * writes.
 */
@Command(
    name = "restore",
    description = {
      "Restore a backup into a running cluster of any size.",
      "First verifies the files and prints a plan: the source cluster, the age and gaps"
          + " of the restore point (cut), and the number of keys to delete and write.",
      "A restore is not atomic, so stop the programs that use these keys. To resume an"
          + " interrupted restore, repeat the command with --replace.",
      "Exit code 3 if the keys were restored, but the restore point has gaps among them."
    },
    footer = {
      "  cairn restore /backups --prefix users/ --to-time 2026-12-24T17:30:00Z --replace",
      "  cairn restore /backups --prefix users/ --into old-users/     look before replacing",
      "  cairn restore /backups --prepare cairn-data     the first node of a new cluster",
      "  cairn restore /backups                          the newest restore point, into that cluster",
      "  cairn restore /backups --lower-versions         into any empty node, as a trial"
    })
public final class RestoreCommand extends BulkCommand {

  @Mixin TargetArgument directory;
  @Mixin RangeOptions range;

  @Option(
      names = "--to-time",
      order = 4,
      paramLabel = "TIME",
      converter = TimeConverter.class,
      description = "Use the newest restore point at or before this time. Default: the newest.")
  @Nullable Instant time;

  @Option(
      names = "--replace",
      order = 5,
      description =
          "First delete the existing keys in the restored range. Asks for confirmation in a"
              + " terminal. A script must add --to-time or --yes.")
  boolean replace;

  @Option(
      names = "--keep-expired",
      order = 6,
      description = "Give each key the TTL that it had left at the restore point.")
  boolean keepExpired;

  @Option(
      names = "--lower-versions",
      order = 7,
      description = "Allow versions, and therefore fencing tokens, to be lower than in the backup.")
  boolean lowerVersions;

  @Option(
      names = "--prepare",
      order = 8,
      paramLabel = "DATA-DIR",
      description =
          "Instead of restoring, create an empty data directory whose versions start above"
              + " those of the backup.")
  @Nullable Path prepared;

  @Option(
      names = "--node-id",
      order = 9,
      paramLabel = "N",
      description = "With --prepare: the node that will use the directory. Default: 1.")
  @Nullable Integer nodeId;

  @Option(
      names = "--into",
      order = 10,
      paramLabel = "PREFIX",
      description = "Restore the keys under this prefix, which replaces --prefix in each key.")
  @Nullable String into;

  @Option(
      names = "--dry-run",
      order = 11,
      description = "Check and print the plan, but change nothing.")
  boolean dryRun;

  @Option(names = "--yes", order = 12, description = "Do not ask for confirmation.")
  boolean yes;

  @Option(
      names = "--scratch",
      order = 13,
      paramLabel = "DIR",
      description =
          "Directory for sorting the changes of up to four shards. Default: the temporary"
              + " directory.")
  @Nullable Path scratch;

  @Mixin BytesOption bytes;

  /** Longer than usual, because repeating a large batch only adds to the load. */
  @Override
  protected Duration longestAttempt(Duration deadline) {
    return deadline.dividedBy(3).plusMillis(1);
  }

  @Override
  protected void checkArguments() {
    bytes.check();
    range.refuseEmpty();
    if (range.keys(bytes).isEmpty()) {
      throw CliException.usage("--from must be before --to.");
    }
    boolean restores = replace || keepExpired || lowerVersions || dryRun || into != null;
    if (prepared != null && (restores || !range.isEverything())) {
      throw CliException.usage("--prepare restores nothing: give these options to the restore.");
    }
    if (nodeId != null && (prepared == null || nodeId < 1 || nodeId > 65_535)) {
      throw CliException.usage("--node-id needs --prepare, and a number from 1 to 65535.");
    }
    if (scratch != null && !Files.isDirectory(scratch)) {
      throw CliException.usage("--scratch " + scratch + " is not a directory.");
    }
    if (into != null) {
      byte[] prefix = bytes.parse("--into", into);
      if (prefix.length == 0) {
        throw CliException.usage(
            "--into is empty; leave it out to restore the keys in their place.");
      }
      if (ByteString.copyFrom(range.prefix(bytes)).startsWith(ByteString.copyFrom(prefix))) {
        throw CliException.usage(
            "--into includes the live keys of --prefix: choose another prefix.");
      }
    }
  }

  @Override
  protected int run(CairnClient client) throws IOException, InterruptedException {
    long beganNanos = System.nanoTime();
    try (BackupDirectory backups = directory.open(shell())) {
      if (prepared != null) {
        int node = Objects.requireNonNullElse(nodeId, 1);
        Restore.prepare(backups, time, prepared, node);
        say(
            prepared
                + " is ready. Start node "
                + node
                + " on it, alone or as the first node of a cluster with a new name."
                + " Then restore into that.");
        return ExitCode.OK;
      }
      try (Restore restore = Restore.plan(backups, client, request())) {
        if (dryRun) {
          say("This was a dry run. Nothing was changed.");
          return exitCodeOf(restore);
        }
        long planNanos = System.nanoTime() - beganNanos;
        if (!isConfirmed(restore)) {
          say("Nothing was changed.");
          return ExitCode.FAILED;
        }
        write(restore, planNanos);
        return exitCodeOf(restore);
      }
    }
  }

  private Restore.Request request() {
    Restore.Request request =
        new Restore.Request(time, range.keys(bytes), replace, keepExpired, lowerVersions);
    if (into != null) {
      request = request.into(Key.of(range.prefix(bytes)), Key.of(bytes.parse("--into", into)));
    }
    return scratch == null ? request : request.scratch(scratch);
  }

  /**
   * True if the restore may delete the existing keys. Prompts only if stdin and stderr are
   * terminals, because a script that captures stderr would wait for ever. A script must instead
   * give {@code --yes} or {@code --to-time}, or repeat an unfinished restore.
   */
  private boolean isConfirmed(Restore restore) throws IOException {
    if (yes || restore.keysToDelete() == 0) {
      return true;
    }
    String deletion =
        "This deletes " + Restore.keys(restore.keysToDelete()) + " at " + endpoints() + ".";
    if (shell().inputIsTerminal() && shell().errorsAreTerminal()) {
      return shell().confirms(deletion);
    }
    boolean isChosen = time != null || restore.continues();
    if (!isChosen) {
      say(
          deletion
              + " The newest restore point may be from after the loss: choose one with --to-time,"
              + " or add --yes to use the newest.");
    }
    return isChosen;
  }

  private int exitCodeOf(Restore restore) {
    if (!restore.hasGaps()) {
      return ExitCode.OK;
    }
    say("The restore point has the gaps that are named above, so the exit code is 3.");
    return ExitCode.UNHEALTHY;
  }

  private void write(Restore restore, long planNanos) throws InterruptedException {
    long beganNanos = System.nanoTime();
    try {
      long written = restore.write();
      String took = Units.duration(Duration.ofNanos(planNanos + System.nanoTime() - beganNanos));
      say("restored: " + Restore.keys(written) + " in " + took);
    } catch (IOException | CairnException failed) {
      String why = failed instanceof CairnException e ? explain(e) : failed.getMessage() + ".";
      throw CliException.failed(
          "The restore is incomplete. " + why + " " + restore.howToRepeat(), failed);
    }
  }
}
