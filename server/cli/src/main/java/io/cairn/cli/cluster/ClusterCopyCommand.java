package io.cairn.cli.cluster;

import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.ExitCode;
import io.cairn.client.CairnClient;
import io.cairn.v1.AddReplicas;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.ShardDescription;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** A command that makes a node copy shards. */
abstract class ClusterCopyCommand extends ClusterChangeCommand {

  @Mixin ShardsOption shards;

  @Option(
      names = "--no-wait",
      order = 4,
      description =
          "Return when the copying has started. Ctrl-C has the same effect: the copying continues.")
  boolean noWait;

  /**
   * Makes the node copy the shards that it neither holds nor copies yet, and waits until the
   * copying is done.
   *
   * @param replacing the node to replace; 0 for none
   */
  final int copy(CairnClient client, int nodeId, int replacing) throws InterruptedException {
    DescribeResponse before = client.describe();
    known(before, nodeId);
    if (replacing != 0 && !before.getForgottenNodesList().contains(replacing)) {
      known(before, replacing);
    }
    List<Integer> toBegin =
        shards
            .of(before)
            .filter(shard -> shard.getAdding() != nodeId)
            .filter(shard -> !shard.getReplicasList().contains(nodeId))
            .filter(shard -> replacing == 0 || shard.getReplicasList().contains(replacing))
            .map(ShardDescription::getShard)
            .toList();
    DescribeResponse begun = before;
    if (!toBegin.isEmpty()) {
      begun =
          change(
              client,
              before,
              ChangeRequest.newBuilder()
                  .setAddReplicas(
                      AddReplicas.newBuilder()
                          .setNodeId(nodeId)
                          .setReplacing(replacing)
                          .addAllShards(toBegin)));
    }
    List<Integer> copying = new ArrayList<>(Copying.shards(begun, nodeId));
    toBegin.stream().filter(shard -> !copying.contains(shard)).forEach(copying::add);
    if (copying.isEmpty()) {
      refuseShared(before, nodeId, replacing);
      return nothingToDo(
          replacing == 0
              ? "Node " + nodeId + " already holds the shards."
              : "Node " + replacing + " holds no shard that node " + nodeId + " could take over.");
    }
    if (noWait) {
      shell().out().println("The copying continues; `cairn cluster status` shows its progress.");
      refuseShared(before, nodeId, replacing);
      return ExitCode.OK;
    }
    tellAndReturn(begun, new Copying(shell(), nodeId, this::connectOnce).await(client, copying));
    refuseShared(before, nodeId, replacing);
    return ExitCode.OK;
  }

  /** Fails if the old node keeps shards, because the new one has a replica of them already. */
  private void refuseShared(DescribeResponse cluster, int nodeId, int replacing) {
    List<Integer> shared =
        shards
            .of(cluster)
            .filter(shard -> shard.getReplicasList().containsAll(List.of(nodeId, replacing)))
            .filter(shard -> shard.getRemoving() != replacing)
            .map(ShardDescription::getShard)
            .toList();
    if (!shared.isEmpty()) {
      throw CliException.failed(
          "%s: node %s is a replica already, so it cannot replace node %s. See `cairn cluster drain`."
              .formatted(ClusterView.shards(shared), nodeId, replacing));
    }
  }
}
