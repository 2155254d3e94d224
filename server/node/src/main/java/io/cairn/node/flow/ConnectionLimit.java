package io.cairn.node.flow;

import io.cairn.files.ConnectionTable;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFactory;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.MaxMessagesRecvByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.ServerChannel;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Connection;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.grpc.netty.shaded.io.netty.util.AttributeKey;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The Netty handler of a listening socket that limits its connections. It passes an accepted
 * connection on only if the {@link ConnectionTable} admits it. On a full port, the table makes room
 * by closing an idle connection.
 */
@SuppressWarnings("FutureReturnValueIgnored") // the listeners handle the futures
public final class ConnectionLimit extends ChannelInboundHandlerAdapter {

  /** Set on an HTTP/1 connection when its only request has arrived. It is never idle again. */
  public static final AttributeKey<Boolean> HAS_REQUEST = AttributeKey.valueOf("cairn.hasRequest");

  private static final long RETRY_MILLIS = 2;

  private final ConnectionTable table;
  private final boolean queues;

  private ConnectionLimit(ConnectionTable table, boolean queues) {
    this.table = table;
    this.queues = queues;
  }

  /** Returns a factory of ports that refuse a new connection if they are full and none is idle. */
  public static ChannelFactory<ServerChannel> of(
      ChannelFactory<? extends ServerChannel> unlimited, ConnectionTable table) {
    return () -> {
      ServerChannel listening = unlimited.newChannel();
      listening.pipeline().addFirst(new ConnectionLimit(table, false));
      return listening;
    };
  }

  /**
   * Like {@link #of}, but the new connection waits for room instead of being refused, and later
   * ones wait behind it in the listen backlog. For short connections that share the event loop of
   * their port.
   */
  public static ChannelFactory<ServerChannel> queueing(
      ChannelFactory<? extends ServerChannel> unlimited, ConnectionTable table) {
    return () -> {
      ServerChannel listening = unlimited.newChannel();
      MaxMessagesRecvByteBufAllocator accepts = listening.config().getRecvByteBufAllocator();
      accepts.maxMessagesPerRead(1);
      listening.pipeline().addFirst(new ConnectionLimit(table, true));
      return listening;
    };
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    Accepted accepted = new Accepted(context.channel(), (Channel) message);
    if (queues) {
      context.channel().config().setAutoRead(false);
      // After the reads of this pass, so that a connection whose request is there is not idle.
      admitInTurn(context, accepted, 0);
    } else if (!admit(context, accepted)) {
      accepted.refuse();
    }
  }

  private void admitInTurn(ChannelHandlerContext context, Accepted accepted, long delayMillis) {
    Runnable attempt =
        () -> {
          if (!context.channel().isOpen()) {
            accepted.refuse();
          } else if (admit(context, accepted)) {
            context.channel().config().setAutoRead(true);
          } else {
            admitInTurn(context, accepted, RETRY_MILLIS);
          }
        };
    context
        .executor()
        .schedule(attempt, delayMillis, TimeUnit.MILLISECONDS)
        .addListener(attempted -> {
          if (attempted.isCancelled()) { // the event loop has shut down
            accepted.refuse();
          }
        });
  }

  private boolean admit(ChannelHandlerContext context, Accepted accepted) {
    if (!table.admit(accepted, System.nanoTime())) {
      return false;
    }
    accepted.channel.closeFuture().addListener(_ -> table.onClosed(accepted));
    context.fireChannelRead(accepted.channel);
    return true;
  }

  /**
   * An accepted connection, as the table sees it. It reads counters that belong to another event
   * loop, but a stale value only makes the choice of an idle connection less exact.
   */
  private record Accepted(Channel listening, Channel channel)
      implements ConnectionTable.Connection {
    @Override
    public int lastCall() {
      Http2Connection http2 = http2OrNull();
      if (http2 == null) {
        return channel.hasAttr(HAS_REQUEST) ? 1 : 0;
      }
      return http2.remote().lastStreamCreated();
    }

    @Override
    public boolean hasOpenCall() {
      Http2Connection http2 = http2OrNull();
      return http2 == null ? channel.hasAttr(HAS_REQUEST) : http2.numActiveStreams() > 0;
    }

    private @Nullable Http2Connection http2OrNull() {
      Http2ConnectionHandler handler = channel.pipeline().get(Http2ConnectionHandler.class);
      return handler == null ? null : handler.connection();
    }

    void refuse() {
      channel.unsafe().closeForcibly(); // close() needs an event loop, which it lacks yet
    }

    /**
     * Closes the connection below gRPC, which would wait for the caller. The port accepts no more
     * connections until then.
     */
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
