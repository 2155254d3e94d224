package io.cairn.cli.cluster;

import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.ExitCode;
import io.cairn.client.CairnClient;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.ShardDescription;
import io.cairn.v1.TransferLeadership;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code cairn cluster transfer}. */
@Command(
    name = "transfer",
    description =
        "Let another in-sync replica lead shards. Clients follow by themselves, and repeat interrupted requests.",
    footer = {
      "  cairn cluster transfer --to 2                   node 2 leads all shards for which it is in sync",
      "  cairn cluster transfer --from 1                 other in-sync replicas lead the shards of node 1",
      "  cairn cluster transfer --to 2 --shards 0,3"
    })
final class ClusterTransferCommand extends ClusterChangeCommand {

  @Option(
      names = "--from",
      order = 1,
      paramLabel = "NODE",
      description = "Only shards that this node leads.")
  int from;

  @Option(
      names = "--to",
      order = 2,
      paramLabel = "NODE",
      description = "The new leader. Default: any other in-sync replica.")
  int to;

  @Mixin ShardsOption shards;

  @Override
  protected void checkArguments() {
    if (from == 0 && to == 0 && shards.isEmpty()) {
      throw CliException.usage("Name what to transfer with --from, --to or --shards.");
    }
  }

  @Override
  protected int run(CairnClient client) throws InterruptedException {
    DescribeResponse before = client.describe();
    for (int node : new int[] {from, to}) {
      if (node != 0) {
        known(before, node);
      }
    }
    List<Integer> led =
        shards
            .of(before)
            .filter(shard -> shard.getLeader() != to)
            .filter(shard -> from == 0 || shard.getLeader() == from)
            // Keeps shards named by --shards even if the target is out of sync, so that the
            // cluster's refusal explains the problem.
            .filter(
                shard -> !shards.isEmpty() || to == 0 || shard.getInSyncReplicasList().contains(to))
            .map(ShardDescription::getShard)
            .toList();
    if (led.isEmpty()) {
      return nothingToDo("There is no shard that could be transferred like this.");
    }
    change(
        client,
        before,
        ChangeRequest.newBuilder()
            .setTransfer(
                TransferLeadership.newBuilder().setFrom(from).setTo(to).addAllShards(led)));
    return ExitCode.OK;
  }
}
