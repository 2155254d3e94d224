package io.cairn.replication.metadata;

import io.cairn.files.ConnectionTable;
import java.lang.reflect.Field;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.io.grpc.internal.ObjectPool;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelFactory;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerContext;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelInboundHandlerAdapter;
import org.apache.ratis.thirdparty.io.netty.channel.ServerChannel;
import org.apache.ratis.thirdparty.io.netty.handler.codec.http2.Http2Connection;
import org.apache.ratis.thirdparty.io.netty.handler.codec.http2.Http2ConnectionHandler;
import org.jspecify.annotations.Nullable;

/**
 * Limits the connections of the metadata port. It is a Netty handler on the listening channel,
 * which passes each accepted connection to a {@link ConnectionTable}. The node has a similar class
 * for its other ports, but Ratis has its own copy of Netty.
 */
final class RatisConnectionLimit extends ChannelInboundHandlerAdapter {
  /** Each other member needs three, and one more while it looks for a fault. */
  private static final int MAX_CONNECTIONS = 64;

  private static final long KEEP_ALIVE_SECONDS = 60;

  private final ConnectionTable table;

  private RatisConnectionLimit(ConnectionTable table) {
    this.table = table;
  }

  private static ChannelFactory<ServerChannel> of(
      ChannelFactory<? extends ServerChannel> unlimited, ConnectionTable table) {
    return () -> {
      ServerChannel listening = unlimited.newChannel();
      listening.pipeline().addFirst(new RatisConnectionLimit(table));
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

  /**
   * Adds the limit to a server that uses the shared event loops of gRPC. The builder accepts a
   * custom channel factory only together with custom pools of boss and worker loops. So all three
   * defaults are read from its private fields, and wrapped.
   */
  @SuppressWarnings("unchecked")
  static NettyServerBuilder addTo(NettyServerBuilder server) {
    try {
      for (String name : new String[] {"bossEventLoopGroupPool", "workerEventLoopGroupPool"}) {
        field(name).set(server, new SamePool((ObjectPool<Object>) field(name).get(server)));
      }
      var unlimited = (ChannelFactory<ServerChannel>) field("channelFactory").get(server);
      return server
          .channelFactory(of(unlimited, new ConnectionTable(() -> MAX_CONNECTIONS)))
          // Otherwise the calls of a member that has lost power would stay open for hours.
          .keepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("this version of Apache Ratis is not supported", e);
    }
  }

  private static Field field(String name) throws NoSuchFieldException {
    Field field = NettyServerBuilder.class.getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }

  /** Wraps a default pool of event loops, so that the builder takes it for a custom one. */
  private record SamePool(ObjectPool<Object> shared) implements ObjectPool<Object> {
    @Override
    public Object getObject() {
      return shared.getObject();
    }

    @Override
    public Object returnObject(Object loops) {
      return shared.returnObject(loops);
    }
  }
}
