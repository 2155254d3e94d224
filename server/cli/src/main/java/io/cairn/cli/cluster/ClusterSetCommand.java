package io.cairn.cli.cluster;

import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.Table;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.SetSetting;
import io.cairn.v1.Setting;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code cairn cluster set}. */
@Command(
    name = "set",
    description = {
      "Change a setting of the whole cluster; without arguments, show all settings.",
      "min-insync-replicas: how many replicas must be in sync for a STRONG write. With"
          + " fewer, STRONG writes are rejected and EVENTUAL writes continue.",
      "read-lease: how long a leader may serve STRONG reads without contacting its"
          + " followers, at most 10s. Speeds up reads, but delays a failover by this time."
          + " Unsafe on machines that can be suspended.",
      "upgrade-hold: if on, the feature level does not rise automatically after an upgrade.",
      "replication-factor: replicas per shard. Default: 3, or more if you add them.",
      "repair-after: how long a node may be down before its replicas are rebuilt on"
          + " other nodes. Default: 10m.",
      "placement-hold: if on, replicas and leaders stay where they are until you move them.",
      "split-size: the size at which a shard splits. Default: by the disks, at most 32GiB.",
      "merge-after: how long a small shard must be unused before it is merged. Default: 1h."
    },
    footer = {
      "  cairn cluster set",
      "  cairn cluster set min-insync-replicas 2",
      "  cairn cluster set read-lease 300ms",
      "  cairn cluster set replication-factor 5",
      "  cairn cluster set read-lease 0             0 resets any setting to its default"
    })
final class ClusterSetCommand extends ClusterChangeCommand {

  @Parameters(index = "0", arity = "0..1", paramLabel = "NAME", description = "The setting.")
  @Nullable String name;

  @Parameters(index = "1", arity = "0..1", paramLabel = "VALUE", description = "Its new value.")
  @Nullable String value;

  @Override
  protected void checkArguments() {
    if (name != null && value == null) {
      throw CliException.usage("Give a VALUE too, for example: cairn cluster set " + name + " 0");
    }
  }

  @Override
  int changeCluster() throws InterruptedException {
    if (name == null || value == null) {
      Table table = new Table("setting", "value", "meaning");
      cluster
          .getSettingsList()
          .forEach(each -> table.row(each.getName(), each.getValue(), each.getMeaning()));
      table.print(shell().out());
      return ExitCode.OK;
    }
    if (value.equals(setting(name).getValue())) {
      return nothingToDo("It is " + value + " already.");
    }
    change(
        ChangeRequest.newBuilder()
            .setSetSetting(SetSetting.newBuilder().setName(name).setValue(value)));
    return ExitCode.OK;
  }

  private Setting setting(String wanted) {
    for (Setting each : cluster.getSettingsList()) {
      if (each.getName().equals(wanted)) {
        return each;
      }
    }
    List<String> names = cluster.getSettingsList().stream().map(Setting::getName).toList();
    throw CliException.usage(
        "There is no setting " + wanted + ", only " + String.join(", ", names) + ".");
  }
}
