package io.cairn.cli.cluster;

import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.ExitCode;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.ShardDescription;
import io.cairn.v1.TransferLeadership;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code cairn cluster transfer}. */
@Command(
    name = "transfer",
    description =
        "Transfer the leadership of shards to another in-sync replica. Clients follow"
            + " automatically, and retry interrupted requests.",
    footer = {
      "  cairn cluster transfer --to 2                   node 2 leads all shards that it holds",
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
    if (from != 0 && from == to) {
      throw CliException.usage("--from and --to name the same node.");
    }
  }

  @Override
  int changeCluster() throws InterruptedException {
    for (int node : new int[] {from, to}) {
      if (node != 0) {
        known(node);
      }
    }
    Plan plan = plan(cluster, shards.of(cluster).toList(), from, to, !shards.isEmpty());
    if (!plan.possible.isEmpty()) {
      change(
          ChangeRequest.newBuilder()
              .setTransfer(
                  TransferLeadership.newBuilder()
                      .setFrom(from)
                      .setTo(to)
                      .addAllShards(plan.possible)));
    }
    if (!plan.obstacles.isEmpty()) {
      throw CliException.failed(String.join(" ", plan.obstacles));
    }
    return plan.possible.isEmpty()
        ? nothingToDo(
            from == 0
                ? "Node " + to + " leads these shards already."
                : "Node " + from + " leads none of these shards.")
        : ExitCode.OK;
  }

  /**
   * @param possible the shards that can be transferred now
   * @param obstacles why the others cannot, one sentence for each reason
   */
  record Plan(List<Integer> possible, List<String> obstacles) {}

  /**
   * Sorts the shards into those that can be transferred now and those that cannot. Leaves out the
   * shards that need no transfer.
   *
   * @param from 0 for any present leader
   * @param to 0 for any other in-sync replica
   * @param areNamed false if the user named no shards. Then {@code to} without {@code from} means
   *     only the shards of which that node is a replica.
   */
  static Plan plan(
      DescribeResponse cluster, List<ShardDescription> shards, int from, int to, boolean areNamed) {
    boolean meansOwn =
        !areNamed
            && from == 0
            && shards.stream().anyMatch(one -> one.getReplicasList().contains(to));
    List<Integer> possible = new ArrayList<>();
    Map<String, List<Integer>> refused = new LinkedHashMap<>();
    for (ShardDescription shard : shards) {
      boolean isDone =
          (to != 0 && shard.getLeader() == to) || (from != 0 && shard.getLeader() != from);
      if (isDone || (meansOwn && !shard.getReplicasList().contains(to))) {
        continue;
      }
      String obstacle = obstacleOrNull(cluster, shard, to);
      (obstacle == null ? possible : refused.computeIfAbsent(obstacle, _ -> new ArrayList<>()))
          .add(shard.getShard());
    }
    List<String> obstacles = new ArrayList<>();
    refused.forEach((why, which) -> obstacles.add(ClusterView.shards(which) + ": " + why));
    return new Plan(possible, obstacles);
  }

  private static @Nullable String obstacleOrNull(
      DescribeResponse cluster, ShardDescription shard, int to) {
    List<Integer> inSync = shard.getInSyncReplicasList();
    if (to == 0) {
      boolean hasOther =
          cluster.getNodesList().stream()
              .filter(node -> node.getAlive() && node.getNodeId() != shard.getLeader())
              .anyMatch(node -> inSync.contains(node.getNodeId()));
      return hasOther ? null : "no other replica runs and is in sync, so none can lead.";
    }
    if (!shard.getReplicasList().contains(to)) {
      return "node " + to + " is no replica, so it cannot lead.";
    }
    return inSync.contains(to) ? null : "node " + to + " is not in sync, so it cannot lead.";
  }
}
