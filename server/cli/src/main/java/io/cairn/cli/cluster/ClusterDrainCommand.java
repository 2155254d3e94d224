package io.cairn.cli.cluster;

import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.ExitCode;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.DrainNode;
import io.cairn.v1.ShardDescription;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code cairn cluster drain}. */
@Command(
    name = "drain",
    description = {
      "Decommission a node: move its leaderships and then its replicas to other nodes."
          + " Returns when the node holds no shards.",
      "Not needed before a restart: a node hands over its leaderships when it shuts down."
    },
    footer = {
      "  cairn cluster drain 4",
      "  cairn cluster forget 4          afterwards, when node 4 has been stopped for good",
      "  cairn cluster drain 4 --cancel  it may hold shards again"
    })
final class ClusterDrainCommand extends ClusterChangeCommand {

  @Parameters(paramLabel = "NODE", description = "The node's number.")
  int nodeId;

  @Option(
      names = "--cancel",
      order = 1,
      description = "Cancel the drain. Replicas that have already moved are not moved back.")
  boolean cancel;

  @Option(
      names = "--no-wait",
      order = 2,
      description = "Return at once. Ctrl-C has the same effect: the shards continue to move.")
  boolean noWait;

  @Override
  int changeCluster() throws InterruptedException {
    known(nodeId);
    if (isLeaving() == cancel) {
      change(
          ChangeRequest.newBuilder()
              .setDrainNode(DrainNode.newBuilder().setNodeId(nodeId).setCancel(cancel)));
    }
    if (cancel || noWait) {
      return ExitCode.OK;
    }
    while (!held(cluster).isEmpty()) {
      if (!isLeaving()) {
        throw CliException.failed("Node " + nodeId + " keeps its shards: the drain was cancelled.");
      }
      advanceTo(await(this::hasNews));
    }
    println("Node " + nodeId + " holds no shard.");
    return ExitCode.OK;
  }

  /**
   * True if the metadata has changed. Fails if the controller reports that it cannot move the
   * node's replicas.
   */
  private boolean hasNews(DescribeResponse now) {
    boolean isNewer = now.getVersion() > cluster.getVersion();
    if (!isNewer && held(now).stream().noneMatch(shard -> shard.getRemoving() == nodeId)) {
      refuseObstacles(now);
    }
    return isNewer;
  }

  private void refuseObstacles(DescribeResponse now) {
    List<String> obstacles =
        ClusterView.ask(now, this::connectOnce).statuses().values().stream()
            .flatMap(status -> status.getStuckReplicasMap().entrySet().stream())
            .filter(obstacle -> obstacle.getValue() == nodeId)
            .map(Map.Entry::getKey)
            .sorted()
            .toList();
    if (!obstacles.isEmpty()) {
      throw CliException.failed(
          String.join(" ", obstacles) + " The node is drained as soon as that is possible.");
    }
  }

  private boolean isLeaving() {
    return cluster.getNodesList().stream()
        .anyMatch(node -> node.getNodeId() == nodeId && node.getLeaving());
  }

  private List<ShardDescription> held(DescribeResponse now) {
    return now.getShardsList().stream()
        .filter(shard -> shard.getReplicasList().contains(nodeId))
        .toList();
  }
}
