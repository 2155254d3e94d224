package io.cairn.replication.metadata;

import io.cairn.replication.metadata.RatisOptions.Peer;
import java.io.IOException;
import java.lang.reflect.Field;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.client.RaftClientRpc;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.grpc.GrpcUtil;
import org.apache.ratis.grpc.client.GrpcClientRpc;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ConnectivityState;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.apache.ratis.util.PeerProxyMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The three connections that Ratis has to another member: for entries and votes, for heartbeats,
 * and for proposals. {@link MemberMonitor} probes and replaces them through this class. Ratis has
 * no setting for keepalives and does not expose its channels, so they are read from its private
 * fields. {@code RatisConnectionsTest} fails if those change.
 */
@SuppressWarnings("FutureReturnValueIgnored") // the callbacks only release calls and channels
final class RatisConnections implements MemberMonitor.Connections {
  private static final Logger LOG = LoggerFactory.getLogger(RatisConnections.class);

  /** Enough for the handshakes of TCP and TLS and for the call, at round trips of a second. */
  private static final long SCOUT_SECONDS = 6;

  private final Peer member;
  private final RaftPeerId id;
  private final RequestVoteRequestProto probeRequest;
  private final PeerProxyMap<?> serverProxies;
  private final PeerProxyMap<?> proposalProxies;
  private final @Nullable SslContext tls;
  private final Executor blocking;

  /**
   * @param blocking runs the tasks that wait for the network
   */
  RatisConnections(
      Peer member,
      RaftServer.Division division,
      RaftClientRpc proposals,
      @Nullable GrpcTlsConfig tls,
      Executor blocking) {
    this.member = member;
    this.tls = tls == null ? null : GrpcUtil.buildSslContextForClient(tls);
    this.blocking = blocking;
    id = RatisSettings.peerId(member.nodeId());
    probeRequest = RecipientCheck.probe(division.getMemberId());
    serverProxies = ((GrpcServicesImpl) division.getRaftServer().getServerRpc()).getProxies();
    proposalProxies = ((GrpcClientRpc) proposals).getProxies();
    serverProxies.addRaftPeers(RatisSettings.peers(List.of(member)));
    proposalProxies.addRaftPeers(RatisSettings.peers(List.of(member)));
  }

  @Override
  public void connect() {
    for (ManagedChannel channel : channels()) {
      if (channel.getState(true) == ConnectivityState.TRANSIENT_FAILURE) {
        channel.resetConnectBackoff();
      }
    }
  }

  @Override
  public CompletableFuture<Boolean> probe(long number) {
    List<ManagedChannel> channels = channels();
    CompletableFuture<Boolean> answer = new CompletableFuture<>();
    if (channels.isEmpty()) {
      answer.complete(false);
    } else {
      ManagedChannel channel = channels.get(Math.floorMod(number, channels.size()));
      ask(channel, CallOptions.DEFAULT.withWaitForReady(), answer);
    }
    return answer;
  }

  @Override
  public CompletableFuture<Boolean> scout() {
    CompletableFuture<Boolean> answer = new CompletableFuture<>();
    blocking.execute(() -> askOnNewConnection(answer));
    return answer;
  }

  private void askOnNewConnection(CompletableFuture<Boolean> answer) {
    // Resolved here, because each new channel would log a warning about an unknown name.
    InetSocketAddress address = new InetSocketAddress(member.host(), member.port());
    if (address.isUnresolved()) {
      answer.complete(false);
      return;
    }
    NettyChannelBuilder builder =
        NettyChannelBuilder.forAddress(member.host(), member.port()).proxyDetector(any -> null);
    ManagedChannel channel =
        (tls == null ? builder.usePlaintext() : builder.sslContext(tls)).disableRetry().build();
    ask(channel, CallOptions.DEFAULT.withDeadlineAfter(SCOUT_SECONDS, TimeUnit.SECONDS), answer);
    answer.thenRun(channel::shutdownNow);
  }

  private void ask(ManagedChannel channel, CallOptions options, CompletableFuture<Boolean> answer) {
    ClientCall<RequestVoteRequestProto, RequestVoteReplyProto> call =
        channel.newCall(RaftServerProtocolServiceGrpc.getRequestVoteMethod(), options);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            answer.complete(RecipientCheck.isAnswerOf(id, status));
          }
        },
        new Metadata());
    call.request(1);
    call.sendMessage(probeRequest);
    call.halfClose();
    answer.thenAccept(answered -> {
      if (!answered) {
        call.cancel("the answer is no longer needed", null);
      }
    });
  }

  @Override
  public void replace() {
    LOG.info("node {} answers on its metadata port only on a new connection: reconnecting", id);
    // Ratis would wait 3 s for each channel's calls to end.
    channels().forEach(ManagedChannel::shutdownNow);
    blocking.execute(() -> serverProxies.resetProxy(id));
    blocking.execute(() -> proposalProxies.resetProxy(id));
  }

  /** Returns no channels while Ratis closes or replaces them. */
  private List<ManagedChannel> channels() {
    try {
      Object server = serverProxies.getProxy(id);
      return List.of(
          channel(server, "channel"),
          channel(server, "hbChannel"),
          channel(proposalProxies.getProxy(id), "clientChannel"));
    } catch (IOException closed) {
      return List.of();
    }
  }

  private static ManagedChannel channel(Object proxy, String name) {
    try {
      Field field = proxy.getClass().getDeclaredField(name);
      field.setAccessible(true);
      return (ManagedChannel) field.get(proxy);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("this version of Apache Ratis is not supported", e);
    }
  }
}
