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
 *
 * <p>A shard's <i>history</i> is its log, pieced together from the replicas that were found ({@code
 * ShardHistory}). Its <i>agreed</i> metadata is its entry in the cluster metadata, which is used
 * only if its epoch is at least that of the history's last record.
 */
final class SalvageSources {

  /**
   * An epoch after all real ones, for asking about a shard's latest keys. It is only half of the
   * largest long, because {@code ShardLineage} doubles it.
   */
  private static final long NEWEST_EPOCH = Long.MAX_VALUE / 2;

  private final List<StoppedNode> nodes;

  /** The newest metadata that any of the nodes has. */
  private final ClusterMetadata metadata;

  /** Tells from the metadata's splits and merges which keys a shard had in an epoch. */
  private final ShardLineage lineage;

  /**
   * By store id, the members whose metadata can be read, each with the size of the metadata quorum
   * that it knew.
   */
  private final Map<UUID, Integer> members = new HashMap<>();

  /** The replicas that were found, by shard. */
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
   * Returns the shards in the order in which to read them, without those that are known to be
   * empty. Of two shards that have owned a key, the later owner must come first. So shards that
   * were merged away come last. Otherwise the later owner is the one that got its range at the
   * higher offset, because offsets keep growing through splits and merges.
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

  /** True if no replica has damage that may hide records at the end of its log. */
  private static boolean hasKnownEnds(ShardHistory shard) {
    return shard.replicas().stream().allMatch(replica -> replica.log().isEndKnown());
  }

  /** Returns a shard's metadata, unless that is older than its log. */
  private @Nullable ShardMetadata agreedOrNull(ShardHistory shard) {
    ShardMetadata agreed = metadata.shards().get(shard.shard());
    return agreed != null && agreed.epoch() >= shard.lastEpoch() ? agreed : null;
  }

  /**
   * Returns the keys that a shard owned at the end of its history; null if neither log nor metadata
   * knows. The first record of each epoch names the shard's range, or names none if the shard has
   * all keys. If that record is lost, the metadata is asked.
   */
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
    // Add the keys of neighbours that were merged into this shard in an epoch that its log has not
    // reached. Their copy was committed in this shard before the merge was agreed, so a shard that
    // is in sync has it.
    for (MergedShard gone : metadata.former().merged()) {
      if (gone.into() == shard.shard()
          && gone.sinceEpoch() > shard.lastEpoch()
          && isInSync(shard)) {
        keys.add(gone.keys());
      }
    }
    return KeySelection.of(keys);
  }

  /**
   * True if nothing suggests that the shard has acknowledged writes after the end of its history.
   * That takes a replica whose log has an undamaged end, and reaches everything that is known to be
   * committed. The agreed metadata must list that replica as in sync. Without agreed metadata, the
   * logs of all replicas must have undamaged ends instead. A shard that was merged away is never in
   * sync, because its keys live on in another shard.
   */
  boolean isInSync(ShardHistory shard) {
    ShardMetadata agreed = agreedOrNull(shard);
    return !isMerged(shard.shard())
        && shard.replicas().stream()
            .filter(replica -> replica.log().isEndKnown())
            .filter(replica -> replica.log().endOffset() >= shard.committedOffset())
            .anyMatch(replica -> agreed == null ? hasKnownEnds(shard) : isMember(replica, agreed));
  }

  /** True if the metadata lists the replica's node among the shard's in-sync replicas. */
  private static boolean isMember(SalvagedReplica replica, ShardMetadata agreed) {
    return agreed.memberOrNull(replica.nodeId()) != null;
  }

  /**
   * Returns the keys that other shards may have changed after the end of this one's history: those
   * that the metadata gives to other shards, for example after a split. Returns none if the
   * metadata is older than the history.
   */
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
   * True if the members of the metadata quorum whose metadata is not here may be a majority. They
   * could then have elected leaders and acknowledged writes, of which no directory here has any
   * trace.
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
