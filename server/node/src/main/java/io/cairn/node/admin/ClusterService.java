package io.cairn.node.admin;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.node.access.Principals;
import io.cairn.node.access.Sampler;
import io.cairn.node.config.CairnVersion;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.node.request.Answers;
import io.cairn.node.request.Checks;
import io.cairn.node.request.Lanes;
import io.cairn.node.shard.Shard;
import io.cairn.node.shard.Shards;
import io.cairn.node.thread.NodeThread;
import io.cairn.node.upkeep.Upkeep;
import io.cairn.peer.v1.AccessQuestion;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.storage.StoreStatistics;
import io.cairn.v1.BackupsRequest;
import io.cairn.v1.BackupsResponse;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.ChangeResponse;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.CutRequest;
import io.cairn.v1.CutResponse;
import io.cairn.v1.DescribeRequest;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.DigestRequest;
import io.cairn.v1.DigestResponse;
import io.cairn.v1.DiskStatus;
import io.cairn.v1.FollowerStatus;
import io.cairn.v1.Limits;
import io.cairn.v1.ResponseHeader;
import io.cairn.v1.SampleRequest;
import io.cairn.v1.SampleResponse;
import io.cairn.v1.ShardStatus;
import io.cairn.v1.StatusRequest;
import io.cairn.v1.StatusResponse;
import io.cairn.v1.WriteOutcome;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.micrometer.core.instrument.Timer;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The cluster service. Status requests have a thread of their own: they query the file system, and
 * must not wait behind reads of data.
 */
public final class ClusterService extends ClusterGrpc.ClusterImplBase {
  private static final int MOST_WAITING = 1_000;

  private final NodeView node;
  private final Shards shards;
  private final Upkeep upkeep;
  private final NodeMetrics metrics;
  private final ExecutorService statusThread;
  private final Digests digests;
  private final Samples samples;
  private final Lanes lanes;
  private final AtomicLong cuts = new AtomicLong();
  private final Timer cutPauses;

  public ClusterService(
      NodeView node,
      Shards shards,
      Upkeep upkeep,
      Lanes lanes,
      NodeMetrics metrics,
      Sampler sampler) {
    this.node = node;
    this.shards = shards;
    this.upkeep = upkeep;
    this.lanes = lanes;
    cutPauses =
        metrics.timer(
            "cairn.cut.pause",
            "Duration of the write pauses that backups request for restore points");
    this.metrics = metrics;
    digests = new Digests(shards, node);
    samples = new Samples(sampler, shards.failStop());
    statusThread =
        new ThreadPoolExecutor(
            1,
            1,
            0,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(MOST_WAITING),
            NodeThread.factory("cairn-status", shards.failStop()));
  }

  public void close() {
    NodeThread.end(statusThread, 1);
    digests.close();
    samples.close();
  }

  @Override
  public void status(StatusRequest request, StreamObserver<StatusResponse> observer) {
    try {
      statusThread.execute(() -> answer(observer));
    } catch (RejectedExecutionException full) {
      observer.onError(
          FailureStatus.ofRead(
                  Failure.OVERLOADED, "Too many status requests wait: try again later.")
              .toException());
    }
  }

  private void answer(StreamObserver<StatusResponse> observer) {
    try {
      observer.onNext(status());
      observer.onCompleted();
    } catch (IOException | RuntimeException failed) {
      observer.onError(Answers.of(failed).toException());
    }
  }

  private StatusResponse status() throws IOException {
    NodeProblems problems = node.findProblems();
    StatusResponse.Builder response =
        StatusResponse.newBuilder()
            .setHeader(header())
            .setVersion(CairnVersion.version())
            .setUptimeMillis(node.uptimeMillis())
            .setHealth(node.health())
            .addAllProblems(problems.all())
            .putAllUnreachable(problems.unreachable())
            .addAllRisks(problems.risks())
            .addAllRepairs(shards.damage().repairs())
            .setDataDirectory(node.dataDirectory().toString())
            .setLimits(limits(node.config()))
            .addAllPlacementObstacles(node.placementObstacles())
            .putAllStuckReplicas(node.stuckReplicas())
            .setCalls(metrics.callCounts())
            .setSecurity(node.securityStatus())
            .setBackups(node.backupStatus())
            .setDisk(disk());
    NodeConfig.Cluster cluster = node.config().cluster();
    if (cluster != null) {
      response.setClusterName(cluster.name()).setNetwork(node.networkStatus());
      cluster.members().forEach(member -> response.addConfiguredMembers(member.nodeId()));
    }
    for (Shard shard : shards.held()) {
      response.addShards(shardStatus(shard));
    }
    return response.build();
  }

  @Override
  public void describe(DescribeRequest request, StreamObserver<DescribeResponse> observer) {
    String misplaced = node.misplacedOrNull();
    if (misplaced != null) { // the client would take another cluster's shards for its own
      observer.onError(
          FailureStatus.ofRead(Failure.NOT_SERVING, "The other nodes refuse this one: " + misplaced)
              .toException());
      return;
    }
    observer.onNext(describe());
    observer.onCompleted();
  }

  public DescribeResponse describe() {
    return ClusterDescription.of(node, header(), limits(node.config()), shards);
  }

  @Override
  public void change(ChangeRequest request, StreamObserver<ChangeResponse> observer) {
    FailureStatus problem = new Checks(node.config().limits()).change(request);
    if (problem == null) {
      node.approve(
          question().setChange(request).build(),
          () ->
              new OperatorChange(
                      node.metadataQuorum(),
                      node.networkStatus().getAsideMap().keySet(),
                      header(),
                      observer)
                  .begin(request),
          refusal ->
              observer.onError(
                  refusal.withWriteOutcome(WriteOutcome.WRITE_OUTCOME_NOT_APPLIED).toException()));
    } else {
      observer.onError(problem.withWriteOutcome(problem.failure().writeOutcome()).toException());
    }
  }

  @Override
  public void digest(DigestRequest request, StreamObserver<DigestResponse> observer) {
    digests.begin(request, (ServerCallStreamObserver<DigestResponse>) observer);
  }

  @Override
  public void sample(SampleRequest request, StreamObserver<SampleResponse> observer) {
    samples.begin(request, header(), (ServerCallStreamObserver<SampleResponse>) observer);
  }

  @Override
  public StreamObserver<CutRequest> cut(StreamObserver<CutResponse> observer) {
    return new CutCall(
        cuts.incrementAndGet(),
        shards::held,
        () -> node.backupStatus().getUnfinishedRestoresCount() > 0,
        lanes.current(),
        header(),
        cutPauses,
        (ServerCallStreamObserver<CutResponse>) observer);
  }

  @Override
  public void backups(BackupsRequest request, StreamObserver<BackupsResponse> observer) {
    FailureStatus problem = new Checks(node.config().limits()).backups(request);
    if (problem != null) {
      observer.onError(problem.toException());
      return;
    }
    ((ServerCallStreamObserver<BackupsResponse>) observer).setOnCancelHandler(() -> {});
    node.approve(
        question().setBackups(request).build(),
        () -> askBackups(request, observer),
        refusal -> observer.onError(refusal.toException()));
  }

  private static AccessQuestion.Builder question() {
    return AccessQuestion.newBuilder().setPrincipal(Principals.current());
  }

  private void askBackups(BackupsRequest request, StreamObserver<BackupsResponse> observer) {
    node.askBackups(
        request,
        status -> {
          observer.onNext(
              BackupsResponse.newBuilder().setHeader(header()).setStatus(status).build());
          observer.onCompleted();
        },
        failure -> observer.onError(failure.toException()));
  }

  private ResponseHeader header() {
    return ResponseHeader.newBuilder()
        .setClusterId(node.identity().clusterId())
        .setNodeId(Integer.toString(node.identity().nodeId()))
        .build();
  }

  private static Limits limits(NodeConfig config) {
    NodeConfig.Limits limits = config.limits();
    return Limits.newBuilder()
        .setMaxKeyBytes(limits.maxKeyBytes())
        .setMaxValueBytes(limits.maxValueBytes())
        .setMaxKeysPerRequest(limits.maxKeysPerRequest())
        .setMaxMessageBytes(limits.maxMessageBytes())
        .setMaxInFlightBytes(limits.maxInFlightBytes())
        .setMaxCallsPerConnection(limits.maxCallsPerConnection())
        .build();
  }

  private DiskStatus disk() throws IOException {
    FileStore fileStore = Files.getFileStore(node.dataDirectory());
    return DiskStatus.newBuilder()
        .setTotalBytes(fileStore.getTotalSpace())
        .setUsableBytes(fileStore.getUsableSpace())
        .setReserveBytes(node.config().log().diskReserveBytes())
        .setFileSystem(fileStore.type())
        .build();
  }

  private static List<FollowerStatus> followers(ReplicaStatus status) {
    return status.followers().stream()
        .map(
            follower ->
                FollowerStatus.newBuilder()
                    .setNodeId(follower.nodeId())
                    .setInSync(follower.inSync())
                    .setConnected(follower.connected())
                    .setAckedOffset(follower.ackedOffset())
                    .setLagMillis(
                        follower.ackedOffset() >= status.logEndOffset()
                            ? 0
                            : follower.lagTicks() * Shards.TICK_MILLIS)
                    .build())
        .toList();
  }

  private ShardStatus shardStatus(Shard shard) {
    ReplicaStatus status = shard.status();
    StoreStatistics store = upkeep.disk().statistics(shard);
    // The offsets grow while they are read. Reading the smallest first ensures that the reported
    // offsets are still in ascending order.
    return ShardStatus.newBuilder()
        .setShard(shard.number())
        .setRole(status.role().name())
        .setEpoch(status.epoch())
        .setLogStartOffset(shard.log().startOffset())
        .setFlushedOffset(status.flushedOffset())
        .setAppliedOffset(status.appliedOffset())
        .setHighWatermark(status.highWatermark())
        .setDurableEndOffset(status.durableEndOffset())
        .setLogEndOffset(status.logEndOffset())
        .setLogBytes(shard.log().sizeBytes())
        .setStoreBytes(store.diskBytes())
        .setDataBytes(upkeep.usage().shard(shard.number()).bytes())
        .setOperationsPerSecond(upkeep.usage().shard(shard.number()).load())
        .setEstimatedKeys(upkeep.estimatedKeys(shard.number()))
        .setLogSpace(shard.log().space().name())
        .setLeader(status.leader())
        .setStalled(upkeep.disk().stalls(shard))
        .addAllInSyncReplicas(status.isr())
        .addAllFollowers(followers(status))
        .build();
  }
}
