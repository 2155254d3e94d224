package io.cairn.cli.cluster;

import io.cairn.cli.shell.ExitCode;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.RemoveReplicas;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code cairn cluster remove}. */
@Command(
    name = "remove",
    description = {
      "Remove a node from the replicas of shards. If it leads one, another in-sync replica takes over.",
      "Refused if too few in-sync replicas would be left: add another node first, or replace this one."
    },
    footer = {
      "  cairn cluster remove 4",
      "  cairn cluster remove 4 --shards 0,2",
      "  cairn cluster forget 4          afterwards, when node 4 has been stopped for good"
    })
final class ClusterRemoveCommand extends ClusterChangeCommand {

  @Parameters(paramLabel = "NODE", description = "The node's number.")
  int nodeId;

  @Mixin ShardsOption shards;

  @Override
  int changeCluster() throws InterruptedException {
    known(nodeId);
    List<Integer> held = shards.where(cluster, shard -> shard.getReplicasList().contains(nodeId));
    if (held.isEmpty()) {
      return nothingToDo("Node " + nodeId + " holds none of these shards.");
    }
    change(
        ChangeRequest.newBuilder()
            .setRemoveReplicas(RemoveReplicas.newBuilder().setNodeId(nodeId).addAllShards(held)));
    return ExitCode.OK;
  }
}
