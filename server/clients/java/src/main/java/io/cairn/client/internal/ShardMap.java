package io.cairn.client.internal;

import com.google.protobuf.ByteString;
import io.cairn.api.KeyRanges;
import io.cairn.api.Positions;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.replication.core.position.Session;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.Limits;
import io.cairn.v1.ResponseHeader;
import io.cairn.v1.Seen;
import io.cairn.v1.ShardDescription;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The client's knowledge of its cluster: the limits, and for each shard its keys, its leader and
 * its replicas. It is built from a <i>description</i>, a node's answer to {@code Describe}. Only
 * the leaders can change, when a node redirects a call; the rest is fixed until the next map.
 * Thread-safe.
 *
 * <p>The map also holds the client's <i>session</i>, which records how far the client has seen each
 * key range, so that a SESSION read returns no older data. A log position is a shard, an epoch and
 * an offset ({@code Bound}). A {@code Span} pairs a position with the key range for which it holds,
 * and {@code Seen} is the same on the wire. A {@code Frontier} is a set of spans.
 */
public final class ShardMap {

  /**
   * The leader of a shard in an epoch.
   *
   * @param node null if there is no leader, or none with a usable address
   */
  private record Leader(@Nullable Node node, long epoch) {}

  private static final class Shard {
    final int number;

    /** The epoch in the description. That of {@link #leader} may be newer, after a redirect. */
    final long epoch;

    /** The shard whose split created this one, or {@link Route#NONE}. */
    final int dividedFrom;

    final List<Node> replicas;
    volatile Leader leader;

    Shard(ShardDescription described, Leader leader, List<Node> replicas) {
      number = described.getShard();
      epoch = described.getEpoch();
      dividedFrom = described.hasDividedFrom() ? described.getDividedFrom() : Route.NONE;
      this.leader = leader;
      this.replicas = replicas;
    }
  }

  private final String clusterId;

  /** The version of the cluster metadata that the description was made from. */
  private final long version;

  private final Limits limits;
  private final Map<Integer, Node> nodes;
  private final List<Node> aliveNodes;
  private final KeyRanges ranges;

  /** In the order of the ranges. */
  private final List<Shard> byKey = new ArrayList<>();

  private final @Nullable Shard[] byNumber;
  private final int keyChanges;

  /** Maps each merged shard to the shard that took over its keys. */
  private final Map<Integer, Integer> merged = new HashMap<>();

  /** The keys, the epoch and the high watermark of each shard, as they were described. */
  private final Frontier layout;

  /** The log positions that the client has seen. All maps of a cluster share this instance. */
  private final Session session;

  /**
   * Builds the map from a node's description of the cluster.
   *
   * @param nodes the nodes of the description, by node id
   * @param known the previous map of the same cluster; null if there is none
   */
  public ShardMap(DescribeResponse answer, Map<Integer, Node> nodes, @Nullable ShardMap known) {
    this.clusterId = answer.getHeader().getClusterId();
    this.version = answer.getVersion();
    this.limits = answer.getLimits();
    this.nodes = nodes;
    // A node without news of a controller may have an outdated list of the live nodes.
    boolean isCurrent = answer.getController() != 0 || standsAside(answer);
    aliveNodes =
        answer.getNodesList().stream()
            .filter(node -> isCurrent && node.getAlive())
            .map(node -> nodes.get(node.getNodeId()))
            .filter(Objects::nonNull)
            .toList();
    List<ShardDescription> described = inKeyOrder(answer);
    ranges = KeyRanges.of(described.stream().map(shard -> shard.getStart().toByteArray()).toList());
    byNumber =
        new Shard[described.stream().mapToInt(ShardDescription::getShard).max().orElse(0) + 1];
    keyChanges = answer.getKeyChanges();
    answer.getMergedShardsList().forEach(each -> merged.put(each.getShard(), each.getInto()));
    for (ShardDescription each : described) {
      Shard shard =
          new Shard(
              each,
              newer(each, known == null ? null : known.shardOrNull(each.getShard())),
              each.getReplicasList().stream().filter(nodes::containsKey).map(nodes::get).toList());
      byKey.add(shard);
      byNumber[shard.number] = shard;
    }
    layout = layout(described);
    session = known == null ? new Session() : known.session;
    session.onMap(layout);
  }

  /**
   * True if the answering node lists itself as failed. It then <i>stands aside</i>: it still runs,
   * but has given up its leaderships because of a bad link or disk. Such a node has news of a
   * controller, which recorded the failure, even if it hears none itself. So its list of live nodes
   * can be trusted.
   */
  static boolean standsAside(DescribeResponse answer) {
    String id = answer.getHeader().getNodeId();
    return answer.getNodesList().stream()
        .anyMatch(node -> !node.getAlive() && id.equals(Integer.toString(node.getNodeId())));
  }

  /**
   * Returns the shards in key order. If the cluster has none yet, returns a placeholder that covers
   * all keys and has no leader, so that calls wait for one.
   */
  private static List<ShardDescription> inKeyOrder(DescribeResponse answer) {
    return answer.getShardsCount() == 0
        ? List.of(ShardDescription.getDefaultInstance())
        : answer.getShardsList().stream()
            .sorted(Comparator.comparing(s -> s.getStart().toByteArray(), Arrays::compareUnsigned))
            .toList();
  }

  private static Frontier layout(List<ShardDescription> inKeyOrder) {
    List<Span> spans = new ArrayList<>();
    ByteString end = ByteString.EMPTY;
    for (ShardDescription shard : inKeyOrder.reversed()) {
      spans.add(
          new Span(
              Positions.range(shard.getStart(), end),
              new Bound(shard.getShard(), shard.getEpoch(), shard.getHighWatermark())));
      end = shard.getStart();
    }
    return Frontier.of(spans);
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

  public long version() {
    return version;
  }

  public Limits limits() {
    return limits;
  }

  /** Returns the number of the shard that has a key. */
  public int shardOf(byte[] key) {
    return byKey.get(ranges.indexOf(key)).number;
  }

  /**
   * Returns the number of the shard that has the last keys before {@code end}. An empty {@code end}
   * means no upper bound.
   */
  public int shardBefore(byte[] end) {
    return byKey.get(ranges.indexBefore(end)).number;
  }

  /** Returns the numbers of the shards that have keys of a range. */
  public List<Integer> shardsOf(byte[] start, byte[] end) {
    return IntStream.rangeClosed(ranges.indexOf(start), ranges.indexBefore(end))
        .mapToObj(i -> byKey.get(i).number)
        .toList();
  }

  public boolean has(int shard) {
    return shardOrNull(shard) != null;
  }

  /** Counts the splits and merges, so that a larger number stands for a newer map. */
  public int keyChanges() {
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

  /** Returns the shard from which this one was divided, or {@link Route#NONE}. */
  int dividedFrom(int shard) {
    Shard known = shardOrNull(shard);
    return known == null ? Route.NONE : known.dividedFrom;
  }

  private @Nullable Shard shardOrNull(int number) {
    return number >= 0 && number < byNumber.length ? byNumber[number] : null;
  }

  public @Nullable Node leaderOrNull(int shard) {
    Shard known = shardOrNull(shard);
    return known == null ? null : known.leader.node;
  }

  /**
   * Returns a node that has a replica of the shard.
   *
   * @param preferred chosen if it has a replica
   * @param turn the number of nodes that were tried before
   */
  public Node replica(int shard, Node preferred, int turn) {
    List<Node> holders = replicas(shard);
    return holders.isEmpty() || holders.contains(preferred) || preferred.forwards()
        ? preferred
        : holders.get(turn % holders.size());
  }

  /** Returns the nodes that have a replica of the shard, as far as known. */
  public List<Node> replicas(int shard) {
    Shard known = shardOrNull(shard);
    return known == null ? List.of() : known.replicas;
  }

  /** Returns the nodes that the controller counts as alive; none if there is no controller. */
  List<Node> aliveNodes() {
    return aliveNodes;
  }

  /** True if the cluster has this node and no other. */
  boolean isOnlyNode(Node node) {
    return nodes.size() == 1 && nodes.containsValue(node);
  }

  public @Nullable Node nodeOrNull(int nodeId) {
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

  public Session session() {
    return session;
  }

  /** True if the shard has a newer epoch than this map knows, and so perhaps other keys. */
  boolean isOlderThan(int shard, long epoch) {
    Shard known = shardOrNull(shard);
    return epoch > (known == null ? 0 : known.epoch);
  }

  /** Returns what a session read of these keys must see. */
  public List<Seen> seen(KeySelection keys) {
    return session.seen(keys).spans().stream().map(Positions::toWire).toList();
  }

  /**
   * Advances the session by the answer to a request for several keys. The position in the header
   * counts too, unless {@code positions} has one for that shard.
   */
  public void saw(ResponseHeader header, List<Seen> positions) {
    positions.forEach(seen -> session.onAnswer(Positions.span(seen)));
    if (header.getEpoch() > 0
        && positions.stream().noneMatch(seen -> seen.getShard() == header.getShard())) {
      session.onAnswer(spanOf(new Bound(header.getShard(), header.getEpoch(), header.getOffset())));
    }
  }

  /**
   * Returns the keys to which the log position in a response header applies, because a header names
   * only its shard. In an epoch that this map does not know, the shard may have any keys, so all
   * keys are assumed. That is safe, and only sends some reads to a leader.
   */
  private Span spanOf(Bound bound) {
    return layout.spans().stream()
        .filter(
            span -> span.bound().shard() == bound.shard() && span.bound().epoch() == bound.epoch())
        .map(span -> new Span(span.keys(), bound))
        .findFirst()
        .orElse(new Span(new Range(Key.EMPTY, Key.EMPTY), bound));
  }

  /** Takes the high watermarks from a description that is older than this map. */
  void saw(DescribeResponse answer) {
    session.onDescribed(layout(inKeyOrder(answer)));
  }
}
