package io.cairn.node.peer;

import io.cairn.api.GrpcProviders;
import io.cairn.node.thread.EventLoops;
import io.cairn.node.thread.FailStop;
import io.cairn.node.tls.TlsFiles;
import io.cairn.replication.core.link.Dialer;
import io.grpc.ChannelCredentials;
import io.grpc.ClientInterceptor;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFactory;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.epoll.Epoll;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Opens the channels on which this node calls other nodes. Thread-safe. */
final class PeerChannels implements AutoCloseable {
  private final ChannelCredentials credentials;
  private final FailStop failStop;

  /** The event loops that send to other nodes and receive from them; null until needed. */
  private @Nullable EventLoops loops; // guarded by this

  PeerChannels(@Nullable TlsFiles tls, FailStop failStop) {
    this.failStop = failStop;
    GrpcProviders.complete();
    credentials = TlsFiles.ofCalls(tls);
  }

  /** Opens a channel to "host:port". Its callbacks run on network threads. */
  ManagedChannel open(String address, ClientInterceptor... interceptors) {
    return builder(address, interceptors).build();
  }

  /** The same, but all its work is done on this loop. */
  PeerConnection open(EventLoop loop, String address, ClientInterceptor... interceptors) {
    AtomicReference<@Nullable Channel> newest = new AtomicReference<>();
    ChannelFactory<Channel> sockets =
        () -> {
          Channel socket = Epoll.isAvailable() ? new EpollSocketChannel() : new NioSocketChannel();
          newest.set(socket);
          return socket;
        };
    return new PeerConnection(
        builder(address, interceptors).eventLoopGroup(loop).channelFactory(sockets).build(),
        newest::get);
  }

  synchronized EventLoopGroup loops() {
    if (loops == null) {
      int threads = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);
      loops = new EventLoops("cairn-peer", threads, failStop);
    }
    return loops.group();
  }

  private NettyChannelBuilder builder(String address, ClientInterceptor... interceptors) {
    return NettyChannelBuilder.forTarget(address, credentials)
        .directExecutor()
        .disableRetry()
        .intercept(interceptors)
        .maxInboundMessageSize(PeerNetwork.MAX_MESSAGE_BYTES)
        .keepAliveTime(Dialer.KEEP_ALIVE_MILLIS, TimeUnit.MILLISECONDS)
        .keepAliveTimeout(Dialer.ANSWER_MILLIS, TimeUnit.MILLISECONDS)
        .keepAliveWithoutCalls(true)
        .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, Dialer.CONNECT_MILLIS);
  }

  /** Ends the loops. The links must be closed. */
  @Override
  public synchronized void close() {
    if (loops != null) {
      loops.close();
    }
  }
}
