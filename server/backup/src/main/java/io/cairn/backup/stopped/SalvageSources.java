package io.cairn.backup.stopped;

import io.cairn.node.data.DirectoryFormat;
import io.cairn.node.data.NodeIdentity;
import io.cairn.replication.core.feed.ShardLineage;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MergedShard;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.replication.core.record.LogRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds the shards that a {@link Salvage} can read in the data directories of stopped nodes, which
 * keys each shard owned, and whether it may lack acknowledged writes. The logs take precedence over
 * the metadata, because a surviving node's metadata may be older than its logs, or missing.
 */
final class SalvageSources {

  private static final long NEWEST_EPOCH = Long.MAX_VALUE / 2;

  private final List<StoppedNode> nodes;

  /** The newest metadata that any of the nodes has. */
  private final ClusterMetadata metadata;

  private final ShardLineage lineage;

  /**
   * By store id, the members whose metadata can be read, each with the size of the metadata quorum
   * that it knew.
   */
  private final Map<UUID, Integer> members = new HashMap<>();

  private final Map<Integer, List<SalvagedReplica>> replicas = new TreeMap<>();

  /**
   * @param onTrouble gets a sentence for each thing that cannot be read
   * @throws IOException if the directories do not belong together
   */
  SalvageSources(List<StoppedNode> nodes, Path scratch, Consumer<String> onTrouble)
      throws IOException {
    this.nodes = nodes;
    ClusterMetadata latest = ClusterMetadata.empty();
    for (StoppedNode node : nodes) {
      check(node, nodes);
      try {
        ClusterMetadata known =
            node.identity().clusterName().isEmpty() ? node.soleMetadata() : node.clusterMetadata();
        latest = known.version() > latest.version() ? known : latest;
        if (!known.nodes().isEmpty()) {
          members.put(node.identity().storeUuid(), node.memberCount());
        }
      } catch (IOException damaged) {
        onTrouble.accept(
            "The metadata in " + node.path() + " is not used: " + damaged.getMessage());
      }
    }
    metadata = latest;
    lineage = new ShardLineage(metadata);
    for (StoppedNode node : nodes) {
      Map<Integer, Long> ends = DirectoryFormat.committedEnds(node.path());
      node.shards().forEach(shard -> ends.putIfAbsent(shard, 0L));
      for (Map.Entry<Integer, Long> end : ends.entrySet()) {
        SalvagedReplica replica =
            SalvagedReplica.survey(node, end.getKey(), end.getValue(), scratch);
        replica.log().findings().forEach(found -> onTrouble.accept(replica.sentence(found)));
        replicas.computeIfAbsent(replica.shard(), _ -> new ArrayList<>()).add(replica);
      }
    }
  }

  private static void check(StoppedNode node, List<StoppedNode> all) throws IOException {
    if (node.hashedShards() > 0) {
      throw new IOException(node.path() + " has hashed shards: use cairn migrate --without");
    }
    NodeIdentity own = node.identity();
    for (StoppedNode other : all) {
      String randomId = other.identity().randomId();
      if (!own.clusterId().equals(other.identity().clusterId())
          || !(own.randomId().isEmpty() || randomId.isEmpty() || own.randomId().equals(randomId))) {
        throw new IOException(
            node.path() + " and " + other.path() + " are not of the same cluster");
      }
    }
  }

  /**
   * Returns the shards in the order in which to read them. Of two shards that have owned a key, the
   * later owner comes first, which is the one that has had its range since a higher offset.
   */
  List<ShardHistory> shards() {
    return replicas.values().stream()
        .map(ShardHistory::new)
        .filter(shard -> shard.endOffset() > 0 || !hasKnownEnds(shard))
        .sorted(
            Comparator.comparing((ShardHistory shard) -> !isMerged(shard.shard()))
                .thenComparingLong(ShardHistory::keysSinceOffset)
                .thenComparingLong(ShardHistory::lastEpoch)
                .thenComparingLong(ShardHistory::endOffset)
                .reversed())
        .toList();
  }

  private static boolean hasKnownEnds(ShardHistory shard) {
    return shard.replicas().stream().allMatch(replica -> replica.log().isEndKnown());
  }

  /** Returns a shard's metadata, unless that is older than its log. */
  private @Nullable ShardMetadata agreedOrNull(ShardHistory shard) {
    ShardMetadata agreed = metadata.shards().get(shard.shard());
    return agreed != null && agreed.epoch() >= shard.lastEpoch() ? agreed : null;
  }

  /** Returns the keys that a shard had at its end; null if neither log nor metadata knows. */
  @Nullable KeySelection keysOrNull(ShardHistory shard) {
    List<Range> keys = new ArrayList<>();
    LogRecord first = shard.epochStartOrNull();
    if (first != null) {
      keys.add(
          Objects.requireNonNullElse(
              KeySelection.keptOrNull(first), KeySelection.ALL.ranges().get(0)));
    } else if (agreedOrNull(shard) != null
        || metadata.former().mergedOrNull(shard.shard()) != null) {
      long epoch = shard.lastEpoch() == 0 ? NEWEST_EPOCH : shard.lastEpoch();
      keys.add(lineage.keysAt(shard.shard(), epoch, false));
    } else {
      return null;
    }
    for (MergedShard gone : metadata.former().merged()) {
      if (gone.into() == shard.shard()
          && gone.sinceEpoch() > shard.lastEpoch()
          && isInSync(shard)) {
        keys.add(gone.keys()); // their copy was committed before the merge was agreed
      }
    }
    return KeySelection.of(keys);
  }

  /**
   * True if nothing suggests that the shard has acknowledged writes after the end of its history.
   */
  boolean isInSync(ShardHistory shard) {
    ShardMetadata agreed = agreedOrNull(shard);
    return !isMerged(shard.shard())
        && shard.replicas().stream()
            .filter(replica -> replica.log().isEndKnown())
            .filter(replica -> replica.log().endOffset() >= shard.committedOffset())
            .anyMatch(replica -> agreed == null ? hasKnownEnds(shard) : isMember(replica, agreed));
  }

  private static boolean isMember(SalvagedReplica replica, ShardMetadata agreed) {
    return agreed.memberOrNull(replica.nodeId()) != null;
  }

  /** Returns the keys that other shards may have changed after the end of this one's history. */
  KeySelection keysOfOthers(ShardHistory shard) {
    return KeySelection.of(
        metadata.shards().values().stream()
            .filter(other -> agreedOrNull(shard) != null && other.shard() != shard.shard())
            .filter(other -> !awaitsSplit(other, shard))
            .map(other -> lineage.keysAt(other.shard(), NEWEST_EPOCH, true))
            .toList());
  }

  /**
   * True if the child was split off the parent, but one of its in-sync replicas had not been
   * created yet. The child then cannot have committed anything.
   */
  private boolean awaitsSplit(ShardMetadata child, ShardHistory parent) {
    ShardKeys.Origin origin = child.keys().origin();
    return origin != null
        && origin.shard() == parent.shard()
        && origin.endOffset() == parent.endOffset()
        && !replicas.containsKey(child.shard())
        && parent.replicas().stream().anyMatch(replica -> isMember(replica, child));
  }

  boolean isMerged(int shard) {
    return metadata.isMerged(shard);
  }

  /**
   * True if the members that are not here may be a majority. They could then have elected leaders
   * and acknowledged writes, of which no directory here has any trace.
   */
  boolean mayLackMajority() {
    if (nodes.getFirst().identity().clusterName().isEmpty()) {
      return false; // a standalone node
    }
    int size = members.values().stream().reduce(0, Math::max);
    long present =
        metadata.nodes().values().stream()
            .filter(node -> members.containsKey(node.storeId()))
            .count();
    return size == 0 || size - present >= ShardMetadata.majority(size);
  }
}
