package io.cairn.client.internal;

import io.cairn.api.Forwarding;
import io.cairn.api.GrpcProviders;
import io.grpc.ChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultThreadFactory;
import io.grpc.stub.MetadataUtils;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Opens a client's channels. One event loop serves them all, which helps batching: the loop reads
 * the answers of all nodes first, and the new calls that those answers trigger then share a few
 * messages.
 *
 * <p>A {@code Relay} is the client with which a node forwards requests to other nodes.
 */
public final class Network implements AutoCloseable {

  /**
   * Well above the largest answers, which are those of scans and of reads of several keys. Nodes
   * send at most 4 MiB by default.
   */
  private static final int MAX_ANSWER_BYTES = 64 << 20;

  /** The flow-control window of each stream of a {@code Relay}. */
  public static final int RELAY_WINDOW_BYTES = 1 << 20;

  /** The client's own event loop; null if it uses a shared one. */
  private final @Nullable EventLoopGroup ownThread;

  /** The loop that this client shares with others; null until a channel needs it. */
  private @Nullable SharedLoop shared; // guarded by this

  private boolean isOfRelay; // guarded by this
  private boolean isClosed; // guarded by this

  private Network(@Nullable EventLoopGroup ownThread) {
    this.ownThread = ownThread;
  }

  /** Uses one of the threads that the clients of this process share. */
  public static Network shared() {
    return new Network(null);
  }

  /** Uses one thread, which ends with {@link #close}. */
  @SuppressWarnings("deprecation") // the successor needs Netty 4.2, which older gRPC lacks
  public static Network withOwnThread() {
    return new Network(new NioEventLoopGroup(1, new DefaultThreadFactory("cairn-client", true)));
  }

  /**
   * Makes later channels those of a {@code Relay}. Their flow-control window is fixed, which bounds
   * the unread bytes of each stream. Their calls carry a header which says that a node has passed
   * them on, so that {@code cairn top} does not count them twice.
   */
  public synchronized void setOfRelay(boolean ofRelay) {
    isOfRelay = ofRelay;
  }

  public synchronized ManagedChannel open(
      Endpoints.Endpoint endpoint, ChannelCredentials credentials) {
    GrpcProviders.complete();
    NettyChannelBuilder builder =
        endpoint.host().contains("_")
            ? NettyChannelBuilder.forTarget(
                UnderscoreNameResolver.target(endpoint.host(), endpoint.port()), credentials)
            : NettyChannelBuilder.forAddress(endpoint.host(), endpoint.port(), credentials);
    builder
        .directExecutor()
        .maxInboundMessageSize(MAX_ANSWER_BYTES)
        // Detects within 15 s that a node has vanished while a call waits for it.
        .keepAliveTime(10, TimeUnit.SECONDS)
        .keepAliveTimeout(5, TimeUnit.SECONDS);
    if (isOfRelay) {
      Metadata mark = new Metadata();
      mark.put(Forwarding.RELAYED, Forwarding.ON);
      builder
          .flowControlWindow(RELAY_WINDOW_BYTES)
          .intercept(MetadataUtils.newAttachHeadersInterceptor(mark));
    }
    if (ownThread != null) {
      builder.eventLoopGroup(ownThread).channelType(NioSocketChannel.class);
    } else if (!isClosed) {
      shared = shared == null ? SharedLoop.join() : shared;
      builder.eventLoopGroup(shared.group()).channelType(SharedLoop.channelType());
    }
    return builder.build();
  }

  /** Ends the client's own thread. Returns when it has ended, after a second at most. */
  @Override
  public void close() {
    synchronized (this) {
      if (shared != null && !isClosed) {
        shared.leave();
      }
      isClosed = true;
    }
    if (ownThread != null) {
      ownThread
          .shutdownGracefully(0, 1, TimeUnit.SECONDS)
          .awaitUninterruptibly(1, TimeUnit.SECONDS);
    }
  }
}
