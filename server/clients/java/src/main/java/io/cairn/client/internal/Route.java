package io.cairn.client.internal;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.v1.ResponseHeader;
import io.cairn.v1.Seen;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The routing of one call: where each attempt goes, and how long to wait before the next.
 *
 * <p>Requests that need the leader of a shard go to the node that the shard map names. If that node
 * does not lead, they go to the leader that its answer names (the hint): the first time at once,
 * later with pauses. If the leader is unknown, the map is fetched while the call waits. The call
 * continues as soon as the map names another node, or another call has found the leader.
 *
 * <p>All other requests go to the nearest replica or the preferred node (see {@link Nodes}), and to
 * the next node if that fails. Calls for a node that only this client cannot reach take a
 * {@linkplain Detours detour}: they are sent to another node, which forwards them.
 *
 * <p>The route also connects the call with the client's <i>session</i>, which records how far into
 * the log of each shard the client has seen. Every answer advances the session. A SESSION read
 * sends these positions, so that it sees no older data, and the id of a write carries one of the
 * offsets.
 */
public final class Route {

  /** The shard number that means "no shard". */
  public static final int NONE = -1;

  private final CallState client;

  /** The keys of the call, which determine its shard; empty if the call concerns no shard. */
  private final List<byte[]> keys;

  private final boolean toLeader;

  /** True if the call's key is the end of a range, and the call needs the keys before it. */
  private boolean isBeforeKey;

  /** The node for the next attempt only, after a redirect; null to follow the shard map. */
  private @Nullable Node hintedLeader;

  /** The node that the attempt is meant for. On a detour it is sent to another. */
  private volatile @Nullable Node target;

  /** True if the attempt under way took no detour. */
  private volatile boolean isDirect;

  /** The leader at which the call last failed. A map that names another ends the pause. */
  private @Nullable Node failedLeader;

  /**
   * The last leader at which the call failed because that node seemed unable to serve any shard. If
   * another node answers the call in the end, reads from replicas avoid this one too.
   */
  private @Nullable Node lostLeader;

  /**
   * True during a pause that follows a failure at the leader, or the lack of a leader. A map that
   * names another leader ends such a pause.
   */
  private boolean awaitsLeader;

  /**
   * During a pause in search of a leader, the call's shard; otherwise {@link #NONE}. The pause ends
   * when that shard's leader answers another call. Unlike {@link #awaitsLeader}, it is also set
   * after repeated redirects.
   */
  private int soughtShard = NONE;

  private int attemptedShard = NONE;

  /** The number of "not the leader" answers after which the call had another node to try. */
  private int redirections;

  /** Counts the failures after which the call has moved on to the next node. */
  private int lostNodes;

  /** The number of backoff delays so far, with which the next delay grows. */
  private int pauses;

  /** For a call without keys, when its latest attempt began. */
  private long attemptedNanos;

  /**
   * For a call without keys, the node to avoid because its latest attempt timed out there, or null.
   */
  private @Nullable Node timedOut;

  private Route(CallState client, List<byte[]> keys, boolean toLeader) {
    this.client = client;
    this.keys = keys;
    this.toLeader = toLeader;
  }

  /** To any node of the cluster. */
  public static Route toAnyNode(CallState client) {
    return new Route(client, List.of(), false);
  }

  /**
   * A route to a node that has the shard of a key.
   *
   * @param key not copied, so it must not be changed
   * @param toLeader true if only the leader of the shard will do
   */
  public static Route toShardOf(CallState client, byte[] key, boolean toLeader) {
    return new Route(client, List.of(key), toLeader);
  }

  /**
   * A route to a node that has the last keys of a range.
   *
   * @param end exclusive; empty for no upper bound
   */
  public static Route toShardBefore(CallState client, byte[] end, boolean toLeader) {
    Route route = toShardOf(client, end, toLeader);
    route.isBeforeKey = true;
    return route;
  }

  /** A route to a node that has the shards of all these keys, according to the shard map. */
  public static Route toShardsOf(CallState client, List<byte[]> keys, boolean toLeader) {
    return new Route(client, keys, toLeader);
  }

  private ShardMap map() {
    return Objects.requireNonNull(client.cluster().mapOrNull(), "sent without a map");
  }

  int shard() {
    return shardIn(map());
  }

  /** The shard of the newest attempt; {@link #NONE} if it followed no map. */
  int attemptedShard() {
    return attemptedShard;
  }

  int shardIn(ShardMap map) {
    return isBeforeKey ? map.shardBefore(keys.getFirst()) : map.shardOf(keys.getFirst());
  }

  /** Returns the key under which the session keeps the offsets of this call's shard. */
  private Key firstKey() {
    return Key.of(keys.getFirst());
  }

  /** True if the attempt under way went straight to a node to which there is a detour by now. */
  boolean missesDetour() {
    Node node = target;
    return node != null && isDirect && !client.wayTo(node).equals(node);
  }

  boolean isToLeader() {
    return toLeader;
  }

  /** True for a read that any replica of its shards may answer. */
  boolean isReplicaRead() {
    return !toLeader && !keys.isEmpty();
  }

  /** The node for the next attempt; null if the shard has no leader. */
  @Nullable Node nextNodeOrNull() {
    awaitsLeader = false;
    soughtShard = NONE;
    Node node = targetOrNull();
    Node way = node == null || keys.isEmpty() ? node : client.wayTo(node);
    target = node;
    isDirect = Objects.equals(way, node);
    return way;
  }

  private @Nullable Node targetOrNull() {
    Node node = hintedLeader;
    if (node != null) {
      hintedLeader = null;
      return node;
    }
    if (keys.isEmpty()) {
      return anyNode();
    }
    attemptedShard = shard();
    return toLeader
        ? map().leaderOrNull(attemptedShard)
        : client.nodes().replica(map(), attemptedShard, lostNodes);
  }

  /**
   * Returns the node for a call without keys, which is the preferred node. After a timeout, it
   * first skips the nodes that have been silent during that attempt too. {@link Detours} has probed
   * them meanwhile, so they would probably time out as well, and each timeout doubles the wait for
   * the next attempt.
   */
  private Node anyNode() {
    if (timedOut != null) {
      client.nodes().preferOneHeardSince(attemptedNanos - ConnectionLiveness.QUIET_NANOS, timedOut);
    }
    timedOut = null;
    attemptedNanos = client.timer().nanoTime();
    return client.nodes().preferred();
  }

  /** True if the call must be divided by shard, because its shards may have different leaders. */
  boolean fallsApart(FailureStatus failure) {
    return keys.size() > 1
        && failure.failure() == Failure.NOT_LEADER
        && keys.stream().mapToInt(map()::shardOf).distinct().count() > 1;
  }

  /**
   * Learns from a failure, and returns how long to wait before the next attempt.
   *
   * @param node null if there was no node to send the request to
   */
  long pauseNanos(@Nullable Node node, FailureStatus failure) {
    if (!Failures.isTheNodes(failure)) {
      return backoffNanos(failure);
    }
    if (node != null && !node.equals(target)) { // a detour has failed, which counts for its target
      return toLeader ? leaderFailedNanos(target, failure) : nodeFailedNanos(target, failure);
    }
    if (failure.failure() == Failure.NOT_LEADER && node != null && !keys.isEmpty()) {
      return redirectedNanos(node, failure);
    }
    return toLeader ? leaderFailedNanos(node, failure) : nodeFailedNanos(node, failure);
  }

  /**
   * Handles the answer that a node does not lead the shard, and returns the pause before the next
   * attempt. The answer may have a hint, which names the leader by address or node id, with its
   * shard and epoch.
   *
   * <p>A hint with an epoch can correct the shard map, for all calls. A hint without one, or about
   * another shard, cannot be compared with the map, so only this call follows it, for one attempt.
   * If neither the hint nor the map offers another node, the answer counts as an ordinary failure.
   */
  private long redirectedNanos(Node node, FailureStatus failure) {
    Map<String, String> hint = failure.metadata();
    String address = hint.get("leader");
    Node leader =
        address == null
            ? map().nodeOrNull((int) number(hint.get("leader-node")))
            : client.nodes().namedOrNull(address, node);
    long epoch = number(hint.get("epoch"));
    long ofShard = number(hint.get("shard"));
    if (ofShard >= 0 && ofShard != shard()) {
      client.cluster().refresh(); // the key belongs to a newer shard, which the map lacks
      epoch = -1;
    }
    boolean corrected = map().correct(shard(), node, leader, epoch);
    if (leader != null && !leader.equals(node) && epoch < 0) {
      hintedLeader = leader; // worth one attempt, but no reason to change the map
    } else if (!corrected) {
      return toLeader ? leaderFailedNanos(node, failure) : nodeFailedNanos(node, failure);
    } else if (!toLeader) {
      hintedLeader = map().leaderOrNull(shard()); // certainly has the shard
    }
    redirections++;
    if (redirections == 1) {
      return 0;
    }
    client.cluster().refresh(); // repeated redirects mean that the hints are stale
    soughtShard = toLeader ? shard() : NONE;
    return backoffNanos(failure);
  }

  private static long number(@Nullable String text) {
    try {
      return text == null ? -1 : Long.parseLong(text);
    } catch (NumberFormatException e) {
      return -1;
    }
  }

  /**
   * Starts the search for a new leader by fetching the map. Returns a backoff delay, or 0 if the
   * map already names another leader.
   */
  private long leaderFailedNanos(@Nullable Node node, FailureStatus failure) {
    if (node != null && Failures.isLost(failure)) {
      client.nodes().leave(node); // so that the map is fetched from another node
      lostLeader = node;
    }
    client.cluster().refresh();
    failedLeader = node;
    awaitsLeader = true;
    soughtShard = shard();
    long nanos = backoffNanos(failure);
    return goesElsewhere(map()) ? 0 : nanos;
  }

  /** Moves a call that needs no leader on to the next node, and returns the pause before it. */
  private long nodeFailedNanos(@Nullable Node node, FailureStatus failure) {
    if (node != null) {
      timedOut =
          node.hasForwarder() && failure.failure() == Failure.DEADLINE_EXCEEDED ? node : null;
      client.nodes().leave(node);
      client.nodes().leaveAsReplica(node);
    }
    lostNodes++;
    // No pause while there are nodes that were not tried yet.
    return lostNodes % client.nodes().size() == 0 ? backoffNanos(failure) : 0;
  }

  private long backoffNanos(FailureStatus failure) {
    return Backoff.delayNanos(pauses++, failure.retryDelay().toNanos(), client.random());
  }

  /** True while the call waits for a leader other than the one at which it failed. */
  boolean awaitsLeader() {
    return awaitsLeader;
  }

  /** True if this shard map names a leader other than the one at which the call failed. */
  boolean goesElsewhere(ShardMap newer) {
    Node leader = newer.leaderOrNull(shardIn(newer));
    return leader != null && !leader.equals(failedLeader);
  }

  /** True if the attempt under way goes to another node than the map's leader, if it has one. */
  boolean missesLeader(ShardMap newer) {
    Node leader = newer.leaderOrNull(shardIn(newer));
    return leader != null && !leader.equals(target);
  }

  /** Adds the leader at which this call failed, if any, to {@code nodes}. */
  void addFailed(Set<Node> nodes) {
    Node node = failedLeader;
    if (node != null) {
      nodes.add(node);
    }
  }

  /** The shard whose leader the call waits to find; {@link #NONE} if it waits for no leader. */
  int soughtShard() {
    return soughtShard;
  }

  /**
   * Forgets the leader that the last answer named, because the leader in the shard map has answered
   * another call.
   */
  void onLeaderFound() {
    hintedLeader = null;
  }

  /**
   * Advances the client's session by the answer.
   *
   * @param positions as from {@link Rpc#positionsOrNull}
   */
  void onAnswer(ResponseHeader header, @Nullable List<Seen> positions) {
    if (lostLeader != null && !lostLeader.equals(target)) {
      client.nodes().leaveAsReplica(lostLeader); // the cluster works, so the fault was that node's
    }
    if (positions != null) {
      map().saw(header, positions);
    } else if (keys.isEmpty()) {
      ShardMap map = client.cluster().mapOrNull();
      if (map != null && map.clusterId().equals(header.getClusterId())) {
        map.session().onDescribed(header.getShard(), header.getEpoch(), header.getOffset());
      }
    } else {
      map()
          .session()
          .onAnswer(firstKey(), header.getShard(), header.getEpoch(), header.getOffset());
    }
  }

  /**
   * Returns the <i>seen offset</i> for the id of a new write: a high watermark of the key's shard
   * that the client has seen. Any attempt of the write lies at or after it in the log, which tells
   * the leader whether it would still remember an earlier attempt.
   */
  long seenOffset() {
    return map().session().writeOffset(firstKey());
  }

  /** Returns how far the client has seen the keys, for a SESSION read. */
  public List<Seen> seen() {
    ShardMap map = map();
    Map<Integer, Range> byShard = new TreeMap<>();
    keys.forEach(key -> byShard.merge(map.shardOf(key), Range.only(Key.of(key)), Range::hull));
    return map.seen(KeySelection.of(List.copyOf(byShard.values())));
  }

  /**
   * Forgets the {@link #seenOffset} that was sent in a write id, after the leader refused it as too
   * old. The next map brings a newer one. It is fetched from the leader, because the offsets that
   * followers know may be too old as well.
   *
   * @return false if the client has seen another offset since
   */
  boolean forgetOffset(long refused) {
    ShardMap map = map();
    int shard = shardIn(map);
    if (!map.session().forgetWriteOffset(firstKey(), refused)) {
      return false;
    }
    Node leader = map.leaderOrNull(shard);
    if (leader != null) {
      client.nodes().prefer(leader);
    }
    return true;
  }
}
