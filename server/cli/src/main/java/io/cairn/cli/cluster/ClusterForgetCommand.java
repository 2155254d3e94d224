package io.cairn.cli.cluster;

import io.cairn.cli.shell.ExitCode;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.RemoveNode;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code cairn cluster forget}. */
@Command(
    name = "forget",
    description =
        "Remove a stopped node that holds no shard from the cluster (see remove and replace).",
    footer = "  cairn cluster forget 3")
final class ClusterForgetCommand extends ClusterChangeCommand {

  @Parameters(paramLabel = "NODE", description = "The node's number.")
  int nodeId;

  @Override
  int changeCluster() throws InterruptedException {
    known(nodeId);
    change(ChangeRequest.newBuilder().setRemoveNode(RemoveNode.newBuilder().setNodeId(nodeId)));
    return ExitCode.OK;
  }
}
