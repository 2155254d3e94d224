package io.cairn.cli.cluster;

import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.ExitCode;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.ForceLeader;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code cairn cluster force-leader}. */
@Command(
    name = "force-leader",
    description = {
      "Let a replica that is NOT in sync lead a shard, because none of its in-sync replicas will come back.",
      "Acknowledged writes that this replica lacks ARE LOST. Refused while a running replica is in"
          + " sync or has more, and for an empty replica unless all replicas run and are empty."
    },
    footer = "  cairn cluster force-leader --shard 0 --accept-data-loss 3")
final class ClusterForceLeaderCommand extends ClusterChangeCommand {

  @Option(
      names = "--shard",
      order = 1,
      required = true,
      paramLabel = "SHARD",
      description = "The shard's number.")
  int shard;

  @Option(
      names = "--accept-data-loss",
      order = 2,
      description = "Accept the loss of acknowledged writes that this node lacks.")
  boolean acceptDataLoss;

  @Parameters(paramLabel = "NODE", description = "The new leader.")
  int nodeId;

  @Override
  protected void checkArguments() {
    if (!acceptDataLoss) {
      throw CliException.usage(
          "This loses all confirmed writes that node "
              + nodeId
              + " does not have. If no node that has them will come back, add --accept-data-loss.");
    }
  }

  @Override
  int changeCluster() throws InterruptedException {
    known(nodeId);
    ShardsOption.known(cluster, shard);
    change(
        ChangeRequest.newBuilder()
            .setForceLeader(
                ForceLeader.newBuilder()
                    .setShard(shard)
                    .setNodeId(nodeId)
                    .setAcceptDataLoss(true)));
    return ExitCode.OK;
  }
}
