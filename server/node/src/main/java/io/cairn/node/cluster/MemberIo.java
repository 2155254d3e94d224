package io.cairn.node.cluster;

import com.google.protobuf.ByteString;
import io.cairn.node.peer.PeerNetwork;
import io.cairn.peer.v1.PeerMessage;
import io.cairn.replication.core.cluster.ClusterHost;
import io.cairn.replication.core.cluster.ClusterMember;
import io.cairn.replication.core.cluster.Heartbeat;
import io.cairn.replication.core.cluster.NodeUsage;
import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.DiskHealth;
import io.cairn.replication.core.metadata.LogEnd;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.metadata.MetadataCodec;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads this node's state for its {@link ClusterMember}, and sends that member's messages. Used
 * only by the cluster's thread.
 */
final class MemberIo implements ClusterHost {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterMember.class);

  private final int self;
  private final @Nullable PeerNetwork network;
  private final Membership.Dependencies dependencies;
  private final MetadataDigests digests;
  private final BooleanSupplier isReady;
  private final NodeRegistrar.Proposer proposer;
  private @Nullable HeartbeatMessage last;

  /**
   * The {@link #last} heartbeat, encoded. A link that gets the same message again sends only a flag
   * that it is unchanged.
   */
  private PeerMessage encoded = PeerMessage.getDefaultInstance();

  MemberIo(
      int self,
      Membership.Dependencies dependencies,
      MetadataDigests digests,
      BooleanSupplier isReady,
      NodeRegistrar.Proposer proposer) {
    this.self = self;
    this.dependencies = dependencies;
    network = dependencies.network();
    this.digests = digests;
    this.isReady = isReady;
    this.proposer = proposer;
  }

  @Override
  public long nanos() {
    return System.nanoTime();
  }

  @Override
  public boolean isReady() {
    return isReady.getAsBoolean();
  }

  @Override
  public List<LogEnd> logEnds() {
    return dependencies.shards().held().stream()
        .map(shard ->
            new LogEnd(
                shard.number(), self, shard.log().lastEpoch(), shard.status().durableEndOffset()))
        .toList();
  }

  @Override
  public boolean isDiskFull() {
    return dependencies.shards().held().stream()
        .anyMatch(shard -> shard.log().space() != LogSpace.AVAILABLE);
  }

  @Override
  public boolean isShortOfSpace() {
    return dependencies.shards().held().stream().anyMatch(shard -> shard.log().isShortOfSpace());
  }

  @Override
  public NodeUsage usage() {
    return dependencies.upkeep().usage();
  }

  @Override
  public DiskHealth.Report diskHealth() {
    return dependencies.upkeep().disk().health().report();
  }

  @Override
  public void sendHeartbeat(int nodeId, Heartbeat heartbeat) {
    HeartbeatMessage message = new HeartbeatMessage(heartbeat, digests.newest(), null);
    if (!message.equals(last)) {
      encoded = message.toMessage();
    }
    last = message;
    if (network != null) {
      network.sendHeartbeat(nodeId, encoded);
    }
  }

  @Override
  public void sendGossip(int nodeId, Heartbeat heartbeat, @Nullable ClusterMetadata newer) {
    ByteString agreed = newer == null ? ByteString.EMPTY : encode(newer);
    if (network != null) {
      network.sendHeartbeat(
          nodeId, new HeartbeatMessage(heartbeat, digests.newest(), agreed).toMessage());
    }
  }

  @Override
  public void relay(ProcessId to, ClusterMetadata metadata) {
    if (network != null) {
      network.send(to, PeerMessage.newBuilder().setRelayedMetadata(encode(metadata)).build());
    }
  }

  private static ByteString encode(ClusterMetadata metadata) {
    return ByteString.copyFrom(MetadataCodec.encode(metadata));
  }

  @Override
  public void propose(MetadataChange change, Consumer<@Nullable ChangeResult> then) {
    LOG.debug("This node proposes {}", change);
    proposer.propose(change, then);
  }

  @Override
  public void info(String sentence) {
    LOG.info("{}", sentence);
  }

  @Override
  public void warn(String sentence) {
    LOG.warn("{}", sentence);
  }

  @Override
  public void fail(String what, RuntimeException why) {
    dependencies.failStop().fail(what, why);
  }
}
