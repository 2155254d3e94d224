package io.cairn.cli.backup;

import io.cairn.backup.BackupDirectory;
import io.cairn.backup.SalvagedBackup;
import io.cairn.backup.stopped.Salvage;
import io.cairn.cli.rows.TupleKeys;
import io.cairn.cli.shell.BaseCommand;
import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.Units;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection.Range;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code cairn backup salvage}. */
@Command(
    name = "salvage",
    description = {
      "Make a backup from the data directories of stopped nodes, when their cluster cannot start again.",
      "Pass all surviving directories; they are not modified. Then restore into a new cluster.",
      "Exit code 3 if the backup was created, but may lack acknowledged writes."
    },
    footer = {
      "  cairn backup salvage /salvaged --data-dir node3",
      "  cairn backup salvage /salvaged --data-dir node3 --data-dir node4"
    })
final class SalvageCommand extends BaseCommand {

  @Mixin TargetArgument directory;

  @Option(
      names = "--data-dir",
      order = 1,
      required = true,
      paramLabel = "DIR",
      description = "The data directory of a stopped node. Give this once for each node.")
  List<Path> from = new ArrayList<>();

  @Option(
      names = "--scratch",
      order = 2,
      paramLabel = "DIR",
      description =
          "Directory with space for the largest shard's replicas. Default: the temporary directory.")
  Path scratch = Path.of(System.getProperty("java.io.tmpdir"));

  @Override
  public Integer call() throws IOException {
    checkOutside(scratch);
    if (!Files.isDirectory(scratch)) {
      throw CliException.usage("--scratch " + scratch + " is not a directory.");
    }
    if (!directory.address.contains("://")) {
      checkOutside(Path.of(directory.address));
    }
    try (BackupDirectory backups = directory.open(shell())) {
      SalvagedBackup.Result result = SalvagedBackup.run(backups, from, scratch);
      say("Salvaged " + Units.count(result.keys(), "key") + " into " + backups.place() + ".");
      return report(result.found());
    }
  }

  private void checkOutside(Path written) throws IOException {
    for (Path source : from) {
      if (canonical(written).startsWith(canonical(source))) {
        throw CliException.usage(written + " lies in " + source + ", which must not change.");
      }
    }
  }

  private static Path canonical(Path path) throws IOException {
    return path.toFile().getCanonicalFile().toPath();
  }

  private int report(Salvage.Result result) {
    for (Range keys : result.missing().ranges()) {
      say(
          "MISSING: "
              + text(keys)
              + ". Keys that were still found there may be old or deleted ones."
              + " An older backup may have the others.");
    }
    for (Range keys : result.inDoubt().ranges()) {
      say(
          "IN DOUBT: "
              + text(keys)
              + ". A write is left out, because the decision of its transaction may be lost.");
    }
    for (Range keys : result.behind().ranges()) {
      say(
          "BEHIND: "
              + text(keys)
              + ". Their replica was damaged or not in sync, so they may lack confirmed writes"
              + " and parts of transactions.");
    }
    if (result.mayLackMajority()) {
      say(
          "BEHIND: possibly all keys. Too few nodes were given to be sure: a majority of the members"
              + " may have acknowledged writes while these nodes were stopped or cut off.");
    }
    say(
        "Next: `cairn restore %1$s --prepare DATA-DIR`, start a cluster with a new name on that, then `cairn restore %1$s`."
            .formatted(directory.address));
    return result.hasGaps() ? ExitCode.UNHEALTHY : ExitCode.OK;
  }

  private static String text(Range keys) {
    if (keys.isSingleKey()) {
      return "the key " + text(keys.start());
    }
    if (keys.start().length() == 0 && keys.end().length() == 0) {
      return "all keys";
    }
    return "the keys"
        + (keys.start().length() == 0 ? "" : " from " + text(keys.start()))
        + (keys.end().length() == 0 ? " on" : " below " + text(keys.end()));
  }

  private static String text(Key key) {
    return "'" + TupleKeys.forPeople(key.toByteArray()) + "'";
  }
}
