package io.cairn.client;

import io.cairn.api.KeyRanges;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.Limits;
import io.cairn.v1.Seen;
import io.cairn.v1.ShardDescription;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The client's knowledge of its cluster: the limits, and for each shard its keys, its leader, its
 * replicas, and the newest offset and epoch that the client has seen. Only leaders, offsets and
 * epochs can change; the rest is fixed until the next map. Thread-safe.
 */
final class ShardMap {

  /**
   * The leader of a shard in an epoch.
   *
   * @param node null if there is no leader, or none with a usable address
   */
  private record Leader(@Nullable Node node, long epoch) {}

  /** The newest offset and epoch that this client has seen in the answers of a shard. */
  private static final class Progress {

    /** The largest high watermark seen, sent in write ids. A value that is too small is safe. */
    final AtomicLong offset = new AtomicLong();

    /**
     * The newest epoch and offset in answers, for session reads. The epoch is written before the
     * offset and read after it, so it is never older than the epoch in which the offset was
     * committed.
     */
    final AtomicLong answeredEpoch = new AtomicLong();

    final AtomicLong answeredOffset = new AtomicLong();
  }

  private static final class Shard {
    final int number;
    final int dividedFrom;
    final List<Node> replicas;
    volatile Leader leader;

    Shard(ShardDescription described, Leader leader, List<Node> replicas) {
      number = described.getShard();
      dividedFrom = described.hasDividedFrom() ? described.getDividedFrom() : Route.NONE;
      this.leader = leader;
      this.replicas = replicas;
    }
  }

  private final String clusterId;
  private final long version;
  private final Limits limits;
  private final Map<Integer, Node> nodes;
  private final KeyRanges ranges;

  /** In the order of the ranges. */
  private final List<Shard> byKey = new ArrayList<>();

  private final @Nullable Shard[] byNumber;
  private final int keyChanges;

  /** Maps each merged shard to the shard that took over its keys. */
  private final Map<Integer, Integer> merged = new HashMap<>();

  /**
   * The {@link Progress} of each shard, by shard number. All maps of a cluster share this object,
   * so it may include a shard that a division created after this map was fetched.
   */
  private final Map<Integer, Progress> progress;

  /**
   * Builds the map from a node's description of the cluster.
   *
   * @param nodes the nodes of the description, by node id
   * @param known the previous map of the same cluster; null if there is none
   */
  ShardMap(DescribeResponse answer, Map<Integer, Node> nodes, @Nullable ShardMap known) {
    this.clusterId = answer.getHeader().getClusterId();
    this.version = answer.getVersion();
    this.limits = answer.getLimits();
    this.nodes = nodes;
    // Before the cluster has shards, calls wait for the leader of a placeholder shard that has
    // every key.
    List<ShardDescription> described =
        answer.getShardsCount() == 0
            ? List.of(ShardDescription.getDefaultInstance())
            : answer.getShardsList().stream()
                .sorted(
                    Comparator.comparing(s -> s.getStart().toByteArray(), Arrays::compareUnsigned))
                .toList();
    ranges = KeyRanges.of(described.stream().map(shard -> shard.getStart().toByteArray()).toList());
    byNumber =
        new Shard[described.stream().mapToInt(ShardDescription::getShard).max().orElse(0) + 1];
    keyChanges = answer.getKeyChanges();
    answer.getMergedShardsList().forEach(each -> merged.put(each.getShard(), each.getInto()));
    progress = known == null ? new ConcurrentHashMap<>() : known.progress;
    progress.keySet().removeAll(merged.keySet());
    for (ShardDescription each : described) {
      Shard shard =
          new Shard(
              each,
              newer(each, known == null ? null : known.shardOrNull(each.getShard())),
              each.getReplicasList().stream().filter(nodes::containsKey).map(nodes::get).toList());
      progress(shard.number);
      byKey.add(shard);
      byNumber[shard.number] = shard;
      if (known != null && !known.hasAll(shard.number, ranges, byKey.size() - 1)) {
        // The client may have seen these keys in another shard. A replica that has reached this
        // epoch has everything that the client saw there.
        raise(progress(shard.number).answeredEpoch, each.getEpoch());
      }
    }
    saw(answer);
  }

  /**
   * True if, in this map, {@code shard} has all keys of the range at {@code index} in {@code
   * newer}.
   */
  private boolean hasAll(int shard, KeyRanges newer, int index) {
    return shardOf(newer.start(index)) == shard && shardBefore(newer.end(index)) == shard;
  }

  /**
   * Returns the leader in the shard's description, unless the previous map has one of a newer
   * epoch.
   */
  private Leader newer(ShardDescription shard, @Nullable Shard before) {
    Leader told = before == null ? null : before.leader;
    return told != null && told.epoch > shard.getEpoch() && nodes.containsValue(told.node)
        ? told
        : new Leader(nodes.get(shard.getLeader()), shard.getEpoch());
  }

  String clusterId() {
    return clusterId;
  }

  long version() {
    return version;
  }

  Limits limits() {
    return limits;
  }

  /** Returns the number of the shard that has a key. */
  int shardOf(byte[] key) {
    return byKey.get(ranges.indexOf(key)).number;
  }

  /**
   * Returns the number of the shard that has the last keys before {@code end}. An empty {@code end}
   * means no upper bound.
   */
  int shardBefore(byte[] end) {
    return byKey.get(ranges.indexBefore(end)).number;
  }

  /** Returns the numbers of the shards that have keys of a range. */
  List<Integer> shardsOf(KeyRange range) {
    return IntStream.rangeClosed(ranges.indexOf(range.start()), ranges.indexBefore(range.end()))
        .mapToObj(i -> byKey.get(i).number)
        .toList();
  }

  boolean has(int shard) {
    return shardOrNull(shard) != null;
  }

  /** Counts the divisions and merges, so that a larger number stands for a newer map. */
  int keyChanges() {
    return keyChanges;
  }

  /**
   * Returns the shard that has taken over the keys of a merged one. If the shard was not merged,
   * returns the shard itself.
   */
  int heirOf(int shard) {
    int heir = shard;
    while (!has(heir) && merged.containsKey(heir)) {
      heir = merged.get(heir);
    }
    return heir;
  }

  /** Returns the first key of a shard. The shard must be in this map. */
  byte[] startOf(int shard) {
    for (int i = 0; i < byKey.size(); i++) {
      if (byKey.get(i).number == shard) {
        return ranges.start(i);
      }
    }
    throw new IllegalArgumentException("the map has no shard " + shard);
  }

  /** Returns the shard from which this one was divided, or {@link Route#NONE}. */
  int dividedFrom(int shard) {
    Shard known = shardOrNull(shard);
    return known == null ? Route.NONE : known.dividedFrom;
  }

  private Progress progress(int shard) {
    return progress.computeIfAbsent(shard, unused -> new Progress());
  }

  private @Nullable Shard shardOrNull(int number) {
    return number >= 0 && number < byNumber.length ? byNumber[number] : null;
  }

  @Nullable Node leaderOrNull(int shard) {
    Shard known = shardOrNull(shard);
    return known == null ? null : known.leader.node;
  }

  /**
   * Returns a node that has a replica of the shard.
   *
   * @param preferred chosen if it has a replica
   * @param turn the number of nodes that were tried before
   */
  Node replica(int shard, Node preferred, int turn) {
    List<Node> holders = replicas(shard);
    return holders.isEmpty() || holders.contains(preferred)
        ? preferred
        : holders.get(turn % holders.size());
  }

  /** Returns the nodes that have a replica of the shard, as far as known. */
  List<Node> replicas(int shard) {
    Shard known = shardOrNull(shard);
    return known == null ? List.of() : known.replicas;
  }

  /** True if the cluster has this node and no other. */
  boolean isOnlyNode(Node node) {
    return nodes.size() == 1 && nodes.containsValue(node);
  }

  @Nullable Node nodeOrNull(int nodeId) {
    return nodes.get(nodeId);
  }

  /**
   * Updates the map after a node has answered that it does not lead the shard. The map adopts the
   * named leader if its epoch is newer. With the same epoch, it does so only if its current leader
   * is {@code denied}.
   *
   * @param denied the node that does not lead the shard
   * @param named the leader according to that node; null if it knows none
   * @return true if the map now names another leader than {@code denied}
   */
  boolean correct(int shard, Node denied, @Nullable Node named, long epoch) {
    Shard known = shardOrNull(shard);
    if (known == null) {
      return false;
    }
    synchronized (known) {
      Leader before = known.leader;
      if (named != null
          && (epoch > before.epoch || (epoch == before.epoch && denied.equals(before.node)))) {
        known.leader = new Leader(named, epoch);
      }
    }
    Node now = leaderOrNull(shard);
    return now != null && !now.equals(denied);
  }

  /** The largest high watermark that the client has seen. */
  long seenOffset(int shard) {
    return progress(shard).offset.get();
  }

  /**
   * Returns the offsets that a session read of these shards must see. Includes the offsets of
   * shards that are newer than this map, which may have the keys by now.
   */
  List<Seen> seen(Collection<Integer> shards) {
    if (progress.size() == byKey.size()) {
      return shards.stream().map(this::seenOf).toList();
    }
    return progress.keySet().stream()
        .filter(number -> shards.contains(number) || shardOrNull(number) == null)
        .map(this::seenOf)
        .toList();
  }

  private Seen seenOf(int shard) {
    Progress known = progress(shard);
    long offset = known.answeredOffset.get(); // before the epoch
    return Seen.newBuilder()
        .setShard(shard)
        .setOffset(offset)
        .setEpoch(known.answeredEpoch.get())
        .build();
  }

  /** Learns from the header of an answer. */
  void saw(int shard, long epoch, long offset) {
    Progress known = progress(shard);
    raise(known.answeredEpoch, epoch);
    raise(known.answeredOffset, offset);
    raise(known.offset, offset);
  }

  private static void raise(AtomicLong seen, long value) {
    long before = seen.get();
    while (value > before && !seen.compareAndSet(before, value)) {
      before = seen.get();
    }
  }

  /**
   * Records each shard's high watermark from a description of the cluster, and ignores the rest.
   */
  void saw(DescribeResponse answer) {
    for (ShardDescription shard : answer.getShardsList()) {
      raise(progress(shard.getShard()).offset, shard.getHighWatermark());
    }
  }

  /**
   * Forgets the high watermark that was sent in a write id, after the leader refused it. The offset
   * is too old, or it is beyond the log of a node that was restored from a backup.
   *
   * @return false if the client has seen another offset since
   */
  boolean forget(int shard, long refused) {
    return progress(shard).offset.compareAndSet(refused, 0);
  }
}
