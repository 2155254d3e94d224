package io.cairn.node.tls;

import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ServerChannel;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import javax.net.ssl.SSLPeerUnverifiedException;

/**
 * Tracks the open connections of the client port, so that they can be closed when the CA of their
 * certificate is no longer trusted. Thread-safe.
 */
@SuppressWarnings("FutureReturnValueIgnored") // nobody waits for a listener or a close
final class ClientConnections {
  private final Set<Channel> open = ConcurrentHashMap.newKeySet();

  /** Tracks the connections that the channel accepts. */
  ServerChannel watch(ServerChannel listening) {
    listening
        .pipeline()
        .addFirst(
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelRead(ChannelHandlerContext context, Object accepted) {
                Channel channel = (Channel) accepted;
                open.add(channel);
                channel.closeFuture().addListener(_ -> open.remove(channel));
                context.fireChannelRead(accepted);
              }
            });
    return listening;
  }

  /** Closes the connections that have shown a certificate which fails the test. */
  void closeUnless(Predicate<List<X509Certificate>> isTrusted) {
    for (Channel channel : open) {
      ChannelHandlerContext context = channel.pipeline().context(SslHandler.class);
      if (context != null && context.handler() instanceof SslHandler tls) {
        tls.handshakeFuture()
            .addListener(handshake -> {
              List<X509Certificate> chain = handshake.isSuccess() ? chainOf(tls) : List.of();
              if (!chain.isEmpty() && !isTrusted.test(chain)) {
                context.close(); // below gRPC, which would wait for the end of all streams
              }
            });
      }
    }
  }

  private static List<X509Certificate> chainOf(SslHandler tls) {
    try {
      return Stream.of(tls.engine().getSession().getPeerCertificates())
          .map(X509Certificate.class::cast)
          .toList();
    } catch (SSLPeerUnverifiedException noCertificate) {
      return List.of();
    }
  }
}
