package io.cairn.node.flow;

import io.cairn.files.ConnectionTable;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFactory;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ServerChannel;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Connection;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionHandler;
import org.jspecify.annotations.Nullable;

/** Holds the connections of a gRPC port to the limit of a {@link ConnectionTable}. */
public final class ConnectionLimit extends ChannelInboundHandlerAdapter {

  private final ConnectionTable table;

  private ConnectionLimit(ConnectionTable table) {
    this.table = table;
  }

  public static ChannelFactory<ServerChannel> of(
      ChannelFactory<? extends ServerChannel> unlimited, ConnectionTable table) {
    return () -> {
      ServerChannel listening = unlimited.newChannel();
      listening.pipeline().addFirst(new ConnectionLimit(table));
      return listening;
    };
  }

  @Override
  @SuppressWarnings("FutureReturnValueIgnored") // addListener returns the same future
  public void channelRead(ChannelHandlerContext context, Object message) {
    Accepted accepted = new Accepted(context.channel(), (Channel) message);
    if (table.admit(accepted, System.nanoTime())) {
      accepted.channel.closeFuture().addListener(closed -> table.onClosed(accepted));
      context.fireChannelRead(message);
    } else {
      accepted.channel.unsafe().closeForcibly(); // close() needs an event loop, which it lacks yet
    }
  }

  /** Reads the counters of another event loop. A stale value only makes the choice less exact. */
  private record Accepted(Channel listening, Channel channel)
      implements ConnectionTable.Connection {
    @Override
    public int lastCall() {
      Http2Connection http2 = http2OrNull();
      return http2 == null ? 0 : http2.remote().lastStreamCreated();
    }

    @Override
    public boolean hasOpenCall() {
      Http2Connection http2 = http2OrNull();
      return http2 != null && http2.numActiveStreams() > 0;
    }

    private @Nullable Http2Connection http2OrNull() {
      Http2ConnectionHandler handler = channel.pipeline().get(Http2ConnectionHandler.class);
      return handler == null ? null : handler.connection();
    }

    /** Passes by gRPC, which would wait for the caller. The port accepts no more until then. */
    @Override
    public void close() {
      listening.config().setAutoRead(false);
      channel
          .eventLoop()
          .execute(() -> {
            channel.unsafe().close(channel.newPromise());
            listening.config().setAutoRead(true);
          });
    }
  }
}
