package io.cairn.node.thread;

import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.ServerChannel;
import io.grpc.netty.shaded.io.netty.channel.epoll.Epoll;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollServerSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.nio.NioEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerSocketChannel;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultThreadFactory;
import io.grpc.netty.shaded.io.netty.util.concurrent.EventExecutor;
import java.util.concurrent.TimeUnit;

/**
 * A group of the node's event loops. A loop that dies stops the node: Netty starts no other, so its
 * connections would hang while the node still counts as alive.
 */
public final class EventLoops implements AutoCloseable {
  private final EventLoopGroup group;

  /** Uses epoll where it is available. */
  public EventLoops(String name, int threads, FailStop failStop) {
    this(name, failStop, newGroup(name, threads));
  }

  @SuppressWarnings("deprecation") // the successor needs Netty 4.2, which older gRPC lacks
  private static EventLoopGroup newGroup(String name, int threads) {
    // With ?: the class file would name their common superclass, which older gRPC lacks too.
    if (Epoll.isAvailable()) {
      return new EpollEventLoopGroup(threads, new DefaultThreadFactory(name, true));
    }
    return new NioEventLoopGroup(threads, new DefaultThreadFactory(name, true));
  }

  @SuppressWarnings("FutureReturnValueIgnored") // the listener handles both endings
  EventLoops(String name, FailStop failStop, EventLoopGroup group) {
    this.group = group;
    for (EventExecutor loop : group) {
      Round.eachPassOf(loop, failStop);
      loop.terminationFuture()
          .addListener(ended -> {
            if (!ended.isSuccess()) {
              failStop.fail(name + " failed", ended.cause());
            }
          });
    }
  }

  /** Returns the kind of channel with which a server listens on such loops. */
  public static Class<? extends ServerChannel> serverChannel() {
    return Epoll.isAvailable() ? EpollServerSocketChannel.class : NioServerSocketChannel.class;
  }

  public EventLoopGroup group() {
    return group;
  }

  @Override
  public void close() {
    group.shutdownGracefully(0, 5, TimeUnit.SECONDS).awaitUninterruptibly(10, TimeUnit.SECONDS);
  }
}
