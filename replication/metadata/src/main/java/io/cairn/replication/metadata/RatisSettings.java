package io.cairn.replication.metadata;

import io.cairn.replication.metadata.RatisOptions.Peer;
import io.cairn.replication.metadata.RatisOptions.Tls;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.apache.ratis.client.RaftClientConfigKeys;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/** Converts our options to settings of Ratis. */
final class RatisSettings {
  /**
   * The most that a log entry, a batch of entries or a chunk of a snapshot has. Earlier releases
   * cannot read larger entries, and take messages of only 8 MB.
   */
  private static final SizeInBytes BUFFER_BYTES = SizeInBytes.valueOf("1MB");

  /** A leader of release 0.6 or earlier sends its snapshot in chunks of 16 MB. */
  private static final SizeInBytes MESSAGE_BYTES = SizeInBytes.valueOf("17MB");

  private static final TimeDuration FIRST_ELECTION_MIN =
      TimeDuration.valueOf(150, TimeUnit.MILLISECONDS);

  private static final TimeDuration FIRST_ELECTION_MAX =
      TimeDuration.valueOf(300, TimeUnit.MILLISECONDS);

  private RatisSettings() {}

  static RaftProperties properties(RatisOptions options) {
    RaftProperties properties = new RaftProperties();
    server(properties, options);
    log(properties, options.storage());
    // Call ids must be remembered for longer than a proposal is retried: see Proposals.
    Duration remembered = options.timing().proposalLimit().multipliedBy(2).plusMinutes(1);
    RaftServerConfigKeys.RetryCache.setExpiryTime(properties, time(remembered));
    RaftServerConfigKeys.Rpc.setTimeoutMin(properties, time(options.timing().electionMin()));
    RaftServerConfigKeys.Rpc.setTimeoutMax(properties, time(options.timing().electionMax()));
    // The leader's thread for a member that is down spins until the member counts as slow. By
    // default that takes a minute, and it occupies a whole processor just after a failover.
    RaftServerConfigKeys.Rpc.setSlownessTimeout(properties, time(options.timing().electionMin()));
    // Nobody leads a quorum that has just started, so waiting longer gains nothing.
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(properties, FIRST_ELECTION_MIN);
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(properties, FIRST_ELECTION_MAX);
    // The timeout of one attempt. A proposal makes several, because the leader may have been
    // replaced.
    RaftClientConfigKeys.Rpc.setRequestTimeout(properties, time(options.timing().electionMax()));
    return properties;
  }

  /** The answer to a proposal is the whole metadata in one message, however large that is. */
  static RaftProperties clientProperties(RatisOptions options) {
    RaftProperties properties = properties(options);
    GrpcConfigKeys.setMessageSizeMax(properties, SizeInBytes.valueOf(Integer.MAX_VALUE));
    return properties;
  }

  /**
   * Ends the short timeouts of a member's first election. Ratis also waits only that long for
   * votes, and would ask again for ever if the answers take longer.
   */
  static void endFirstElection(RaftProperties inUse) {
    // The maximum comes first, because Ratis may read the two at any time.
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(
        inUse, RaftServerConfigKeys.Rpc.timeoutMax(inUse));
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(
        inUse, RaftServerConfigKeys.Rpc.timeoutMin(inUse));
  }

  private static void server(RaftProperties properties, RatisOptions options) {
    RaftServerConfigKeys.setStorageDir(properties, List.of(options.directory().toFile()));
    RaftServerConfigKeys.setRemovedGroupsDir(
        properties, options.directory().resolve("removed").toFile());
    String listenHost = options.listenHost();
    GrpcConfigKeys.Server.setHost(
        properties, listenHost == null ? options.self().host() : listenHost);
    GrpcConfigKeys.Server.setPort(properties, options.self().port());
    GrpcConfigKeys.setMessageSizeMax(properties, MESSAGE_BYTES);
    // Otherwise Ratis closes a member for good if its machine was suspended for a minute.
    RaftServerConfigKeys.setCloseThreshold(properties, TimeDuration.valueOf(3_650, TimeUnit.DAYS));
    // How long a leader that was suspended still believes that it leads.
    RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(
        properties, time(options.timing().electionMax()));
    RaftServerConfigKeys.setSleepDeviationThreshold(
        properties, time(options.timing().electionMax()));
  }

  private static void log(RaftProperties properties, RatisOptions.Storage storage) {
    SizeInBytes segmentBytes = SizeInBytes.valueOf(storage.segmentBytes());
    RaftServerConfigKeys.Log.setSegmentSizeMax(properties, segmentBytes);
    RaftServerConfigKeys.Log.setPreallocatedSize(properties, segmentBytes);
    RaftServerConfigKeys.Log.Appender.setBufferByteLimit(properties, BUFFER_BYTES);
    RaftServerConfigKeys.Log.Appender.setSnapshotChunkSizeMax(properties, BUFFER_BYTES);
    RaftServerConfigKeys.Log.setWriteBufferSize(
        properties, SizeInBytes.valueOf(BUFFER_BYTES.getSize() + 1_024));
    RaftServerConfigKeys.Log.setPurgeGap(properties, Math.min(1_024, storage.snapshotEvery()));
    RaftServerConfigKeys.Log.setPurgeUptoSnapshotIndex(properties, true);
    // Ratis then waits for MetadataStateMachine.flush after its fsync, not before.
    RaftServerConfigKeys.Log.StateMachineData.setSync(properties, false);
    // Otherwise a follower drops an append that begins where one under way does, and acknowledges
    // all of its entries.
    RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(properties, false);
    // Reconnects at once to a member that comes back, not after the default of up to 5 s.
    RaftServerConfigKeys.Log.Appender.setRetryPolicy(properties, "10ms,10, 100ms,1000000");
    RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(properties, true);
    RaftServerConfigKeys.Snapshot.setAutoTriggerThreshold(properties, storage.snapshotEvery());
    RaftServerConfigKeys.Snapshot.setRetentionFileNum(properties, 2);
  }

  static Parameters parameters(
      RatisOptions options,
      BooleanSupplier standsAside,
      LongConsumer onTerm,
      Consumer<TermIndex> onCandidate,
      DurableAcks acks) {
    Parameters parameters = new Parameters();
    RecipientCheck check =
        new RecipientCheck(
            peerId(options.self().nodeId()),
            group(options).getGroupId(),
            standsAside,
            onTerm,
            onCandidate);
    GrpcConfigKeys.Server.setServicesCustomizer(
        parameters,
        (server, services) -> RatisConnectionLimit.addTo(server).intercept(acks).intercept(check));
    Tls tls = options.tls();
    if (tls != null) {
      GrpcConfigKeys.TLS.setConf(parameters, new GrpcTlsConfig(tls.own(), tls.trust(), true));
    }
    return parameters;
  }

  static RaftGroup group(RatisOptions options) {
    return RaftGroup.valueOf(
        RaftGroupId.valueOf(
            UUID.nameUUIDFromBytes(
                ("cairn metadata of " + options.cluster()).getBytes(StandardCharsets.UTF_8))),
        peers(options.founders()));
  }

  static List<RaftPeer> peers(List<Peer> peers) {
    return peers.stream()
        .map(peer ->
            RaftPeer.newBuilder().setId(peerId(peer.nodeId())).setAddress(address(peer)).build())
        .toList();
  }

  private static String address(Peer peer) {
    String host = peer.host().contains(":") ? "[" + peer.host() + "]" : peer.host();
    return host + ":" + peer.port();
  }

  static RaftPeerId peerId(int nodeId) {
    return RaftPeerId.valueOf(Integer.toString(nodeId));
  }

  static int nodeId(RaftPeerId peerId) {
    return Integer.parseInt(peerId.toString());
  }

  private static TimeDuration time(Duration duration) {
    return TimeDuration.valueOf(duration.toMillis(), TimeUnit.MILLISECONDS);
  }
}
