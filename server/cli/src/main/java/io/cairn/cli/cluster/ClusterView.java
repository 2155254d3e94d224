package io.cairn.cli.cluster;

import com.google.protobuf.ByteString;
import io.cairn.cli.rows.TupleKeys;
import io.cairn.cli.shell.Table;
import io.cairn.cli.shell.Units;
import io.cairn.client.CairnClient;
import io.cairn.v1.AsideReason;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.FollowerStatus;
import io.cairn.v1.NodeDescription;
import io.cairn.v1.NodeHealth;
import io.cairn.v1.ShardDescription;
import io.cairn.v1.ShardStatus;
import io.cairn.v1.StatusResponse;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a command has learned about a cluster at one moment: its metadata, and the status of each
 * node. The two can disagree, because the metadata cannot change without a majority. The methods
 * combine them into the facts that the status commands and {@code cairn ui} show.
 *
 * @param agreed the metadata that the quorum has agreed on, as one node described it
 * @param statuses by node id, for the nodes that answered
 * @param silent by node id, why each of the others did not answer
 */
public record ClusterView(
    DescribeResponse agreed, Map<Integer, StatusResponse> statuses, Map<Integer, String> silent) {

  private static final int NAMED_SHARDS = 5;
  private static final long LONG_LAG_MILLIS = 3_000;

  /** The roles in which a replica does not serve its data. */
  private static final Set<String> IDLE_ROLES =
      Set.of("RECOVERING", "REBUILDING", "WITHDRAWN", "DAMAGED", "HALTED");

  /** A follower, and the status of the shard on its leader. */
  record Follower(ShardStatus leader, FollowerStatus status) {
    int shard() {
      return leader.getShard();
    }

    /** Returns how many operations are in the leader's log, but not yet on the follower's disk. */
    long behindOperations() {
      return Math.max(0, leader.getLogEndOffset() - status.getAckedOffset());
    }

    /** Returns for example "120 operations, 40 ms"; "-" if the follower has caught up. */
    String lag() {
      long operations = behindOperations();
      return operations == 0
          ? "-"
          : Units.count(operations) + " operations, " + status.getLagMillis() + " ms";
    }

    void addTo(Table followers) {
      String inSync = status.getInSync() ? "yes" : "no";
      boolean isConnected = status.getConnected();
      followers.row(
          status.getNodeId(),
          shard(),
          inSync,
          isConnected ? "yes" : "no",
          isConnected ? lag() : "unknown");
    }
  }

  /** Returns a key as the other commands print it. */
  static String text(ByteString key) {
    return TupleKeys.forPeople(key.toByteArray());
  }

  /**
   * Asks all nodes for their status at the same time.
   *
   * @param connect returns a client for an address; it is closed here
   */
  static ClusterView ask(DescribeResponse agreed, Function<String, CairnClient> connect) {
    Map<String, CairnClient> clients = new HashMap<>();
    try {
      return askWith(agreed, address -> clients.computeIfAbsent(address, connect));
    } finally {
      clients.values().forEach(CairnClient::close);
    }
  }

  /** The same as {@link #ask}, with clients that stay open. */
  public static ClusterView askWith(
      DescribeResponse agreed, Function<String, CairnClient> clientOf) {
    return new StatusRound(
            address -> clientOf.apply(address).async().status(),
            address -> clientOf.apply(address).async().describe())
        .ask(agreed);
  }

  /**
   * Adds the status of the node that was asked if the metadata lacks it. Only it knows why it
   * cannot join.
   */
  public ClusterView withUnregistered(CairnClient asked) {
    String askedId = agreed.getHeader().getNodeId();
    if (agreed.getNodesList().stream()
        .anyMatch(node -> askedId.equals(Integer.toString(node.getNodeId())))) {
      return this;
    }
    StatusResponse status = asked.status();
    Map<Integer, StatusResponse> all = new TreeMap<>(statuses);
    all.put(Integer.parseInt(status.getHeader().getNodeId()), status);
    return new ClusterView(agreed, all, silent);
  }

  /**
   * False if the metadata comes from a node that is starting, and says nothing about the cluster.
   */
  public boolean hasMetadata() {
    return agreed.getNodesCount() > 0;
  }

  /** True if a node has not loaded the metadata that this view shows. */
  boolean lacksMetadata(StatusResponse status) {
    return agreed.getVersion() > 0
        && status.hasNetwork()
        && status.getNetwork().getMetadataVersion() == 0;
  }

  /** Returns the nodes. Without metadata these are the members, of which only the ids are known. */
  List<NodeDescription> nodes() {
    if (hasMetadata()) {
      return agreed.getNodesList();
    }
    Set<Integer> ids = new TreeSet<>(statuses.keySet());
    statuses.values().forEach(status -> ids.addAll(status.getConfiguredMembersList()));
    return ids.stream().map(id -> NodeDescription.newBuilder().setNodeId(id).build()).toList();
  }

  ClusterLinks links() {
    return new ClusterLinks(this);
  }

  /** Returns why a running node stands aside, for example "slow link"; null if it does not. */
  @Nullable String asideOrNull(NodeDescription node) {
    if (node.getAlive()) {
      return null;
    }
    AsideReason reason = links().asideOrNull(node.getNodeId());
    if (reason == null && links().isIsolated(node.getNodeId())) {
      reason = AsideReason.ASIDE_REASON_BROKEN_LINK; // the others cannot know that it runs
    }
    return reason == null ? null : ClusterLinks.words(reason);
  }

  /** Returns all followers, as their leaders report them. */
  List<Follower> followers() {
    return agreed.getShardsList().stream()
        .flatMap(shard -> {
          ShardStatus leader = shardOnNodeOrNull(shard.getShard(), shard.getLeader());
          return leader == null
              ? Stream.empty()
              : leader.getFollowersList().stream().map(follower -> new Follower(leader, follower));
        })
        .toList();
  }

  /**
   * Returns the status of a shard on a node; null if the node did not answer or does not hold it.
   */
  private @Nullable ShardStatus shardOnNodeOrNull(int shard, int nodeId) {
    StatusResponse status = statuses.get(nodeId);
    return status == null
        ? null
        : status.getShardsList().stream()
            .filter(one -> one.getShard() == shard)
            .findFirst()
            .orElse(null);
  }

  /** Returns a shard's status on its leader; null if the leader does not answer or serve it. */
  @Nullable ShardStatus onLeaderOrNull(ShardDescription shard) {
    return workingOrNull(shard, shard.getLeader());
  }

  private @Nullable ShardStatus workingOrNull(ShardDescription shard, int nodeId) {
    ShardStatus replica = shardOnNodeOrNull(shard.getShard(), nodeId);
    return replica == null || IDLE_ROLES.contains(replica.getRole()) ? null : replica;
  }

  /**
   * Returns the in-sync replicas that answer for the shard. The metadata alone does not show them:
   * without a majority it cannot change, and keeps dead replicas in sync.
   */
  List<Integer> confirmedInSync(ShardDescription shard) {
    return shard.getInSyncReplicasList().stream()
        .filter(nodeId -> workingOrNull(shard, nodeId) != null)
        .toList();
  }

  /** Returns the other replicas that the metadata calls in sync. */
  List<Integer> unconfirmedInSync(ShardDescription shard) {
    return shard.getInSyncReplicasList().stream()
        .filter(nodeId -> workingOrNull(shard, nodeId) == null)
        .toList();
  }

  /**
   * Returns a status with a shard's size: its leader's, else that of an in-sync replica, or null.
   */
  @Nullable ShardStatus withSizeOrNull(ShardDescription shard) {
    ShardStatus status = onLeaderOrNull(shard);
    for (int nodeId : shard.getInSyncReplicasList()) {
      status = status != null ? status : workingOrNull(shard, nodeId);
    }
    return status;
  }

  /**
   * Returns the controller's node id, or 0 if there is none. Also returns 0 if the majority is
   * gone, because a controller notices that only after a while.
   */
  int controllerOrNone() {
    if (links().areAllCutOff()) {
      return 0;
    }
    List<Integer> members = agreed.getMetadataMembersList();
    long gone = members.stream().filter(this::isGone).count();
    return gone > 0 && gone * 2 >= members.size() ? 0 : agreed.getController();
  }

  /** True if neither this command nor another node reaches the node. */
  private boolean isGone(int nodeId) {
    return silent.containsKey(nodeId)
        && statuses.values().stream().anyMatch(status -> ClusterLinks.misses(status, nodeId));
  }

  /** Returns of how many shards a node is a replica. */
  long held(int nodeId) {
    return agreed.getShardsList().stream()
        .filter(shard -> shard.getReplicasList().contains(nodeId))
        .count();
  }

  /**
   * Returns a node's state in words. The metadata alone does not show it: without a majority it
   * cannot change, and calls dead nodes alive.
   */
  String state(NodeDescription node) {
    String aside = asideOrNull(node);
    if (aside != null) {
      return "stands aside (" + aside + ")";
    }
    StatusResponse status = statuses.get(node.getNodeId());
    if (status == null) {
      return node.getAlive() ? "no answer" : hasMetadata() ? "down" : "unknown";
    }
    return (node.getAlive() && !lacksMetadata(status) ? "alive, " : "not joined, ")
        + word(status.getHealth());
  }

  /** Returns the health in words, for example "read only". */
  static String word(NodeHealth health) {
    return health.name().replace("NODE_HEALTH_", "").replace('_', ' ').toLowerCase(Locale.ROOT);
  }

  /** Names shards at the start of a sentence: "Shard 3", "Shards 3, 4", "50 shards (3, 4, ...)". */
  static String shards(List<Integer> numbers) {
    if (numbers.size() <= NAMED_SHARDS) {
      return (numbers.size() == 1 ? "Shard " : "Shards ") + list(numbers);
    }
    return numbers.size() + " shards (" + list(numbers.subList(0, NAMED_SHARDS)) + ", ...)";
  }

  /** True if a shard's leader reports that it does not serve the shard yet. */
  boolean isOpening(ShardDescription shard) {
    ShardStatus leader = shardOnNodeOrNull(shard.getShard(), shard.getLeader());
    return leader == null
        ? statuses.containsKey(shard.getLeader())
        : !leader.getRole().isEmpty() && !leader.getRole().equals("LEADER");
  }

  /** True if a replica says that it cannot write, or its leader has long been waiting for it. */
  boolean holdsUp(ShardDescription shard, int nodeId) {
    ShardStatus replica = shardOnNodeOrNull(shard.getShard(), nodeId);
    ShardStatus leader = shardOnNodeOrNull(shard.getShard(), shard.getLeader());
    return (replica != null && replica.getStalled())
        || (leader != null
            && leader.getFollowersList().stream()
                .anyMatch(
                    one -> one.getNodeId() == nodeId && one.getLagMillis() > LONG_LAG_MILLIS));
  }

  /** True if a node reports that it must rebuild its replica by copying the whole shard. */
  boolean isRebuilding(int shard, int nodeId) {
    ShardStatus replica = shardOnNodeOrNull(shard, nodeId);
    return replica != null && replica.getRole().equals("REBUILDING");
  }

  /**
   * True if the replica being removed cannot leave the shard yet, because too few replicas are in
   * sync.
   */
  boolean replacementWaits(ShardDescription shard) {
    List<Integer> inSync = shard.getInSyncReplicasList();
    return inSync.contains(shard.getRemoving()) && inSync.size() < shard.getNeededInSync();
  }

  /** Formats node ids as "1, 2, 3", or "-" for an empty list. */
  public static String list(List<Integer> nodeIds) {
    return nodeIds.isEmpty()
        ? "-"
        : nodeIds.stream().map(String::valueOf).collect(Collectors.joining(", "));
  }

  /** Formats a node id, or "-" for 0 (no node). */
  public static String nodeOrDash(int nodeId) {
    return nodeId == 0 ? "-" : Integer.toString(nodeId);
  }
}
