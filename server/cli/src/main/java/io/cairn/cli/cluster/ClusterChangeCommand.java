package io.cairn.cli.cluster;

import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.ClientCommand;
import io.cairn.cli.shell.ExitCode;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.NodeDescription;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/** A command that changes the cluster's metadata and prints the differences. */
abstract class ClusterChangeCommand extends ClientCommand {

  private static final long POLL_MILLIS = 100;

  /**
   * Requests a change and prints what changed, even if the cluster made only part of the change and
   * refused the rest.
   */
  final DescribeResponse change(
      CairnClient client, DescribeResponse before, ChangeRequest.Builder request)
      throws InterruptedException {
    try {
      long version = client.change(request.build());
      return tellAndReturn(before, await(client, now -> now.getVersion() >= version));
    } catch (CairnException e) {
      if (!e.outcomeUnknown()) {
        tellAndReturn(before, client.describe());
      }
      throw e;
    }
  }

  /**
   * Waits until the cluster has reached a state. The change continues even if nobody waits for it.
   */
  final DescribeResponse await(CairnClient client, Predicate<DescribeResponse> reached)
      throws InterruptedException {
    DescribeResponse now = client.describe();
    while (!reached.test(now)) {
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      now = client.describe();
    }
    return now;
  }

  final DescribeResponse tellAndReturn(DescribeResponse before, DescribeResponse after) {
    ClusterDifference.sentences(before, after).forEach(shell().out()::println);
    shell().out().flush();
    return after;
  }

  final int nothingToDo(String sentence) {
    shell().out().println(sentence + " There is nothing to do.");
    return ExitCode.OK;
  }

  /** Refuses a node that has never joined the cluster. */
  static void known(DescribeResponse cluster, int nodeId) {
    List<Integer> nodes = cluster.getNodesList().stream().map(NodeDescription::getNodeId).toList();
    if (!nodes.contains(nodeId)) {
      throw CliException.failed(
          "The cluster has no node "
              + nodeId
              + ", only "
              + ClusterView.list(nodes)
              + ". A new node joins when it is started with the cluster's name and members.");
    }
  }
}
