package io.cairn.node;

import io.cairn.node.access.Access;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.request.Lanes;
import io.cairn.node.request.Malformed;
import io.cairn.node.shard.FailStop;
import io.cairn.node.tls.TlsFiles;
import io.grpc.BindableService;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.ServerChannel;
import io.grpc.netty.shaded.io.netty.channel.epoll.Epoll;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollIoHandler;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollServerSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerSocketChannel;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * gRPC over TCP. Requests are served on the event loop that read them, so the node owns the loops.
 */
final class NettyTransport implements Transport {
  private static final long KEEP_ALIVE_SECONDS = 30;

  private final NodeConfig config;
  private final EventLoopGroup loops;
  private final Class<? extends ServerChannel> channelType;
  private final Lanes lanes;
  private volatile @Nullable Server server;

  NettyTransport(NodeConfig config, FailStop failStop) {
    this.config = config;
    int threads = Runtime.getRuntime().availableProcessors();
    DefaultThreadFactory factory = new DefaultThreadFactory("cairn-io", true);
    if (Epoll.isAvailable()) {
      loops = new MultiThreadIoEventLoopGroup(threads, factory, EpollIoHandler.newFactory());
      channelType = EpollServerSocketChannel.class;
    } else {
      loops = new MultiThreadIoEventLoopGroup(threads, factory, NioIoHandler.newFactory());
      channelType = NioServerSocketChannel.class;
    }
    lanes = new Lanes(loops, failStop);
  }

  @Override
  public Lanes lanes() {
    return lanes;
  }

  @Override
  public void start(List<BindableService> services, Security security) throws IOException {
    Access access = security.access();
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(
                config.network().listen().resolve(), TlsFiles.ofClientPort(security.tlsOrNull()))
            .addTransportFilter(access.connections())
            .bossEventLoopGroup(loops)
            .workerEventLoopGroup(loops)
            .channelType(channelType)
            .directExecutor()
            .maxInboundMessageSize(config.limits().maxMessageBytes())
            .maxConcurrentCallsPerConnection(config.limits().maxCallsPerConnection())
            // Ends the scans of a client that vanished without closing its connection.
            .keepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
            .permitKeepAliveTime(5, TimeUnit.SECONDS)
            .permitKeepAliveWithoutCalls(true);
    services.forEach(
        service -> builder.addService(Malformed.refusedBy(access.guard(service.bindService()))));
    server = builder.build().start();
  }

  @Override
  public int port() {
    Server started = server;
    return started == null ? 0 : started.getPort();
  }

  @Override
  public void stopCalls(long timeoutMillis) {
    Server started = server;
    if (started != null) {
      Servers.stop(started, timeoutMillis);
    }
  }

  @Override
  public void close() {
    loops.shutdownGracefully(0, 5, TimeUnit.SECONDS).awaitUninterruptibly(10, TimeUnit.SECONDS);
    lanes.close();
  }
}
