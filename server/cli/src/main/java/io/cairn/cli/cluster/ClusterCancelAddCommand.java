package io.cairn.cli.cluster;

import io.cairn.cli.shell.ExitCode;
import io.cairn.v1.CancelAdding;
import io.cairn.v1.ChangeRequest;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code cairn cluster cancel-add}. */
@Command(
    name = "cancel-add",
    description = "Stop the copying that add or replace has started.",
    footer = {"  cairn cluster cancel-add", "  cairn cluster cancel-add --shards 0,2"})
final class ClusterCancelAddCommand extends ClusterChangeCommand {

  @Mixin ShardsOption shards;

  @Override
  int changeCluster() throws InterruptedException {
    List<Integer> copied = shards.where(cluster, shard -> shard.getAdding() != 0);
    if (copied.isEmpty()) {
      return nothingToDo("No node copies any of these shards.");
    }
    change(
        ChangeRequest.newBuilder().setCancelAdding(CancelAdding.newBuilder().addAllShards(copied)));
    return ExitCode.OK;
  }
}
