package io.cairn.cli.cluster;

import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code cairn cluster replace}. */
@Command(
    name = "replace",
    description = {
      "Replace a node. The new node copies the shards of the old one, which then no longer holds them.",
      "The new node must be running. The old node may be down."
    },
    footer = {
      "  cairn cluster replace 3 4",
      "  cairn cluster forget 3          afterwards, if node 3 does not come back"
    })
final class ClusterReplaceCommand extends ClusterCopyCommand {

  @Parameters(index = "0", paramLabel = "OLD", description = "The node to replace.")
  int old;

  @Parameters(index = "1", paramLabel = "NEW", description = "The node that takes its place.")
  int nodeId;

  @Override
  int changeCluster() throws InterruptedException {
    return copy(nodeId, old);
  }
}
