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

  @SuppressWarnings("NullAway.Init") // run sets it first
  CairnClient client;

  /** The metadata at the start of the command, or after the last change that it has printed. */
  DescribeResponse cluster = DescribeResponse.getDefaultInstance();

  @Override
  protected final int run(CairnClient connected) throws InterruptedException {
    client = connected;
    cluster = client.describe();
    return changeCluster();
  }

  /** Returns the exit code. */
  abstract int changeCluster() throws InterruptedException;

  /**
   * Requests a change and prints what changed, even if the cluster made only part of the change and
   * refused the rest.
   */
  final void change(ChangeRequest.Builder request) throws InterruptedException {
    try {
      long version = client.change(request.build());
      advanceTo(await(now -> now.getVersion() >= version));
    } catch (CairnException e) {
      if (!e.outcomeUnknown()) {
        advanceTo(client.describe());
      }
      throw e;
    }
  }

  /**
   * Waits until the cluster has reached a state. The change continues even if nobody waits for it.
   */
  final DescribeResponse await(Predicate<DescribeResponse> reached) throws InterruptedException {
    DescribeResponse now = client.describe();
    while (!reached.test(now)) {
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      now = client.describe();
    }
    return now;
  }

  /** Prints how newer metadata differs from {@link #cluster}, and replaces it. */
  final void advanceTo(DescribeResponse newer) {
    ClusterDifference.sentences(cluster, newer).forEach(this::println);
    shell().out().flush();
    cluster = newer;
  }

  final int nothingToDo(String sentence) {
    println(sentence + " There is nothing to do.");
    return ExitCode.OK;
  }

  /** Refuses a node that has never joined the cluster. */
  final void known(int nodeId) {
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
