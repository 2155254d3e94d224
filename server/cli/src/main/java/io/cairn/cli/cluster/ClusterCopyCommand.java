package io.cairn.cli.cluster;

import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.Units;
import io.cairn.v1.AddReplicas;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.ShardDescription;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** A command that makes a node copy shards. */
abstract class ClusterCopyCommand extends ClusterChangeCommand {

  private static final long COPY_POLL_MILLIS = 250;

  /** The interval between lines of progress if stderr is not a terminal. */
  private static final Duration BETWEEN_LINES = Duration.ofSeconds(10);

  @Mixin ShardsOption shards;

  @Option(
      names = "--no-wait",
      order = 4,
      description =
          "Return when the copying has started. Ctrl-C has the same effect: the copying continues.")
  boolean noWait;

  private long lastLineNanos;

  /**
   * Makes the node copy the shards that it neither holds nor copies yet, and waits until the
   * copying is done.
   *
   * @param replacing the node to replace; 0 for none
   */
  final int copy(int nodeId, int replacing) throws InterruptedException {
    DescribeResponse before = cluster;
    known(nodeId);
    if (replacing != 0 && !before.getForgottenNodesList().contains(replacing)) {
      known(replacing);
    }
    List<Integer> toBegin =
        shards.where(
            before,
            shard ->
                shard.getAdding() != nodeId
                    && !shard.getReplicasList().contains(nodeId)
                    && (replacing == 0 || shard.getReplicasList().contains(replacing)));
    if (!toBegin.isEmpty()) {
      change(
          ChangeRequest.newBuilder()
              .setAddReplicas(
                  AddReplicas.newBuilder()
                      .setNodeId(nodeId)
                      .setReplacing(replacing)
                      .addAllShards(toBegin)));
    }
    List<Integer> copying = new ArrayList<>(copiedShards(cluster, nodeId));
    toBegin.stream().filter(shard -> !copying.contains(shard)).forEach(copying::add);
    if (copying.isEmpty()) {
      refuseShared(before, nodeId, replacing);
      return nothingToDo(
          replacing == 0
              ? "Node " + nodeId + " already holds the shards."
              : "Node " + replacing + " holds no shard that node " + nodeId + " could take over.");
    }
    if (noWait) {
      println("The copying continues; `cairn cluster status` shows its progress.");
    } else {
      advanceTo(awaitCopies(nodeId, copying));
    }
    refuseShared(before, nodeId, replacing);
    return ExitCode.OK;
  }

  /**
   * Fails if both nodes already had a replica of the same shard. A node cannot hold two replicas of
   * a shard, so the new node cannot take over the old node's replica.
   */
  private void refuseShared(DescribeResponse before, int nodeId, int replacing) {
    List<Integer> shared =
        shards.where(
            before,
            shard ->
                shard.getReplicasList().containsAll(List.of(nodeId, replacing))
                    && shard.getRemoving() != replacing);
    if (!shared.isEmpty()) {
      throw CliException.failed(
          "%s: node %s is a replica already, so it cannot replace node %s. See `cairn cluster drain`."
              .formatted(ClusterView.shards(shared), nodeId, replacing));
    }
  }

  /** The numbers of the shards that a node copies. */
  private static List<Integer> copiedShards(DescribeResponse now, int nodeId) {
    return now.getShardsList().stream()
        .filter(shard -> shard.getAdding() == nodeId)
        .map(ShardDescription::getShard)
        .toList();
  }

  /**
   * Waits until a node has copied its shards, and shows the progress.
   *
   * @return the cluster's metadata when the node no longer copies a shard
   */
  private DescribeResponse awaitCopies(int nodeId, List<Integer> copying)
      throws InterruptedException {
    lastLineNanos = System.nanoTime();
    DescribeResponse now = client.describe();
    try {
      while (!copiedShards(now, nodeId).isEmpty()) {
        showProgress(ClusterView.ask(now, this::connectOnce), nodeId, copying.size());
        TimeUnit.MILLISECONDS.sleep(COPY_POLL_MILLIS);
        now = client.describe();
      }
    } finally {
      shell().eraseLine();
    }
    for (ShardDescription shard : now.getShardsList()) {
      if (copying.contains(shard.getShard()) && !shard.getReplicasList().contains(nodeId)) {
        throw CliException.failed(
            "Node "
                + nodeId
                + " no longer copies shard "
                + shard.getShard()
                + ", because somebody cancelled it.");
      }
    }
    return now;
  }

  private void showProgress(ClusterView view, int nodeId, int total) {
    List<Integer> left = copiedShards(view.agreed(), nodeId);
    String behind =
        view.followers().stream()
            .filter(one -> one.status().getNodeId() == nodeId && left.contains(one.shard()))
            .map(one ->
                ", shard "
                    + one.shard()
                    + (one.behindOperations() > 0
                        ? " " + Units.count(one.behindOperations()) + " operations behind"
                        : waits(view, one.shard())
                            ? " waits until more replicas are in sync"
                            : " nearly done"))
            .collect(Collectors.joining());
    String line =
        String.format(
            Locale.ROOT,
            "Node %d has copied %d of %d shards%s",
            nodeId,
            total - left.size(),
            total,
            behind);
    if (shell().errorsAreTerminal()) {
      shell().redraw(line);
    } else if (System.nanoTime() - lastLineNanos > BETWEEN_LINES.toNanos()) {
      lastLineNanos = System.nanoTime();
      say(line);
    }
  }

  private static boolean waits(ClusterView view, int shard) {
    return view.agreed().getShardsList().stream()
        .anyMatch(one -> one.getShard() == shard && view.replacementWaits(one));
  }
}
