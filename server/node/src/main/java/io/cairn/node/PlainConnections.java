package io.cairn.node;

import io.cairn.api.Forwarding;
import io.cairn.v1.ChangeFeedGrpc;
import io.cairn.v1.KvGrpc;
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
 * The connections of plain stubs: those that have carried a key-value call or a watch without the
 * {@linkplain Forwarding#HEADER header} that other nodes and Cairn's clients send. gRPC gives a
 * service no access to its connection, so the two are matched by the caller's address. Any thread.
 */
final class PlainConnections implements ServerInterceptor {

  private static final class Connection {
    final Channel channel;
    volatile boolean isPlain;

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
      if (connection != null && !connection.isPlain) {
        connection.isPlain = true;
      }
    }
    return next.startCall(call, headers);
  }

  /** Sends GOAWAY. gRPC closes each connection only when its calls have ended. */
  @SuppressWarnings("FutureReturnValueIgnored") // onAccepted listens for the end
  void goAway() {
    for (Connection connection : open.values()) {
      if (connection.isPlain) {
        connection.channel.close();
      }
    }
  }
}
