package io.cairn.cli.cluster;

import io.cairn.v1.DescribeResponse;
import io.cairn.v1.NodeDescription;
import io.cairn.v1.NodeHealth;
import io.cairn.v1.ShardDescription;
import io.cairn.v1.StatusResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * The problems of a cluster, one sentence each. They are derived only from what the nodes report.
 * If there are none, all nodes serve, every shard has a leader, and all replicas are in sync.
 */
final class ClusterProblems {

  private final ClusterView view;
  private final DescribeResponse agreed;
  private final List<String> problems = new ArrayList<>();

  private ClusterProblems(ClusterView view) {
    this.view = view;
    agreed = view.agreed();
  }

  static List<String> of(ClusterView view) {
    ClusterProblems found = new ClusterProblems(view);
    found.lookAtAll();
    // The nodes' own problems come last, because they often follow from the cluster's.
    view.statuses()
        .forEach(
            (nodeId, status) ->
                status
                    .getProblemsList()
                    .forEach(problem -> found.problems.add("Node " + nodeId + ": " + problem)));
    return found.problems;
  }

  /** Returns the problems that a single node knows of: its own first, then its cluster's. */
  static List<String> of(DescribeResponse agreed, StatusResponse status) {
    int nodeId = Integer.parseInt(agreed.getHeader().getNodeId());
    ClusterProblems found =
        new ClusterProblems(new ClusterView(agreed, Map.of(nodeId, status), Map.of()));
    found.problems.addAll(status.getProblemsList());
    found.lookAtAll();
    return found.problems;
  }

  /**
   * Returns what an operator should correct, but not urgently.
   *
   * <p>An outdated cluster.members is advice and not a problem. It is corrected by restarting the
   * nodes one after the other, and an operator must be able to wait for "no problems" between two
   * restarts.
   */
  static List<String> advice(ClusterView view) {
    Set<Integer> members = Set.copyOf(view.agreed().getMetadataMembersList());
    List<String> advice = new ArrayList<>();
    view.statuses()
        .forEach(
            (nodeId, status) -> {
              List<Integer> configured = status.getConfiguredMembersList();
              if (!configured.isEmpty()
                  && !members.isEmpty()
                  && !members.equals(Set.copyOf(configured))) {
                advice.add(
                    String.format(
                        Locale.ROOT,
                        "Node %d is configured with the cluster.members %s, but nodes %s agree on the metadata. Correct its file, and restart it when convenient.",
                        nodeId,
                        ClusterView.list(configured),
                        ClusterView.list(view.agreed().getMetadataMembersList())));
              }
            });
    if (ClusterUpgradeCommand.isUnderWay(view.agreed())) {
      advice.add(ClusterUpgradeCommand.state(view.agreed()));
    }
    view.statuses().values().stream()
        .map(StatusResponse::getPlacementObstaclesList)
        .forEach(advice::addAll);
    for (ShardDescription shard : view.agreed().getShardsList()) {
      if (shard.getAdding() != 0) {
        advice.add(
            String.format(
                Locale.ROOT,
                "Shard %d: node %d copies it%s.",
                shard.getShard(),
                shard.getAdding(),
                shard.getRemoving() == 0 ? "" : ", to replace node " + shard.getRemoving()));
      }
      if (shard.hasMergingInto()) {
        advice.add(
            String.format(
                Locale.ROOT,
                "Shard %d is small and not used, so it is being merged into shard %d.",
                shard.getShard(),
                shard.getMergingInto()));
      }
      if (!shard.getSplitAt().isEmpty()) {
        advice.add(
            String.format(
                Locale.ROOT,
                "Shard %d will be divided at %s when it has no write under way. To take that back: cairn cluster split --cancel",
                shard.getShard(),
                ClusterView.text(shard.getSplitAt())));
      }
    }
    return advice;
  }

  private void lookAtAll() {
    agreed.getNodesList().forEach(this::look);
    lookAtMembers();
    if (agreed.getShardsCount() == 0) {
      problems.add("There are no shards yet. They are created when all cluster.members run.");
    }
    agreed.getShardsList().forEach(this::look);
  }

  private void look(NodeDescription node) {
    StatusResponse status = view.statuses().get(node.getNodeId());
    String silence = view.silent().get(node.getNodeId());
    String name = "Node " + node.getNodeId();
    if (!node.getAlive()) {
      problems.add(name + " is not alive.");
    } else if (silence != null) {
      problems.add(name + " is alive but does not answer: " + silence);
    }
    if (status == null) {
      return;
    }
    if (status.getHealth() != NodeHealth.NODE_HEALTH_SERVING) {
      problems.add(name + " is " + word(status.getHealth()) + ".");
    }
    long held =
        agreed.getShardsList().stream()
            .filter(shard -> shard.getReplicasList().contains(node.getNodeId()))
            .count();
    if (status.getShardsCount() < held) {
      problems.add(
          String.format(
              Locale.ROOT,
              "%s serves only %d of its %d shards. It is opening the others, or its log says why not.",
              name,
              status.getShardsCount(),
              held));
    }
  }

  /** Checks the members of the metadata quorum. */
  private void lookAtMembers() {
    List<Integer> members = agreed.getMetadataMembersList();
    if (agreed.getController() == 0) {
      problems.add(
          "There is no controller, so nobody replaces a leader that fails. A majority of the nodes %s must run and reach each other."
              .formatted(ClusterView.list(members)));
    }
    Set<Integer> known = new TreeSet<>(agreed.getForgottenNodesList());
    agreed.getNodesList().forEach(node -> known.add(node.getNodeId()));
    Set<Integer> configured = new TreeSet<>();
    int most = 0;
    for (StatusResponse status : view.statuses().values()) {
      configured.addAll(status.getConfiguredMembersList());
      most = Math.max(most, status.getConfiguredMembersCount());
    }
    for (int nodeId : configured) {
      if (!known.contains(nodeId)) {
        problems.add(
            String.format(
                Locale.ROOT,
                "Node %d is one of cluster.members, but has never joined. Start it; if it runs, its log says why it cannot join.",
                nodeId));
      }
    }
    if (!members.isEmpty() && members.size() < most) {
      problems.add(
          String.format(
              Locale.ROOT,
              "Only nodes %s agree on the metadata, but cluster.members names %d. Start the missing node, or name another one in its place.",
              ClusterView.list(members),
              most));
    }
  }

  private void look(ShardDescription shard) {
    String name = "Shard " + shard.getShard();
    List<Integer> inSync = shard.getInSyncReplicasList();
    if (shard.getLeader() == 0) {
      problems.add(
          name
              + " has no leader. Its in-sync replicas ("
              + ClusterView.list(inSync)
              + ") do not run: start one of them. Only if none comes back, see"
              + " `cairn cluster force-leader --help`.");
    } else if (view.isOpening(shard)) {
      problems.add(name + ": node " + shard.getLeader() + " leads it, but does not serve it yet.");
    }
    shard.getReplicasList().stream()
        .filter(replica -> !inSync.contains(replica))
        .forEach(replica -> problems.add(name + ": " + notInSync(shard.getShard(), replica)));
    if (view.replacementWaits(shard)) {
      problems.add(
          String.format(
              Locale.ROOT,
              "%s: node %d replaces node %d as soon as %d replicas are in sync (now %d).",
              name,
              shard.getAdding(),
              shard.getRemoving(),
              shard.getNeededInSync(),
              inSync.size()));
    }
    if (inSync.size() < shard.getNeededInSync()) {
      problems.add(
          String.format(
              Locale.ROOT,
              "%s refuses STRONG writes: it needs %d in-sync replicas, and has %d.",
              name,
              shard.getNeededInSync(),
              inSync.size()));
    }
  }

  private String notInSync(int shard, int replica) {
    return "node "
        + replica
        + " is not in sync"
        + (view.isRebuilding(shard, replica) ? " and is copying the whole shard" : "")
        + view.followers().stream()
            .filter(one -> one.shard() == shard && one.status().getNodeId() == replica)
            .filter(one -> one.behindOperations() > 0)
            .map(one -> ": " + one.lag() + " behind")
            .findFirst()
            .orElse("")
        + ".";
  }

  /** Returns the health in words, for example "read only". */
  static String word(NodeHealth health) {
    return health.name().replace("NODE_HEALTH_", "").replace('_', ' ').toLowerCase(Locale.ROOT);
  }
}
