package io.cairn.node.admin;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.node.access.Principals;
import io.cairn.node.config.CairnVersion;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.node.request.Answers;
import io.cairn.node.request.Lanes;
import io.cairn.node.request.RequestValidator;
import io.cairn.node.shard.Shard;
import io.cairn.node.shard.Shards;
import io.cairn.node.status.NodeProblems;
import io.cairn.node.status.NodeView;
import io.cairn.node.thread.NodeThread;
import io.cairn.node.upkeep.PeriodicTasks;
import io.cairn.peer.v1.AccessQuestion;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.storage.StoreStatistics;
import io.cairn.v1.BackupStatus;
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
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * The gRPC service {@code Cluster}, which operators and clients use for everything but data: the
 * node's status, the description of the cluster, changes of the metadata, the verification and
 * sampling of replicas, and backups.
 *
 * <p>Status requests have a thread of their own: they query the file system, and must not wait
 * behind reads of data.
 */
public final class ClusterService extends ClusterGrpc.ClusterImplBase {
  private static final int MAX_WAITING = 1_000;

  private final NodeView node;
  private final Shards shards;
  private final PeriodicTasks upkeep;
  private final NodeMetrics metrics;
  private final ExecutorService statusThread;
  private final Digests digests;
  private final Samples samples;
  private final Lanes lanes;

  /** Numbers the restore points, which the commands call cuts. */
  private final AtomicLong cuts = new AtomicLong();

  private final Timer cutPauses;

  public ClusterService(NodeView node, Lanes lanes, NodeMetrics metrics) {
    this.node = node;
    shards = node.shards();
    upkeep = node.upkeep();
    this.lanes = lanes;
    cutPauses =
        metrics.timer(
            "cairn.cut.pause",
            "Duration of the write pauses that backups request for restore points");
    this.metrics = metrics;
    digests = new Digests(node);
    samples = new Samples(node.security().access().sampler(), shards.failStop());
    statusThread =
        new ThreadPoolExecutor(
            1,
            1,
            0,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(MAX_WAITING),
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
            .setUptimeMillis((System.nanoTime() - node.startedNanos()) / 1_000_000)
            .setHealth(node.healthReporter().health())
            .addAllProblems(problems.all())
            .putAllUnreachable(problems.unreachable())
            .addAllRisks(problems.risks())
            .addAllRepairs(shards.damage().repairs())
            .addAllRepairs(node.directory().doubts().settled())
            .setDataDirectory(node.directory().path().toString())
            .setLimits(limits(node.config()))
            .addAllPlacementObstacles(node.cluster().placementPlan().obstacles())
            .putAllStuckReplicas(node.cluster().placementPlan().stuck())
            .setCalls(metrics.callCounts())
            .setSecurity(node.security().status())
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
    String misplaced = node.cluster().misplacedOrNull();
    if (misplaced != null) { // the client would take another cluster's shards for its own
      observer.onError(
          FailureStatus.ofRead(Failure.NOT_SERVING, "The other nodes refuse this one: " + misplaced)
              .toException());
      return;
    }
    long timeMillis = shards.of(new byte[0]).wallMillis();
    observer.onNext(describe().toBuilder().setTimeMillis(timeMillis).build());
    observer.onCompleted();
  }

  public DescribeResponse describe() {
    return ClusterDescription.of(node, header(), limits(node.config()));
  }

  @Override
  public void change(ChangeRequest request, StreamObserver<ChangeResponse> observer) {
    FailureStatus problem = new RequestValidator(node.config().limits()).change(request);
    if (problem != null) {
      observer.onError(problem.withWriteOutcome(problem.failure().writeOutcome()).toException());
      return;
    }
    Consumer<FailureStatus> refuse =
        refusal ->
            observer.onError(
                refusal.withWriteOutcome(WriteOutcome.WRITE_OUTCOME_NOT_APPLIED).toException());
    Runnable propose =
        () -> {
          Set<Integer> aside = node.networkStatus().getAsideMap().keySet();
          new OperatorChange(node.cluster().quorum(), aside, header(), observer).begin(request);
        };
    // The quorum's members authorise the caller. Then the nodes that must carry out the change may
    // object.
    Runnable allowed = () -> node.cluster().objections().check(request, propose, refuse);
    node.cluster().accessFiles().approve(question().setChange(request).build(), allowed, refuse);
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
    FailureStatus problem = new RequestValidator(node.config().limits()).backups(request);
    if (problem != null) {
      observer.onError(problem.toException());
      return;
    }
    ((ServerCallStreamObserver<BackupsResponse>) observer).setOnCancelHandler(() -> {});
    Consumer<FailureStatus> refuse = refusal -> observer.onError(refusal.toException());
    Consumer<BackupStatus> answer =
        status -> {
          observer.onNext(
              BackupsResponse.newBuilder().setHeader(header()).setStatus(status).build());
          observer.onCompleted();
        };
    Runnable allowed = () -> node.cluster().backupNotes().onRequest(request, answer, refuse);
    node.cluster().accessFiles().approve(question().setBackups(request).build(), allowed, refuse);
  }

  private static AccessQuestion.Builder question() {
    return AccessQuestion.newBuilder().setPrincipal(Principals.current());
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
    FileStore fileStore = Files.getFileStore(node.directory().path());
    return DiskStatus.newBuilder()
        .setTotalBytes(fileStore.getTotalSpace())
        .setUsableBytes(fileStore.getUsableSpace())
        .setReserveBytes(node.config().log().diskReserveBytes())
        .setFileSystem(fileStore.type())
        .build();
  }

  private static List<FollowerStatus> followers(ReplicaStatus status) {
    return status.followers().stream()
        .map(follower ->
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
