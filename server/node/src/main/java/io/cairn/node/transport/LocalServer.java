package io.cairn.node.transport;

import io.cairn.api.GrpcProviders;
import io.cairn.node.access.Principals;
import io.grpc.BindableService;
import io.grpc.ClientInterceptor;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * An in-process gRPC server for the program that embeds the node. It starts only when the first
 * channel is opened, because most nodes need none. Requests run on the caller's thread.
 * Thread-safe.
 */
public final class LocalServer {
  private final String name = "cairn-" + UUID.randomUUID();
  private final List<BindableService> services;
  private final ClientInterceptor shortcut;
  private final ClientInterceptor sampling;
  private final int maxMessageBytes;
  private @Nullable Server server; // guarded by this

  /**
   * @param shortcut intercepts the calls that can bypass gRPC
   * @param sampling counts the program's calls for {@code cairn top}
   */
  public LocalServer(
      List<BindableService> services,
      ClientInterceptor shortcut,
      ClientInterceptor sampling,
      int maxMessageBytes) {
    this.services = services;
    this.shortcut = shortcut;
    this.sampling = sampling;
    this.maxMessageBytes = maxMessageBytes;
  }

  /**
   * Opens a channel to this server. Its callbacks run on the thread that sends the answer, so they
   * must not block.
   */
  public ManagedChannel newChannel() {
    return channelBuilder().intercept(sampling).build();
  }

  /** Like {@link #newChannel}, for forwarded calls, which have been counted at the client port. */
  public ManagedChannel newRelayChannel() {
    return channelBuilder().build();
  }

  private synchronized InProcessChannelBuilder channelBuilder() {
    if (server == null) {
      GrpcProviders.complete();
      server = start();
    }
    return InProcessChannelBuilder.forName(name)
        .directExecutor()
        .maxInboundMessageSize(Integer.MAX_VALUE)
        .intercept(shortcut);
  }

  private Server start() {
    InProcessServerBuilder builder =
        InProcessServerBuilder.forName(name)
            .directExecutor()
            .intercept(Principals.withinProcess())
            .maxInboundMessageSize(maxMessageBytes);
    services.forEach(builder::addService);
    try {
      return builder.build().start();
    } catch (IOException nameIsUsed) {
      throw new UncheckedIOException(nameIsUsed);
    }
  }

  /** Like {@link NettyTransport#stopCalls}. */
  public void stopCalls(long timeoutMillis) {
    Server started;
    synchronized (this) {
      started = server;
    }
    NettyTransport.stop(started, timeoutMillis);
  }
}
