package io.cairn.cli.cluster;

import io.cairn.v1.DescribeResponse;
import io.cairn.v1.NodeDescription;
import io.cairn.v1.ShardDescription;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** The differences between two states of a cluster, one sentence each. */
final class ClusterDifference {

  private ClusterDifference() {}

  static List<String> sentences(DescribeResponse before, DescribeResponse after) {
    List<String> sentences = new ArrayList<>();
    Map<Integer, ShardDescription> old = new HashMap<>();
    before.getShardsList().forEach(shard -> old.put(shard.getShard(), shard));
    for (ShardDescription shard : after.getShardsList()) {
      ShardDescription was = old.get(shard.getShard());
      if (was != null) {
        compare(was, shard, sentences);
      } else if (shard.hasDividedFrom()) {
        sentences.add(
            "Shard "
                + shard.getShard()
                + " is new: it has the keys from "
                + ClusterView.text(shard.getStart())
                + " on, which shard "
                + shard.getDividedFrom()
                + " had.");
      }
    }
    after.getMergedShardsList().stream()
        .filter(merged -> old.containsKey(merged.getShard()))
        .forEach(merged ->
            sentences.add(
                "Shard "
                    + merged.getShard()
                    + " was empty and is gone: shard "
                    + merged.getInto()
                    + " has its keys now."));
    Map<Integer, Boolean> isLeaving =
        after.getNodesList().stream()
            .collect(Collectors.toMap(NodeDescription::getNodeId, NodeDescription::getLeaving));
    before.getNodesList().stream()
        .filter(node -> !isLeaving.containsKey(node.getNodeId()))
        .forEach(node -> sentences.add("Node " + node.getNodeId() + " is forgotten."));
    for (NodeDescription was : before.getNodesList()) {
      if (isLeaving.getOrDefault(was.getNodeId(), was.getLeaving()) != was.getLeaving()) {
        sentences.add(
            "Node "
                + was.getNodeId()
                + (was.getLeaving() ? " may hold shards again." : " is being drained."));
      }
    }
    if (before.getLevel() != after.getLevel()) {
      sentences.add("The cluster is at feature level " + after.getLevel() + ".");
    }
    after.getSettingsList().stream()
        .filter(setting -> !before.getSettingsList().contains(setting))
        .forEach(setting -> sentences.add(setting.getMeaning()));
    return sentences;
  }

  private static void compare(ShardDescription was, ShardDescription is, List<String> sentences) {
    String name = "Shard " + is.getShard() + ": ";
    if (is.getAdding() != was.getAdding() && is.getAdding() != 0) {
      sentences.add(
          name
              + "node "
              + is.getAdding()
              + " copies it"
              + (is.getRemoving() == 0 ? "." : ", to replace node " + is.getRemoving() + "."));
    }
    if (is.getAdding() == 0
        && was.getAdding() != 0
        && !is.getReplicasList().contains(was.getAdding())) {
      sentences.add(name + "node " + was.getAdding() + " no longer copies it.");
    }
    if (!is.getReplicasList().equals(was.getReplicasList())) {
      sentences.add(
          name
              + "nodes "
              + ClusterView.list(is.getReplicasList())
              + " hold it instead of "
              + ClusterView.list(was.getReplicasList())
              + ".");
    }
    if (is.getLeader() != was.getLeader()) {
      sentences.add(
          name
              + (is.getLeader() == 0
                  ? "nobody leads it."
                  : "node "
                      + is.getLeader()
                      + " leads it"
                      + (was.getLeader() == 0
                          ? "."
                          : " instead of node " + was.getLeader() + ".")));
    }
  }
}
