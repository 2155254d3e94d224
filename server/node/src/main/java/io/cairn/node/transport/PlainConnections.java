package io.cairn.node.transport;

import io.cairn.api.Forwarding;
import io.cairn.v1.ChangeFeedGrpc;
import io.cairn.v1.Consistency;
import io.cairn.v1.ExistsRequest;
import io.cairn.v1.GetRequest;
import io.cairn.v1.KeysRequest;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.MultiGetRequest;
import io.cairn.v1.PageRequest;
import io.cairn.v1.PipelineRequest;
import io.cairn.v1.ScanRequest;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFactory;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ServerChannel;
import java.net.SocketAddress;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tracks the connections of plain gRPC stubs, so that a node that is cut off from its cluster can
 * send them GOAWAY. Unlike Cairn's clients, such stubs do not poll the node's health, and would
 * keep calling it. Thread-safe.
 *
 * <p>A connection is <i>plain</i> once it has carried a key-value call or a watch without the
 * {@linkplain Forwarding#HEADER header} that other nodes and Cairn's clients send. gRPC gives a
 * service no access to its connection, so the two are matched by the caller's address.
 *
 * <p>A connection is <i>spared</i> from GOAWAY once it has carried a read that any replica answers.
 * Such reads still work here, and if the whole cluster has lost its quorum, some balancers offer no
 * new connection.
 */
final class PlainConnections implements ServerInterceptor {

  private static final class Connection {
    final Channel channel;
    volatile boolean isPlain;
    volatile boolean isSpared;

    Connection(Channel channel) {
      this.channel = channel;
    }
  }

  private final Map<SocketAddress, Connection> open = new ConcurrentHashMap<>();

  /** Returns a factory of ports whose connections this class knows. */
  ChannelFactory<ServerChannel> watch(ChannelFactory<ServerChannel> ports) {
    return () -> {
      ServerChannel listening = ports.newChannel();
      listening
          .pipeline()
          .addFirst(
              new ChannelInboundHandlerAdapter() {
                @Override
                public void channelRead(ChannelHandlerContext context, Object accepted) {
                  onAccepted((Channel) accepted);
                  context.fireChannelRead(accepted);
                }
              });
      return listening;
    };
  }

  @SuppressWarnings("FutureReturnValueIgnored") // addListener returns the same future
  private void onAccepted(Channel channel) {
    SocketAddress caller = channel.remoteAddress();
    if (caller != null) {
      Connection connection = new Connection(channel);
      open.put(caller, connection);
      channel.closeFuture().addListener(closed -> open.remove(caller, connection));
    }
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    String service = call.getMethodDescriptor().getServiceName();
    if (!headers.containsKey(Forwarding.HEADER)
        && (KvGrpc.SERVICE_NAME.equals(service) || ChangeFeedGrpc.SERVICE_NAME.equals(service))) {
      SocketAddress caller = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
      Connection connection = caller == null ? null : open.get(caller);
      if (connection != null && !connection.isSpared) {
        return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
          @Override
          public void onMessage(Q request) {
            if (isReplicaRead(request)) {
              connection.isSpared = true;
            } else if (!connection.isPlain) {
              connection.isPlain = true;
            }
            super.onMessage(request);
          }
        };
      }
    }
    return next.startCall(call, headers);
  }

  private static boolean isReplicaRead(Object request) {
    if (request instanceof PipelineRequest pipeline) {
      return pipeline.getOperationsList().stream()
          .anyMatch(it ->
              isReplicaRead(it.getGet())
                  || isReplicaRead(it.getMultiGet())
                  || isReplicaRead(it.getPage())
                  || isReplicaRead(it.getExists()));
    }
    Consistency level =
        switch (request) {
          case GetRequest get -> get.getConsistency();
          case MultiGetRequest multiGet -> multiGet.getConsistency();
          case ExistsRequest exists -> exists.getConsistency();
          case PageRequest page -> page.getConsistency();
          case ScanRequest scan -> scan.getConsistency();
          case KeysRequest keys -> keys.getConsistency();
          default -> Consistency.CONSISTENCY_STRONG;
        };
    return level == Consistency.CONSISTENCY_EVENTUAL || level == Consistency.CONSISTENCY_SESSION;
  }

  /** Sends GOAWAY. gRPC closes each connection only when its calls have ended. */
  @SuppressWarnings("FutureReturnValueIgnored") // onAccepted listens for the end
  void goAway() {
    for (Connection connection : open.values()) {
      if (connection.isPlain && !connection.isSpared) {
        connection.channel.close();
      }
    }
  }
}
