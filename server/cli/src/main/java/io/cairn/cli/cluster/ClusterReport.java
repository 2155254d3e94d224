package io.cairn.cli.cluster;

import com.google.gson.Gson;
import com.google.protobuf.ByteString;
import io.cairn.v1.BackupStatus;
import io.cairn.v1.CallCounts;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.FollowerStatus;
import io.cairn.v1.MergedShard;
import io.cairn.v1.NodeDescription;
import io.cairn.v1.ShardDescription;
import io.cairn.v1.ShardStatus;
import io.cairn.v1.StatusResponse;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A cluster and its {@link Diagnosis} as JSON, for the page of {@code cairn ui}. The page makes no
 * diagnosis of its own, so it agrees with {@link StatusScreen}.
 */
public final class ClusterReport {
  private static final Gson GSON = new Gson();

  /**
   * @param backupAgeMillis null if the cluster knows of no backup
   * @param metadata null if no node has any, so that the shards are unknown
   * @param shards in key order
   */
  record Report(
      String name,
      Diagnosis.Verdict verdict,
      String headline,
      List<Problem> problems,
      List<String> advice,
      @Nullable Long backupAgeMillis,
      @Nullable Metadata metadata,
      List<Node> nodes,
      List<Link> links,
      List<Shard> shards) {}

  /**
   * @param cluster differs between clusters
   * @param merged the shards that were most recently merged into a neighbour
   */
  record Metadata(String cluster, long version, List<Integer> merged) {}

  record Link(int from, int to, ClusterLinks.Quality quality, long micros, String text) {}

  record Problem(String cause, List<String> effects, String remedy) {}

  /**
   * @param status null if the node does not answer
   */
  record Node(
      int id,
      String state,
      boolean controller,
      boolean draining,
      String zone,
      String address,
      String version,
      @Nullable Status status) {}

  record Status(long uptimeMillis, long diskBytes, long freeBytes, @Nullable Calls calls) {}

  record Calls(List<Long> bucketMicros, List<Long> reads, List<Long> writes, long refused) {}

  /**
   * A shard. A figure is null if no node that knows it answers.
   *
   * @param start the first key, escaped
   * @param unknown the replicas that were in sync, but do not answer for the shard
   * @param trouble empty if there is none
   */
  record Shard(
      int id,
      String start,
      int leader,
      List<Integer> replicas,
      List<Integer> inSync,
      List<Integer> unknown,
      int adding,
      @Nullable Long bytes,
      @Nullable Long keys,
      @Nullable Long load,
      @Nullable Long lagMillis,
      String trouble) {}

  private final ClusterView view;
  private final Diagnosis diagnosis;
  private final Set<Integer> affected = new HashSet<>();

  private ClusterReport(ClusterView view) {
    this.view = view;
    diagnosis = ClusterProblems.of(view);
    diagnosis.problems().forEach(problem -> affected.addAll(problem.shards()));
  }

  public static String json(ClusterView view) {
    return GSON.toJson(of(view));
  }

  static Report of(ClusterView view) {
    return new ClusterReport(view).report();
  }

  private Report report() {
    DescribeResponse agreed = view.agreed();
    BackupStatus backups = BackupLines.merged(view);
    return new Report(
        view.statuses().values().stream()
            .map(StatusResponse::getClusterName)
            .filter(name -> !name.isEmpty())
            .findFirst()
            .orElse(""),
        diagnosis.verdict(agreed.getShardsCount()),
        StatusScreen.verdict(diagnosis, agreed.getShardsCount()),
        diagnosis.problems().stream()
            .map(one -> new Problem(one.cause(), one.effects(), one.kind().remedy))
            .toList(),
        diagnosis.advice(),
        backups.hasLastCut() ? backups.getLastCut().getAgeMillis() : null,
        view.hasMetadata() ? metadata(agreed) : null,
        view.nodes().stream().map(this::node).toList(),
        view.links().all().stream()
            .map(one -> new Link(one.from(), one.to(), one.quality(), one.micros(), one.text()))
            .toList(),
        agreed.getShardsList().stream()
            .sorted(
                Comparator.comparing(
                    ShardDescription::getStart, ByteString.unsignedLexicographicalComparator()))
            .map(this::shard)
            .toList());
  }

  private static Metadata metadata(DescribeResponse agreed) {
    return new Metadata(
        agreed.getHeader().getClusterId() + agreed.getRandomId(),
        agreed.getVersion(),
        agreed.getMergedShardsList().stream().map(MergedShard::getShard).toList());
  }

  private Node node(NodeDescription node) {
    StatusResponse status = view.statuses().get(node.getNodeId());
    return new Node(
        node.getNodeId(),
        view.state(node),
        view.controllerOrNone() == node.getNodeId(),
        node.getLeaving(),
        node.getZone(),
        node.getClientAddress(),
        status == null ? node.getVersion() : status.getVersion(),
        status == null ? null : status(status));
  }

  private static Status status(StatusResponse status) {
    CallCounts calls = status.getCalls();
    return new Status(
        status.getUptimeMillis(),
        status.getDisk().getTotalBytes(),
        status.getDisk().getUsableBytes(),
        status.hasCalls()
            ? new Calls(
                calls.getBucketMicrosList(),
                calls.getReadsList(),
                calls.getWritesList(),
                calls.getRefused())
            : null);
  }

  private Shard shard(ShardDescription shard) {
    ShardStatus sized = view.withSizeOrNull(shard);
    ShardStatus leader =
        diagnosis.unserved().contains(shard.getShard()) ? null : view.onLeaderOrNull(shard);
    List<Integer> unknown = view.unconfirmedInSync(shard);
    return new Shard(
        shard.getShard(),
        ClusterView.text(shard.getStart()),
        shard.getLeader(),
        shard.getReplicasList(),
        view.confirmedInSync(shard),
        unknown,
        shard.getAdding(),
        sized == null ? null : sized.getDataBytes(),
        sized == null ? null : sized.getEstimatedKeys(),
        leader == null ? null : leader.getOperationsPerSecond(),
        leader == null ? null : lagMillisOrNull(leader.getFollowersList()),
        trouble(shard.getShard(), !unknown.isEmpty()));
  }

  /** Returns the lag of the slowest follower. One that is gone may be the slowest. */
  private @Nullable Long lagMillisOrNull(List<FollowerStatus> followers) {
    if (followers.stream()
        .anyMatch(one -> !one.getConnected() || view.silent().containsKey(one.getNodeId()))) {
      return null;
    }
    return followers.stream().mapToLong(FollowerStatus::getLagMillis).max().orElse(0);
  }

  private String trouble(int shard, boolean hasUnknownReplica) {
    if (diagnosis.unserved().contains(shard)) {
      return "not served";
    }
    if (diagnosis.unwritable().contains(shard)) {
      return "not writable";
    }
    return hasUnknownReplica || affected.contains(shard) ? "degraded" : "";
  }
}
