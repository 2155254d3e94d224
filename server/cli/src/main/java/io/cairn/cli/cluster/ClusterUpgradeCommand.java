package io.cairn.cli.cluster;

import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.Table;
import io.cairn.cli.shell.Units;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.NodeDescription;
import io.cairn.v1.RaiseLevel;
import io.cairn.v1.SetSetting;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code cairn cluster upgrade}. */
@Command(
    name = "upgrade",
    description = {
      "Show the progress of a rolling upgrade, finish it, or keep a rollback possible.",
      "To upgrade, restart the nodes with the new version, one at a time. The feature"
          + " level selects the formats that the cluster uses. It rises 24 hours after the"
          + " last node is upgraded; until then you can roll any node back."
    },
    footer = {
      "  cairn cluster upgrade              versions, levels, and what to do next",
      "  cairn cluster upgrade finish       raise the level now, which rules out a rollback",
      "  cairn cluster upgrade hold         do not raise the level automatically"
    })
final class ClusterUpgradeCommand extends ClusterChangeCommand {
  enum Action {
    FINISH,
    HOLD
  }

  @Parameters(
      arity = "0..1",
      paramLabel = "finish|hold",
      description = "Leave it out to show the state.")
  @Nullable Action action;

  @Override
  int changeCluster() throws InterruptedException {
    if (action == Action.FINISH) {
      if (!isUnderWay(cluster)) {
        return nothingToDo("No node knows a higher level than " + cluster.getLevel() + ".");
      }
      int level = cluster.getLevel();
      do { // an upgrade that skips releases may have several levels to rise
        RaiseLevel raise = RaiseLevel.newBuilder().setLevel(++level).build();
        change(ChangeRequest.newBuilder().setRaiseLevel(raise));
      } while (allKnow(level + 1));
    } else if (action == Action.HOLD) {
      change(
          ChangeRequest.newBuilder()
              .setSetSetting(SetSetting.newBuilder().setName("upgrade-hold").setValue("on")));
    }
    print();
    return ExitCode.OK;
  }

  private void print() {
    Table table = new Table("node", "state", "version", "knows levels");
    ClusterView view = ClusterView.ask(cluster, this::connectOnce);
    for (NodeDescription node : cluster.getNodesList()) {
      table.row(
          node.getNodeId(),
          view.state(node),
          node.getVersion().isEmpty() ? "-" : node.getVersion(),
          node.getOldestLevel() + " to " + node.getNewestLevel());
    }
    table.print(shell().out());
    println("");
    println(state(cluster));
  }

  /** Describes the cluster's feature level, and what must happen before it can rise. */
  static String state(DescribeResponse cluster) {
    int level = cluster.getLevel();
    String is = "The cluster is at feature level " + level + ". ";
    if (!isUnderWay(cluster)) {
      return is + "No upgrade is under way.";
    }
    List<Integer> older =
        cluster.getNodesList().stream()
            .filter(node -> node.getNewestLevel() <= level)
            .map(NodeDescription::getNodeId)
            .toList();
    if (!older.isEmpty()) {
      return String.format(
          Locale.ROOT,
          "%sLevel %d waits for nodes with an older version (%s): start them with the new one, or forget those that are gone.",
          is,
          level + 1,
          ClusterView.list(older));
    }
    return is
        + (cluster.getMillisUntilLevelRises() == 0
            ? "It stays there until you run: cairn cluster upgrade finish"
            : "It rises in "
                + Units.millis(cluster.getMillisUntilLevelRises())
                + "; until then each node can go back to the old version. To raise it now: cairn"
                + " cluster upgrade finish");
  }

  private boolean allKnow(int level) {
    return cluster.getNodesList().stream().allMatch(node -> node.getNewestLevel() >= level);
  }

  /** True if a node supports a higher feature level than the cluster's. */
  static boolean isUnderWay(DescribeResponse cluster) {
    return cluster.getNodesList().stream()
        .anyMatch(node -> node.getNewestLevel() > cluster.getLevel());
  }
}
