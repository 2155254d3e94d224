package io.cairn.node.peer;

import io.cairn.api.GrpcProviders;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.data.NodeStartException;
import io.grpc.ChannelCredentials;
import io.grpc.ClientInterceptor;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.TlsChannelCredentials;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens the channels on which this node calls other nodes. Thread-safe.
 *
 * <p>The TLS files are read again for each channel, so a renewed certificate is used. While they
 * are unusable, for example in the middle of a renewal, channels get the last usable ones.
 */
public final class PeerChannels {
  private static final Logger LOG = LoggerFactory.getLogger(PeerChannels.class);

  /**
   * The connect timeout. It is needed because, if no machine has the address, connecting hangs
   * instead of being refused.
   */
  private static final int CONNECT_MILLIS = 2_000;

  private final NodeConfig.@Nullable Tls tls;
  private ChannelCredentials lastUsable; // guarded by this
  private boolean hasWarned; // guarded by this

  /**
   * @throws NodeStartException if the TLS files cannot be used
   */
  PeerChannels(NodeConfig.@Nullable Tls tls) {
    GrpcProviders.complete();
    this.tls = tls;
    lastUsable = credentials(tls);
  }

  /**
   * Reads the credentials with which a node calls others.
   *
   * @throws NodeStartException if the files cannot be used
   */
  public static ChannelCredentials credentials(NodeConfig.@Nullable Tls tls) {
    if (tls == null || tls.peerCa() == null) {
      return InsecureChannelCredentials.create();
    }
    try {
      ChannelCredentials read =
          TlsChannelCredentials.newBuilder()
              .keyManager(tls.certificate().toFile(), tls.key().toFile())
              .trustManager(tls.peerCa().toFile())
              .build();
      var unused = NettyChannelBuilder.forTarget("unused", read); // only this parses the files
      return read;
    } catch (IOException | IllegalArgumentException unusable) {
      throw new NodeStartException(
          "The TLS files cannot be used: " + unusable.getMessage() + ".", unusable);
    }
  }

  /** Opens a channel to "host:port". Its callbacks run on network threads. */
  ManagedChannel open(String address, ClientInterceptor... interceptors) {
    return NettyChannelBuilder.forTarget(address, newestUsable())
        .directExecutor()
        .intercept(interceptors)
        .maxInboundMessageSize(PeerNetwork.MAX_MESSAGE_BYTES)
        .keepAliveTime(PeerNetwork.KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
        .keepAliveTimeout(PeerNetwork.ANSWER_SECONDS, TimeUnit.SECONDS)
        .keepAliveWithoutCalls(true)
        .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_MILLIS)
        .build();
  }

  private synchronized ChannelCredentials newestUsable() {
    try {
      lastUsable = credentials(tls);
      hasWarned = false;
    } catch (NodeStartException unusable) {
      if (!hasWarned) {
        LOG.warn("{} This node calls others with the files as they were.", unusable.getMessage());
        hasWarned = true;
      }
    }
    return lastUsable;
  }
}
