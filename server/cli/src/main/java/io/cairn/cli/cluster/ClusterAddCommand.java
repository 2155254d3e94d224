package io.cairn.cli.cluster;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code cairn cluster add}. */
@Command(
    name = "add",
    description = {
      "Add replicas to a node. It copies the shards while the cluster keeps serving,"
          + " and becomes a replica of each when it has caught up.",
      "The node must already be running, with this cluster's cluster.name and cluster.members."
    },
    footer = {
      "  cairn cluster add 4",
      "  cairn cluster add 4 --shards 0,2",
      "  cairn cluster add 4 --replacing 3       the same as `cairn cluster replace 3 4`",
      "  cairn cluster add 4 --no-wait"
    })
final class ClusterAddCommand extends ClusterCopyCommand {

  @Parameters(paramLabel = "NODE", description = "The node's number.")
  int nodeId;

  @Option(
      names = "--replacing",
      order = 1,
      paramLabel = "NODE",
      description = "The node that it replaces, which then no longer holds the shards.")
  int replacing;

  @Override
  int changeCluster() throws InterruptedException {
    return copy(nodeId, replacing);
  }
}
