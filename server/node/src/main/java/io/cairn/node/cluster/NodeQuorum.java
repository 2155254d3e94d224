package io.cairn.node.cluster;

import io.cairn.node.peer.PeerCalls;
import io.cairn.node.peer.PeerNetwork;
import io.cairn.node.shard.Shard;
import io.cairn.node.shard.Shards;
import io.cairn.node.thread.NodeThread;
import io.cairn.peer.v1.MoveAnswer;
import io.cairn.peer.v1.MoveRequest;
import io.cairn.replication.core.cluster.LeaderDrain;
import io.cairn.replication.core.cluster.MetadataGossip;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.MetadataQuorum;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.grpc.Context;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * This node's access to the metadata quorum. It wraps the plain quorum and adds two things. Reads
 * also include the newer metadata that {@link MetadataGossip} has learned from other nodes. And
 * before a planned leader transfer is proposed, {@link LeaderDrain} lets the old leader commit its
 * pending writes.
 */
final class NodeQuorum implements MetadataQuorum, LeaderDrain.Host {
  private final MetadataQuorum quorum;
  private final String clusterId;
  private final @Nullable PeerNetwork network;
  private final Supplier<@Nullable Shards> shards;
  private final NodeThread timer;
  private final MetadataGossip gossip;
  private final LeaderDrain moves;

  /**
   * @param network null for a standalone node
   * @param shards gives null until they are open
   */
  NodeQuorum(
      MetadataQuorum quorum,
      int self,
      String clusterId,
      @Nullable PeerNetwork network,
      Supplier<@Nullable Shards> shards,
      NodeThread timer) {
    this.quorum = quorum;
    this.clusterId = clusterId;
    this.network = network;
    this.shards = shards;
    this.timer = timer;
    gossip = new MetadataGossip(self, quorum, System::nanoTime);
    moves = new LeaderDrain(self, timer, this);
  }

  MetadataGossip gossip() {
    return gossip;
  }

  LeaderDrain moves() {
    return moves;
  }

  MetadataQuorum plain() {
    return quorum;
  }

  @Override
  public CompletableFuture<ChangeResult> propose(MetadataChange change) {
    CompletableFuture<Boolean> prepared = new CompletableFuture<>();
    moves.prepare(change, quorum.current(), () -> prepared.complete(true));
    return prepared.thenCompose(_ -> quorum.propose(change));
  }

  @Override
  public void askLeader(ShardMetadata shard, long timeoutMillis, Runnable then) {
    MoveRequest request =
        MoveRequest.newBuilder()
            .setClusterId(clusterId)
            .setShard(shard.shard())
            .setEpoch(shard.epoch())
            .build();
    Context.ROOT.run(() ->
        PeerCalls.<MoveAnswer>call(
            network,
            shard.leader(),
            timeoutMillis,
            (stub, answer) -> stub.prepareMove(request, answer),
            (answer, status) -> then.run()));
  }

  @Override
  public @Nullable ReplicaStatus holdWritesOrNull(int number, long epoch) {
    Shards opened = shards.get();
    Shard shard = opened == null ? null : opened.openOrNull(number);
    if (shard == null || timer.isShutdown()) {
      return null;
    }
    shard.holdWrites(epoch);
    return shard.status();
  }

  @Override
  public ClusterMetadata current() {
    return gossip.current();
  }

  @Override
  public void listen(Consumer<ClusterMetadata> listener) {
    quorum.listen(listener);
  }

  @Override
  public boolean isController() {
    return gossip.isController();
  }

  @Override
  public int controllerOrNone() {
    return gossip.controllerOrNone();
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
