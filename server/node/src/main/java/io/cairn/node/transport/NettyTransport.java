package io.cairn.node.transport;

import io.cairn.node.access.Access;
import io.cairn.node.access.Security;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.flow.ConnectionLimit;
import io.cairn.node.flow.FileBudget;
import io.cairn.node.flow.InputQueue;
import io.cairn.node.flow.InputWait;
import io.cairn.node.flow.LimitCounts;
import io.cairn.node.flow.PartialRequests;
import io.cairn.node.request.Lanes;
import io.cairn.node.request.Malformed;
import io.cairn.node.request.StreamResets;
import io.cairn.node.thread.EventLoops;
import io.cairn.node.thread.FailStop;
import io.cairn.node.tls.TlsFiles;
import io.grpc.BindableService;
import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelFactory;
import io.grpc.netty.shaded.io.netty.channel.ServerChannel;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * gRPC over TCP. Requests are served on the event loop that read them, so the node owns the loops.
 */
public final class NettyTransport implements Transport {
  private static final long KEEP_ALIVE_SECONDS = 30;

  private final NodeConfig config;
  private final EventLoops loops;
  private final Lanes lanes;
  private final PlainConnections plain = new PlainConnections();
  private volatile @Nullable Server server;
  private volatile @Nullable FileBudget files;

  public NettyTransport(NodeConfig config, FailStop failStop) {
    this.config = config;
    loops = new EventLoops("cairn-io", Runtime.getRuntime().availableProcessors(), failStop);
    lanes = new Lanes(loops.group(), failStop);
  }

  @Override
  public Lanes lanes() {
    return lanes;
  }

  @Override
  public void limitConnections(FileBudget budget) {
    files = budget;
  }

  @Override
  public void start(List<BindableService> services, Security security, LimitCounts counts)
      throws IOException {
    Access access = security.access();
    PartialRequests partial = new PartialRequests(Runtime.getRuntime().maxMemory(), counts);
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(
                config.network().listen().resolve(), TlsFiles.ofClientPort(security.tlsOrNull()))
            .addTransportFilter(access.connections())
            .addStreamTracerFactory(new StreamResets())
            .addStreamTracerFactory(partial)
            .addStreamTracerFactory(new InputWait.Tracers())
            .bossEventLoopGroup(loops.group())
            .workerEventLoopGroup(loops.group())
            .channelFactory(listening(security))
            .directExecutor()
            .maxInboundMessageSize(config.limits().maxMessageBytes())
            .maxConcurrentCallsPerConnection(config.limits().maxCallsPerConnection())
            // Ends the scans of a client that vanished without closing its connection.
            .keepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
            .permitKeepAliveTime(5, TimeUnit.SECONDS)
            .permitKeepAliveWithoutCalls(true);
    services.forEach(
        service ->
            builder.addService(
                Malformed.refusedBy(
                    access.guard(ServerInterceptors.intercept(service, partial, plain)))));
    server = builder.build().start();
  }

  private ChannelFactory<ServerChannel> listening(Security security) {
    ChannelFactory<ServerChannel> unlimited =
        InputQueue.on(plain.watch(TlsFiles.listening(security.tlsOrNull(), "client")));
    FileBudget budget = files;
    return budget == null ? unlimited : ConnectionLimit.of(unlimited, budget.clients());
  }

  @Override
  public int port() {
    Server started = server;
    return started == null ? 0 : started.getPort();
  }

  @Override
  public void dismissPlainStubs() {
    plain.goAway();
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
    loops.close();
    lanes.close();
  }
}
