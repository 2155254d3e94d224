package io.cairn.node.peer;

import io.cairn.api.GrpcProviders;
import io.cairn.node.tls.TlsFiles;
import io.grpc.ChannelCredentials;
import io.grpc.ClientInterceptor;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Opens the channels on which this node calls other nodes. Thread-safe. */
final class PeerChannels {
  /**
   * The connect timeout. It is needed because, if no machine has the address, connecting hangs
   * instead of being refused.
   */
  private static final int CONNECT_MILLIS = 2_000;

  private final ChannelCredentials credentials;

  PeerChannels(@Nullable TlsFiles tls) {
    GrpcProviders.complete();
    credentials = TlsFiles.ofCalls(tls);
  }

  /** Opens a channel to "host:port". Its callbacks run on network threads. */
  ManagedChannel open(String address, ClientInterceptor... interceptors) {
    return NettyChannelBuilder.forTarget(address, credentials)
        .directExecutor()
        .disableRetry()
        .intercept(interceptors)
        .maxInboundMessageSize(PeerNetwork.MAX_MESSAGE_BYTES)
        .keepAliveTime(PeerNetwork.KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
        .keepAliveTimeout(PeerNetwork.ANSWER_SECONDS, TimeUnit.SECONDS)
        .keepAliveWithoutCalls(true)
        .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_MILLIS)
        .build();
  }
}
