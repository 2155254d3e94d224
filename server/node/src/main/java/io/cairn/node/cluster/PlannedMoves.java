package io.cairn.node.cluster;

import io.cairn.node.peer.PeerNetwork;
import io.cairn.node.shard.Shard;
import io.cairn.node.shard.Shards;
import io.cairn.node.thread.NodeThread;
import io.cairn.peer.v1.MoveAnswer;
import io.cairn.peer.v1.MoveRequest;
import io.cairn.peer.v1.PeerGrpc;
import io.cairn.replication.core.cluster.Hearsay;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.LeaderMoves;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.MetadataQuorum;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.grpc.Channel;
import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The metadata quorum, but a leader commits what it has before it is moved. Otherwise the move
 * would cut off its newest records. A leader that is slow, silent or too old is moved all the same.
 */
final class PlannedMoves implements MetadataQuorum {
  private static final long PATIENCE_MILLIS = 250;
  private static final long CHECK_MILLIS = 2;

  private final MetadataQuorum quorum;
  private final int self;
  private final String clusterId;
  private final @Nullable PeerNetwork network;
  private final Supplier<@Nullable Shards> shards;
  private final NodeThread timer;
  private final Hearsay hearsay;

  /**
   * @param network null for a standalone node
   * @param shards gives null until they are open
   */
  PlannedMoves(
      MetadataQuorum quorum,
      int self,
      String clusterId,
      @Nullable PeerNetwork network,
      Supplier<@Nullable Shards> shards,
      NodeThread timer) {
    this.quorum = quorum;
    this.self = self;
    this.clusterId = clusterId;
    this.network = network;
    this.shards = shards;
    this.timer = timer;
    hearsay = new Hearsay(self, quorum, System::nanoTime);
  }

  Hearsay hearsay() {
    return hearsay;
  }

  MetadataQuorum plain() {
    return quorum;
  }

  @Override
  public CompletableFuture<ChangeResult> propose(MetadataChange change) {
    ClusterMetadata now = quorum.current();
    List<ShardMetadata> moved = LeaderMoves.of(change, now);
    // No write waits for a move that will be refused.
    if (moved.isEmpty() || !(now.apply(change) instanceof ChangeResult.Applied)) {
      return quorum.propose(change);
    }
    List<CompletableFuture<Boolean>> all = new ArrayList<>();
    for (ShardMetadata shard : moved) {
      CompletableFuture<Boolean> prepared = new CompletableFuture<>();
      all.add(prepared);
      prepare(shard, () -> prepared.complete(true));
    }
    return CompletableFuture.allOf(all.toArray(CompletableFuture<?>[]::new))
        .thenCompose(unused -> quorum.propose(change));
  }

  private void prepare(ShardMetadata shard, Runnable then) {
    Channel leader = network == null ? null : network.channelOrNull(shard.leader());
    if (shard.leader() == self || leader == null) {
      prepareHere(shard.shard(), shard.epoch(), then);
      return;
    }
    MoveRequest request =
        MoveRequest.newBuilder()
            .setClusterId(clusterId)
            .setShard(shard.shard())
            .setEpoch(shard.epoch())
            .build();
    StreamObserver<MoveAnswer> answer =
        new StreamObserver<>() {
          @Override
          public void onNext(MoveAnswer empty) {}

          @Override
          public void onError(Throwable unprepared) {
            then.run();
          }

          @Override
          public void onCompleted() {
            then.run();
          }
        };
    Context.ROOT.run(
        () ->
            PeerGrpc.newStub(leader)
                .withDeadlineAfter(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)
                .prepareMove(request, answer));
  }

  /** Holds new writes back if this node leads the epoch, and waits for the commit of the others. */
  void prepareHere(int number, long epoch, Runnable then) {
    Shards opened = shards.get();
    Shard shard = opened == null ? null : opened.openOrNull(number);
    if (shard == null || timer.isShutdown()) {
      then.run();
      return;
    }
    shard.holdWrites(epoch);
    awaitCommit(shard.status(), PATIENCE_MILLIS / CHECK_MILLIS, then);
  }

  private void awaitCommit(ReplicaStatus status, long checks, Runnable then) {
    timer.after(
        CHECK_MILLIS,
        TimeUnit.MILLISECONDS,
        () -> {
          if (checks == 0 || status.highWatermark() >= status.logEndOffset()) {
            then.run();
          } else {
            awaitCommit(status, checks - 1, then);
          }
        });
  }

  @Override
  public ClusterMetadata current() {
    return hearsay.current();
  }

  @Override
  public void listen(Consumer<ClusterMetadata> listener) {
    quorum.listen(listener);
  }

  @Override
  public boolean isController() {
    return hearsay.isController();
  }

  @Override
  public int controllerOrNone() {
    return hearsay.controllerOrNone();
  }

  @Override
  public List<Integer> memberIds() {
    return quorum.memberIds();
  }

  @Override
  public void campaign() {
    quorum.campaign();
  }

  @Override
  public void standAside(boolean aside) {
    quorum.standAside(aside);
  }

  @Override
  public boolean isVoting() {
    return quorum.isVoting();
  }

  @Override
  public Set<Integer> unreachedMembers() {
    return quorum.unreachedMembers();
  }

  @Override
  public void close() {
    quorum.close();
  }
}
