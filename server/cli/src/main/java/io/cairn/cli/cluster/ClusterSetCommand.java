package io.cairn.cli.cluster;

import io.cairn.api.Capability;
import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.Table;
import io.cairn.client.CairnClient;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.SetSetting;
import io.cairn.v1.Setting;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code cairn cluster set}. */
@Command(
    name = "set",
    description = {
      "Change a setting of the whole cluster; without arguments, show all settings.",
      "min-insync-replicas: the in-sync replicas that a STRONG write needs. With fewer it is refused; EVENTUAL writes continue.",
      "read-lease: how long a leader answers STRONG reads without asking the other in-sync replicas, at most 10s. Reads are faster, and a failover takes longer by this time. Not for machines that are suspended while they run.",
      "upgrade-hold: on keeps the feature level after an upgrade until you raise it.",
      "replication-factor: how many nodes hold each shard. Without it there are 3, or more if you add them.",
      "repair-after: how long a node may be away until others get its replicas; 10 minutes without it.",
      "placement-hold: on keeps replicas and leaders where they are until you move them.",
      "split-size: a shard with more data is divided; without it 8GiB, or a sixteenth of the disk."
    },
    footer = {
      "  cairn cluster set",
      "  cairn cluster set min-insync-replicas 2",
      "  cairn cluster set read-lease 300ms",
      "  cairn cluster set replication-factor 5",
      "  cairn cluster set read-lease 0             0 is the default of every setting"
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
  protected int run(CairnClient client) throws InterruptedException {
    DescribeResponse before = client.describe();
    if (!Capability.of(before).contains(Capability.CLUSTER_CHANGES)) {
      throw CliException.failed(
          "`cluster set` needs a newer node. Upgrade the cluster first, or use `cluster"
              + " set-min-insync` and `cluster set-read-lease`.");
    }
    if (name == null || value == null) {
      Table table = new Table("setting", "value", "meaning");
      before
          .getSettingsList()
          .forEach(each -> table.row(each.getName(), each.getValue(), each.getMeaning()));
      table.print(shell().out());
      return ExitCode.OK;
    }
    if (value.equals(setting(before, name).getValue())) {
      return nothingToDo("It is " + value + " already.");
    }
    change(
        client,
        before,
        ChangeRequest.newBuilder()
            .setSetSetting(SetSetting.newBuilder().setName(name).setValue(value)));
    return ExitCode.OK;
  }

  private static Setting setting(DescribeResponse cluster, String name) {
    return cluster.getSettingsList().stream()
        .filter(each -> each.getName().equals(name))
        .findFirst()
        .orElseThrow(
            () ->
                CliException.usage(
                    "There is no setting "
                        + name
                        + ", only "
                        + cluster.getSettingsList().stream()
                            .map(Setting::getName)
                            .collect(Collectors.joining(", "))
                        + "."));
  }
}
