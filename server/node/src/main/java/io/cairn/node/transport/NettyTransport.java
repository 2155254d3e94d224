package io.cairn.node.transport;

import io.cairn.node.access.Access;
import io.cairn.node.access.Security;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.flow.ConnectionLimit;
import io.cairn.node.flow.FileBudget;
import io.cairn.node.flow.HeapBudget;
import io.cairn.node.flow.InputQueue;
import io.cairn.node.flow.InputWait;
import io.cairn.node.flow.LimitCounts;
import io.cairn.node.request.Intake;
import io.cairn.node.request.Lanes;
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
 * The gRPC server of the client port, and its Netty event loops. Requests are served on the event
 * loop that read them, so the node creates the loops itself, and gives each a reply lane ({@link
 * Lanes}).
 */
public final class NettyTransport {
  private static final long CUT_OFF_SECONDS = 5;
  private static final long KEEP_ALIVE_SECONDS = 30;

  private final NodeConfig config;
  private final @Nullable EventLoops loops;
  private final Lanes lanes;
  private final PlainConnections plain = new PlainConnections();
  private volatile @Nullable Server server;

  /**
   * @param opensPort false for an embedded node that only its own process can call
   */
  public NettyTransport(NodeConfig config, boolean opensPort, FailStop failStop) {
    this.config = config;
    int threads = Runtime.getRuntime().availableProcessors();
    loops = opensPort ? new EventLoops("cairn-io", threads, failStop) : null;
    lanes = new Lanes(loops == null ? List.of() : loops.group(), failStop);
  }

  public Lanes lanes() {
    return lanes;
  }

  /**
   * Starts to accept calls, on as many connections as the budget has files for.
   *
   * @throws IOException when the address cannot be used
   */
  public void start(
      List<BindableService> services, Security security, FileBudget files, LimitCounts counts)
      throws IOException {
    if (loops == null) {
      return;
    }
    ChannelFactory<ServerChannel> unlimited =
        InputQueue.on(plain.watch(TlsFiles.listening(security.tlsOrNull(), "client")));
    Access access = security.access();
    Intake intake = new Intake(config, HeapBudget.ofThisProcess(config).requestBytes(), counts);
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(
                config.network().listen().resolve(), TlsFiles.ofClientPort(security.tlsOrNull()))
            .addTransportFilter(access.connections())
            .addStreamTracerFactory(new StreamResets())
            .addStreamTracerFactory(intake)
            .addStreamTracerFactory(new InputWait.Tracers())
            .bossEventLoopGroup(loops.group())
            .workerEventLoopGroup(loops.group())
            .channelFactory(ConnectionLimit.of(unlimited, files.clients()))
            .directExecutor()
            .maxInboundMessageSize(config.limits().maxMessageBytes())
            .maxConcurrentCallsPerConnection(config.limits().maxCallsPerConnection())
            // Ends the scans of a client that vanished without closing its connection.
            .keepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
            .permitKeepAliveTime(5, TimeUnit.SECONDS)
            .permitKeepAliveWithoutCalls(true);
    services.forEach(service ->
        builder.addService(
            intake.guard(access.guard(ServerInterceptors.intercept(service, plain)))));
    server = builder.build().start();
  }

  /** The port on which it listens; 0 if it uses none. */
  public int port() {
    Server started = server;
    return started == null ? 0 : started.getPort();
  }

  /** Asks plain gRPC stubs to make their next calls on a new connection. Ends no call. */
  public void dismissPlainStubs() {
    plain.goAway();
  }

  /**
   * Refuses new calls, waits for running ones until the timeout, then cuts off the rest. Does
   * nothing if it was never started.
   */
  public void stopCalls(long timeoutMillis) {
    stop(server, timeoutMillis);
  }

  static void stop(@Nullable Server server, long timeoutMillis) {
    if (server == null) {
      return;
    }
    try {
      if (!server.shutdown().awaitTermination(timeoutMillis, TimeUnit.MILLISECONDS)) {
        server.shutdownNow().awaitTermination(CUT_OFF_SECONDS, TimeUnit.SECONDS);
      }
    } catch (InterruptedException interrupted) {
      server.shutdownNow();
      Thread.currentThread().interrupt();
    }
  }

  /** Ends the threads. Call it after closing everything that answers on them. */
  public void close() {
    if (loops != null) {
      loops.close();
    }
    lanes.close();
  }
}
