package io.cairn.client.internal;

import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.epoll.Epoll;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.nio.NioEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.socket.SocketChannel;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultThreadFactory;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

/** A network thread that clients share. A process has at most two for each processor. */
final class SharedLoop {

  private static final List<SharedLoop> ALL = new ArrayList<>(); // guarded by itself

  private final EventLoopGroup group;
  private int clients; // guarded by ALL

  @SuppressWarnings("deprecation") // the successor needs Netty 4.2, which older gRPC lacks
  private SharedLoop() {
    ThreadFactory threads = new DefaultThreadFactory("cairn-shared", true);
    // With ?: the class file would name their common superclass, which older gRPC lacks too.
    if (Epoll.isAvailable()) {
      group = new EpollEventLoopGroup(1, threads);
    } else {
      group = new NioEventLoopGroup(1, threads);
    }
  }

  /** Returns the loop with the fewest clients. The caller must {@link #leave} it. */
  static SharedLoop join() {
    synchronized (ALL) {
      if (ALL.size() < 2 * Runtime.getRuntime().availableProcessors()) {
        ALL.add(new SharedLoop());
      }
      SharedLoop loop = Collections.min(ALL, Comparator.comparingInt(each -> each.clients));
      loop.clients++;
      return loop;
    }
  }

  EventLoopGroup group() {
    return group;
  }

  static Class<? extends SocketChannel> channelType() {
    return Epoll.isAvailable() ? EpollSocketChannel.class : NioSocketChannel.class;
  }

  /** The thread ends soon after its last client, whose channels may still have tasks for it. */
  @SuppressWarnings("FutureReturnValueIgnored") // nobody waits for that
  void leave() {
    synchronized (ALL) {
      if (--clients == 0) {
        ALL.remove(this);
        group.shutdownGracefully(200, 1_000, TimeUnit.MILLISECONDS);
      }
    }
  }
}
