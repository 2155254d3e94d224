package io.cairn.cli.cluster;

import com.google.gson.Gson;
import com.google.protobuf.ByteString;
import io.cairn.v1.BackupStatus;
import io.cairn.v1.CallCounts;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.FollowerStatus;
import io.cairn.v1.NodeDescription;
import io.cairn.v1.ShardDescription;
import io.cairn.v1.ShardStatus;
import io.cairn.v1.StatusResponse;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A cluster and its {@link Diagnosis} as JSON, for the page of {@code cairn ui}. The page judges
 * nothing itself, so it agrees with {@link StatusScreen}.
 */
public final class ClusterReport {
  private static final Gson GSON = new Gson();

  /**
   * @param backupAgeMillis null if the cluster knows of no backup
   * @param shards in key order
   */
  record Report(
      String name,
      Diagnosis.Verdict verdict,
      String headline,
      List<Problem> problems,
      List<String> advice,
      @Nullable Long backupAgeMillis,
      List<Node> nodes,
      List<Link> links,
      List<Shard> shards) {}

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
   * @param start the first key, escaped
   * @param trouble empty if there is none
   */
  record Shard(
      int id,
      String start,
      int leader,
      List<Integer> replicas,
      List<Integer> inSync,
      int adding,
      long bytes,
      long keys,
      long load,
      long lagMillis,
      String trouble) {}

  private record Replica(int shard, int nodeId) {}

  private final ClusterView view;
  private final Diagnosis diagnosis;
  private final Set<Integer> affected = new HashSet<>();
  private final Map<Replica, ShardStatus> replicas = new HashMap<>();

  private ClusterReport(ClusterView view) {
    this.view = view;
    diagnosis = ClusterProblems.of(view);
    diagnosis.problems().forEach(problem -> affected.addAll(problem.shards()));
    view.statuses()
        .forEach((nodeId, status) ->
            status
                .getShardsList()
                .forEach(shard -> replicas.put(new Replica(shard.getShard(), nodeId), shard)));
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
        diagnosis.verdict(),
        StatusScreen.verdict(diagnosis, agreed.getShardsCount()),
        diagnosis.problems().stream()
            .map(one -> new Problem(one.cause(), one.effects(), one.kind().remedy))
            .toList(),
        diagnosis.advice(),
        backups.hasLastCut() ? backups.getLastCut().getAgeMillis() : null,
        agreed.getNodesList().stream().map(this::node).toList(),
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
    ShardStatus status = status(shard);
    return new Shard(
        shard.getShard(),
        ClusterView.text(shard.getStart()),
        shard.getLeader(),
        shard.getReplicasList(),
        shard.getInSyncReplicasList(),
        shard.getAdding(),
        status.getDataBytes(),
        status.getEstimatedKeys(),
        diagnosis.unserved().contains(shard.getShard()) ? 0 : status.getOperationsPerSecond(),
        status.getFollowersList().stream()
            .filter(FollowerStatus::getConnected)
            .mapToLong(FollowerStatus::getLagMillis)
            .max()
            .orElse(0),
        trouble(shard.getShard()));
  }

  /** Returns the leader's status. Without it any replica's, so that the shard keeps its size. */
  private ShardStatus status(ShardDescription shard) {
    ShardStatus status = replicas.get(new Replica(shard.getShard(), shard.getLeader()));
    for (int nodeId : shard.getReplicasList()) {
      status = status != null ? status : replicas.get(new Replica(shard.getShard(), nodeId));
    }
    return status != null ? status : ShardStatus.getDefaultInstance();
  }

  private String trouble(int shard) {
    if (diagnosis.unserved().contains(shard)) {
      return "not served";
    }
    if (diagnosis.unwritable().contains(shard)) {
      return "not writable";
    }
    return affected.contains(shard) ? "degraded" : "";
  }
}
