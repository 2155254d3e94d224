package io.cairn.replication.core.metadata;

import static io.cairn.replication.core.metadata.ClusterMetadata.refused;
import static io.cairn.replication.core.metadata.ClusterMetadata.unknownNode;

import io.cairn.replication.core.metadata.ChangeResult.Applied;
import io.cairn.replication.core.metadata.ChangeResult.Refusal;
import java.util.List;
import java.util.function.Function;

/** A change of a node: it joins, is ready, fails, or is forgotten. */
public sealed interface NodeChange extends MetadataChange {

  /**
   * Registers a process that has started on a data directory. This ends every leadership of the
   * node's previous process, even if nobody has noticed that it ended. Records that the previous
   * process had appended but not fsynced are gone, and their offsets must not be reused in the same
   * epoch. The node stays in its ISRs, because everything that it acknowledged is on its disk.
   *
   * <p>A running process is never displaced. A second process with the same node id, perhaps on a
   * copy of the data directory, has to wait until the first one has ended.
   *
   * @param seenVersion the version of the cluster metadata that the process has seen. The change is
   *     refused if another process has registered as this node since: {@link Registration} must
   *     check the data directory against that process first.
   * @param release the release that the process runs. The first node of a cluster sets the
   *     cluster's level to the oldest that it knows.
   * @param zone see {@link NodeLocation}
   * @param hasData true if its data directory has data of a shard. The cluster refuses a node with
   *     data that it has never known: the cluster's data would replace the node's.
   */
  record Register(
      ProcessId process,
      List<String> endpoints,
      long seenVersion,
      Release release,
      String zone,
      boolean hasData)
      implements NodeChange {

    public Register {
      endpoints = List.copyOf(endpoints);
    }

    /** Registers a process that has an empty data directory and no zone. */
    public Register(ProcessId process, List<String> endpoints, long seenVersion, Release release) {
      this(process, endpoints, seenVersion, release, "", false);
    }

    @Override
    public ChangeResult applyTo(ClusterMetadata before) {
      int nodeId = process.nodeId();
      if (nodeId <= NodeMetadata.NONE || process.incarnation() <= 0) {
        return refused(Refusal.INVALID, "node ids and incarnations are 1 or more");
      }
      if (!release.knows(before.level())) {
        return refused(Refusal.OTHER_LEVEL, release.misfit(before.level()));
      }
      NodeMetadata known = before.nodes().get(nodeId);
      if (before.isRegistered(process)) {
        return new Applied(before); // a retry after the answer was lost
      }
      if (known != null && known.registeredAtVersion() > seenVersion) {
        return refused(
            Refusal.STALE_VERSION, "another process has joined as node " + nodeId + " meanwhile");
      }
      if (known != null && known.alive() && runsElsewhere(known)) {
        return refused(
            Refusal.NODE_RUNS,
            "node "
                + nodeId
                + " already runs at "
                + known.peerAddress()
                + ", with this data directory, a copy of it, or the same node-id: stop one of the"
                + " two, and give each node a node-id and a data directory of its own");
      }
      if (known == null
          && hasData
          && !before.shards().isEmpty()
          && !before.forgotten().contains(nodeId)) {
        return refused(
            Refusal.UNKNOWN_DATA,
            "node "
                + nodeId
                + " has data of its own, and this cluster has data already: start the node on an"
                + " empty data directory. To add its data to the cluster, start it standalone on the"
                + " old directory, then use cairn export and cairn import");
      }
      NodeMetadata node =
          new NodeMetadata(
              nodeId,
              process.storeId(),
              process.incarnation(),
              endpoints,
              false,
              before.version() + 1,
              release,
              new NodeLocation(zone, known != null && known.place().leaving()));
      ClusterMetadata levelled =
          before.level() == FeatureLevel.NONE ? before.withLevel(release.oldestLevel()) : before;
      return new Applied(withoutLeader(levelled, node, List.of()));
    }

    /**
     * True if the node's previous process has a different address. One with the same address cannot
     * still be running.
     */
    private boolean runsElsewhere(NodeMetadata known) {
      return !known.peerAddress().equals(NodeMetadata.peerAddress(endpoints));
    }
  }

  /**
   * Marks a process as ready, so that it may lead and enter ISRs. It has recovered its logs and has
   * the metadata, or it was wrongly considered failed. A shard without a leader gets one if
   * {@linkplain ShardElection#canElect enough of its in-sync replicas} run now.
   */
  record Ready(ProcessId process, List<LogEnd> knownEnds) implements NodeChange {

    public Ready {
      knownEnds = List.copyOf(knownEnds);
    }

    @Override
    public ChangeResult applyTo(ClusterMetadata before) {
      return applyIfNewest(
          before,
          process,
          node -> {
            ClusterMetadata after = before.withNode(node.withAlive(true));
            var ends = LogEnd.byShard(knownEnds);
            return after.withEachShard(shard ->
                shard.hasLeader() ? shard : after.election().maybeElect(shard, ends.apply(shard)));
          });
    }
  }

  /**
   * Marks a process as failed, because it was silent for too long or announced its shutdown. This
   * is a guess. If the process still runs it does no harm, because others lead in newer epochs. It
   * stays in ISRs until their leaders take it out.
   *
   * @param knownEnds the other replicas' known log ends, used to choose the new leaders
   */
  record Failed(ProcessId process, List<LogEnd> knownEnds) implements NodeChange {

    public Failed {
      knownEnds = List.copyOf(knownEnds);
    }

    @Override
    public ChangeResult applyTo(ClusterMetadata before) {
      return applyIfNewest(
          before, process, node -> withoutLeader(before, node.withAlive(false), knownEnds));
    }
  }

  /** Removes a node from the metadata. The node must be stopped and must hold no shard. */
  record Remove(int nodeId) implements NodeChange {

    @Override
    public ChangeResult applyTo(ClusterMetadata before) {
      NodeMetadata node = before.nodes().get(nodeId);
      if (node == null) {
        return unknownNode(nodeId);
      }
      if (node.alive()) {
        return refused(Refusal.NODE_IN_USE, "node " + nodeId + " is running: stop it first");
      }
      for (ShardMetadata shard : before.shards().values()) {
        if (shard.involves(nodeId)) {
          return refused(
              Refusal.NODE_IN_USE,
              "node " + nodeId + " holds shard " + shard.shard() + ": move its replicas first");
        }
      }
      return new Applied(before.withForgotten(nodeId));
    }
  }

  /** Marks a node as leaving, or clears that mark. The shards of a leaving node move elsewhere. */
  record Leave(int nodeId, boolean leaving) implements NodeChange {

    @Override
    public ChangeResult applyTo(ClusterMetadata before) {
      NodeMetadata node = before.nodes().get(nodeId);
      return node == null
          ? unknownNode(nodeId)
          : new Applied(
              before.withNode(node.withPlace(new NodeLocation(node.place().zone(), leaving))));
    }
  }

  /**
   * Applies a change that concerns a process, unless a newer process has registered as the same
   * node.
   */
  private static ChangeResult applyIfNewest(
      ClusterMetadata before, ProcessId process, Function<NodeMetadata, ClusterMetadata> change) {
    NodeMetadata node = before.nodes().get(process.nodeId());
    if (node == null) {
      return unknownNode(process.nodeId());
    }
    return node.process().equals(process)
        ? new Applied(change.apply(node))
        : refused(
            Refusal.STALE_INCARNATION, "another process has joined as node " + process.nodeId());
  }

  /** Takes every leadership from a node that is no longer alive, and elects others. */
  private static ClusterMetadata withoutLeader(
      ClusterMetadata before, NodeMetadata node, List<LogEnd> knownEnds) {
    ClusterMetadata left =
        before.withEachShard(
            shard -> shard.leader() == node.nodeId() ? shard.withLeader(NodeMetadata.NONE) : shard);
    ClusterMetadata changed = left.withNode(node);
    var ends = LogEnd.byShard(knownEnds);
    return changed.withEachShard(shard ->
        isLedBy(before, shard.shard(), node.nodeId())
            ? changed.election().maybeElect(shard, ends.apply(shard)).atVersion(shard.version())
            : shard);
  }

  private static boolean isLedBy(ClusterMetadata metadata, int shard, int nodeId) {
    ShardMetadata known = metadata.shards().get(shard);
    return known != null && known.leader() == nodeId;
  }
}
