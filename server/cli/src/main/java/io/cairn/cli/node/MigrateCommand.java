package io.cairn.cli.node;

import io.cairn.backup.legacy.Migration;
import io.cairn.cli.shell.BaseCommand;
import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.Progress;
import io.cairn.cli.shell.Units;
import io.cairn.replication.core.metadata.ClusterSetting;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code cairn migrate}. */
@Command(
    name = "migrate",
    description = {
      "Copy the hashed shards of an earlier release into a new data directory.",
      "The nodes must be stopped. Their directories are only read, and keys keep their versions.",
      "If it is interrupted, run it again."
    },
    footer = {
      "  cairn migrate --data-dir cairn-data --to cairn-data-new",
      "  cairn migrate --data-dir node1 --data-dir node2 --data-dir node3 --to node1-new"
    })
public final class MigrateCommand extends BaseCommand {

  @Option(
      names = "--data-dir",
      order = 1,
      required = true,
      paramLabel = "DIR",
      description = "An old data directory. For a cluster, give this once for each node.")
  List<Path> from = new ArrayList<>();

  @Option(
      names = "--to",
      order = 2,
      required = true,
      paramLabel = "DIR",
      description = "The new data directory, for the node of the first --data-dir.")
  Path to;

  @Option(
      names = "--without",
      order = 3,
      split = ",",
      paramLabel = "NODE",
      description = "A node whose directory is lost or damaged. Writes that only it had are lost.")
  List<Integer> lost = new ArrayList<>();

  @Override
  public Integer call() throws IOException {
    Migration.Result result;
    try (Steps steps = new Steps()) {
      result = Migration.run(from, Set.copyOf(lost), to, steps);
    }
    println("Migrated and verified " + Units.count(result.keys(), "key") + ".");
    println(
        result.wasCluster()
            ? "Start node "
                + result.nodeId()
                + " with --data-dir "
                + to
                + ", and all other nodes on empty directories."
            : "Start the node with --data-dir " + to + ".");
    for (ClusterSetting setting : ClusterSetting.values()) {
      int value = result.settings().get(setting);
      if (value != 0) {
        String unit = setting.unit() == ClusterSetting.Unit.MILLIS ? "ms" : "";
        println("Then set again: cairn cluster set " + setting.title() + " " + value + unit);
      }
    }
    return ExitCode.OK;
  }

  /** Prints a line for each step, and on a terminal a bar below it. */
  private final class Steps implements Migration.Listener, AutoCloseable {
    private Progress progress = new Progress(shell(), "migrate");

    @Override
    public void onStep(String sentence) {
      progress.close();
      say(sentence);
      progress = new Progress(shell(), "migrate");
    }

    @Override
    public void onKeys(long keys, long total) {
      progress.update(keys, keys, total);
    }

    @Override
    public void close() {
      progress.close();
    }
  }
}
