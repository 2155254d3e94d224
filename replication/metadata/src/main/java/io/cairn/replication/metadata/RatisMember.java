package io.cairn.replication.metadata;

import io.cairn.replication.metadata.RatisOptions.Peer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.apache.ratis.client.RaftClientRpc;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.exceptions.LeaderNotReadyException;
import org.apache.ratis.protocol.exceptions.NotLeaderException;
import org.apache.ratis.protocol.exceptions.TimeoutIOException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One run of Ratis on the member's directory: its server, and its connections to other members.
 * {@link RatisSupervisor} creates a new instance for each restart, and {@link RatisMetadata} sends
 * its proposals and queries to the current one.
 *
 * <p>Once a second it checks whether an election needs help ({@link ElectionTrigger}).
 */
final class RatisMember implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RatisMember.class);
  private static final long TICK_MILLIS = 1_000;
  private static final long CLOSE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final ClientId clientId;
  private final AtomicLong callIds;
  private final RaftGroup group;
  private final RaftServer server;
  private final RaftServer.Division division;

  /** The client that sends proposals to a leader on another node. */
  private final RaftClientRpc rpc;

  private final ElectionTrigger electionTrigger;
  private final QuorumMonitor monitor;
  private final @Nullable GrpcTlsConfig tls;

  /**
   * The members' addresses that this Ratis server uses, by node id. A member without an entry has
   * the address in Raft's configuration.
   */
  private final Map<Integer, Peer> addresses = new ConcurrentHashMap<>();

  /** Runs tasks that wait for the network or the disk. One thread per task; usually none runs. */
  private final ExecutorService blockingTasks =
      Executors.newCachedThreadPool(RatisSupervisor.daemon("cairn-metadata-aside"));

  /** The last entry of the newest candidate that has asked for a vote since the last tick. */
  private final AtomicReference<@Nullable TermIndex> candidate = new AtomicReference<>();

  private @Nullable ScheduledFuture<?> ticking;
  private volatile boolean closing;

  /**
   * @param known addresses of the members, which override those on disk
   * @param callIds source of ascending call ids, shared by all runs because members remember the
   *     ids that they have seen
   */
  RatisMember(
      RatisOptions options,
      Collection<Peer> known,
      ClientId clientId,
      AtomicLong callIds,
      BooleanSupplier standsAside,
      MetadataStateMachine machine)
      throws IOException {
    this.clientId = clientId;
    this.callIds = callIds;
    group = RatisSettings.group(options);
    RaftProperties properties = RatisSettings.properties(options);
    DurableAcks acks = new DurableAcks(() -> fsyncedIndex(machine), this::term);
    monitor = new QuorumMonitor(options.self().nodeId());
    BooleanSupplier declinesRole = () -> standsAside.getAsBoolean() || monitor.isCutOff();
    Parameters parameters =
        RatisSettings.parameters(options, declinesRole, machine::onTerm, candidate::set, acks);
    tls = GrpcConfigKeys.TLS.conf(parameters);
    server =
        RaftServer.newBuilder()
            .setServerId(RatisSettings.peerId(options.self().nodeId()))
            .setGroup(group)
            .setOption(RaftStorage.StartupOption.RECOVER)
            .setStateMachine(machine)
            .setProperties(properties)
            .setParameters(parameters)
            .build();
    try {
      division = server.getDivision(group.getGroupId());
    } catch (IOException | RuntimeException e) {
      server.close();
      throw e;
    }
    electionTrigger = new ElectionTrigger(division, standsAside);
    rpc =
        new GrpcFactory(parameters)
            .newRaftClientRpc(clientId, RatisSettings.clientProperties(options));
    known.forEach(peer -> addresses.put(peer.nodeId(), peer));
    // Must happen before the server reads its disk, because Ratis keeps the first address that it
    // learns for a member.
    server.getServerRpc().addRaftPeers(RatisSettings.peers(List.copyOf(known)));
  }

  /**
   * @param restart runs on the timer if Ratis will not campaign again
   */
  void start(ScheduledExecutorService timer, Runnable restart) throws IOException {
    server.start();
    monitor.start(
        this::members, member -> new RatisConnections(member, division, rpc, tls, blockingTasks));
    ticking =
        timer.scheduleWithFixedDelay(
            () -> tick(restart), TICK_MILLIS, TICK_MILLIS, TimeUnit.MILLISECONDS);
  }

  private long fsyncedIndex(MetadataStateMachine machine) {
    return Math.min(machine.fsyncedLimit(), division.getRaftLog().getFlushIndex());
  }

  private long term() {
    return division.getInfo().getCurrentTerm();
  }

  private void tick(Runnable restart) {
    if (electionTrigger.hasGivenUp()) {
      LOG.warn("an election of the metadata quorum has failed on this node: restarting its part");
      restart.run();
      return;
    }
    maybeHandOver();
    maybeOutbid(candidate.getAndSet(null));
    RatisSettings.endFirstElection(server.getProperties());
  }

  QuorumMonitor watch() {
    return monitor;
  }

  @SuppressWarnings("FutureReturnValueIgnored") // it logs its failure
  void reconnect(int nodeId) {
    runBlocking(() -> reconnect(RatisSettings.peerId(nodeId), "it was started again"))
        .exceptionally(RatisMember::logged);
  }

  private void reconnect(RaftPeerId peer, String why) {
    if (!peer.equals(server.getId())) {
      server.getServerRpc().handleException(peer, new IOException(why), true);
    }
  }

  @Nullable RaftPeerId leaderOrNull() {
    return closing ? null : division.getInfo().getLeaderId();
  }

  boolean isReadyLeader() {
    return !closing && electionTrigger.isController();
  }

  @SuppressWarnings("FutureReturnValueIgnored") // it logs its failure
  void campaign() {
    // This election has no pre-vote, so even one that cannot be won would depose the current
    // leader.
    if (!monitor.isCutOff()) {
      runBlocking(electionTrigger::campaign).exceptionally(RatisMember::notElected);
    }
  }

  @SuppressWarnings("FutureReturnValueIgnored") // it logs its failure
  void maybeHandOver() {
    if (electionTrigger.needsSuccessor()) {
      runBlocking(electionTrigger::handOver).exceptionally(RatisMember::notElected);
    }
  }

  @SuppressWarnings("FutureReturnValueIgnored") // it logs its failure
  private void maybeOutbid(@Nullable TermIndex lastOfCandidate) {
    if (lastOfCandidate != null) {
      runBlocking(() -> electionTrigger.maybeOutbid(lastOfCandidate))
          .exceptionally(RatisMember::notElected);
    }
  }

  private static @Nullable Void notElected(Throwable failure) {
    LOG.info("an election of the metadata quorum did not start at once: {}", failure.toString());
    return null;
  }

  List<Peer> members() {
    return division.getRaftConf().getCurrentPeers().stream().map(this::withKnownAddress).toList();
  }

  /** Parses no address, because each heartbeat asks for the members. */
  List<Integer> memberIds() {
    return division.getRaftConf().getCurrentPeers().stream()
        .map(peer -> RatisSettings.nodeId(peer.getId()))
        .toList();
  }

  /**
   * True if this Ratis server contacts the given member at the given address. Adopts the address if
   * it has none for that member.
   */
  boolean calls(Peer found) {
    RaftPeerId peerId = RatisSettings.peerId(found.nodeId());
    if (peerId.equals(server.getId())) {
      return true;
    }
    RaftPeer agreed = division.getRaftConf().getPeer(peerId);
    Peer place =
        addresses.computeIfAbsent(found.nodeId(), nodeId -> agreed == null ? found : peer(agreed));
    server.getServerRpc().addRaftPeers(RatisSettings.peers(List.of(place)));
    return place.equals(found);
  }

  private Peer withKnownAddress(RaftPeer agreed) {
    return addresses.getOrDefault(RatisSettings.nodeId(agreed.getId()), peer(agreed));
  }

  private static Peer peer(RaftPeer peer) {
    String address = peer.getAddress();
    int colon = address.lastIndexOf(':');
    String host = address.substring(0, colon).replaceAll("[\\[\\]]", "");
    return new Peer(
        RatisSettings.nodeId(peer.getId()), host, Integer.parseInt(address.substring(colon + 1)));
  }

  CompletableFuture<RaftClientReply> changeMembers(List<Peer> members) {
    List<Peer> added = new ArrayList<>(members);
    added.removeAll(members());
    SetConfigurationRequest request =
        new SetConfigurationRequest(
            clientId,
            server.getId(),
            group.getGroupId(),
            callIds.incrementAndGet(),
            SetConfigurationRequest.Arguments.newBuilder()
                .setServersInNewConf(RatisSettings.peers(members))
                .build());
    // Closing a connection may take seconds. The caller must not wait for that.
    return runBlocking(() -> reconnect(added))
        .thenCompose(reconnected -> {
          try {
            return server.setConfigurationAsync(request);
          } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
          }
        });
  }

  /**
   * Reconnects, so that a new member does not inherit the connection back-off of the member it
   * replaces.
   */
  private void reconnect(List<Peer> added) {
    for (Peer peer : added) {
      reconnect(RatisSettings.peerId(peer.nodeId()), "the members change");
    }
  }

  CompletableFuture<RaftClientReply> send(long callId, RaftPeerId leader, Message message) {
    RaftClientRequest request =
        RaftClientRequest.newBuilder()
            .setClientId(clientId)
            .setServerId(leader)
            .setGroupId(group.getGroupId())
            .setCallId(callId)
            .setMessage(message)
            .setType(RaftClientRequest.writeRequestType())
            .build();
    try {
      if (leader.equals(server.getId())) {
        return server.submitClientRequestAsync(request);
      }
      if (division.getRaftConf().getPeer(leader) == null) {
        throw new IOException("this member has yet to learn the address of node " + leader);
      }
      rpc.addRaftPeers(
          RatisSettings.peers(
              division.getRaftConf().getAllPeers().stream().map(this::withKnownAddress).toList()));
      return rpc.sendRequestAsyncUnordered(request)
          .whenComplete((reply, failure) -> maybeReconnect(leader, failure));
    } catch (IOException | RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /**
   * Reconnects after a failure, because the stream to that member stays closed. Closing the
   * connection may take seconds, so neither the calling thread nor the proposal waits for it. A
   * timeout leaves the stream open, and {@link MemberMonitor} finds out whether it is dead.
   */
  @SuppressWarnings("FutureReturnValueIgnored") // it logs its failure
  private void maybeReconnect(RaftPeerId leader, @Nullable Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    if (cause != null
        && !closing
        && !(cause instanceof TimeoutIOException)
        && !(cause instanceof NotLeaderException)
        && !(cause instanceof LeaderNotReadyException)) {
      runBlocking(() -> rpc.handleException(leader, cause, true))
          .exceptionally(RatisMember::logged);
    }
  }

  private static @Nullable Void logged(Throwable failure) {
    LOG.warn("a connection to a member of the metadata quorum was not closed cleanly", failure);
    return null;
  }

  /** Runs a blocking task. Avoids the JVM's common pool, which may have only one thread. */
  private CompletableFuture<Void> runBlocking(Runnable waits) {
    try {
      return CompletableFuture.runAsync(waits, blockingTasks);
    } catch (RejectedExecutionException closed) {
      return CompletableFuture.failedFuture(closed);
    }
  }

  @Override
  public void close() {
    closing = true;
    monitor.close();
    if (ticking != null) {
      ticking.cancel(false);
    }
    try {
      rpc.close();
      server.close();
    } catch (IOException e) {
      LOG.warn("the metadata quorum was not closed cleanly", e);
    }
    blockingTasks.shutdownNow();
    awaitClosed();
  }

  /** After a failure Ratis closes on a thread of its own, and its folder is locked until then. */
  private void awaitClosed() {
    long began = System.nanoTime();
    while (division.getInfo().getLifeCycleState() == LifeCycle.State.CLOSING
        && System.nanoTime() - began < CLOSE_NANOS) {
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
    }
  }
}
