package io.cairn.node.tls;

import io.cairn.client.tls.Handshakes;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ServerChannel;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import java.net.InetSocketAddress;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts and logs the handshakes that fail at the node's ports. Callers retry, so the same line is
 * logged only once a minute. Thread-safe.
 */
final class FailedHandshakes {
  private static final Logger LOG = LoggerFactory.getLogger(FailedHandshakes.class);
  private static final int MAX_LINES_A_MINUTE = 30;

  private final Set<String> logged = new HashSet<>();
  private long minuteBeganNanos = System.nanoTime();
  private long count;

  synchronized long count() {
    return count;
  }

  synchronized void onFailure(String caller, String port, Throwable cause) {
    count++;
    if (System.nanoTime() - minuteBeganNanos > TimeUnit.MINUTES.toNanos(1)) {
      minuteBeganNanos = System.nanoTime();
      logged.clear();
    }
    String line =
        "The TLS handshake with %s at the %s port failed, because %s."
            .formatted(caller, port, Handshakes.reason(cause));
    if (logged.size() < MAX_LINES_A_MINUTE && logged.add(line)) {
      LOG.warn("{}", line);
    }
  }

  /** Watches the connections that the channel accepts. gRPC reports none before its handshake. */
  ServerChannel watch(ServerChannel listening, String port) {
    listening
        .pipeline()
        .addFirst(
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelRead(ChannelHandlerContext context, Object accepted) {
                ((Channel) accepted).pipeline().addFirst(new FirstBytes(port));
                context.fireChannelRead(accepted);
              }
            });
    return listening;
  }

  /** Leaves the pipeline with the first bytes. A probe that sends none does not count. */
  private final class FirstBytes extends ChannelInboundHandlerAdapter {
    private final String port;

    FirstBytes(String port) {
      this.port = port;
    }

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // addListener returns the same future
    public void channelRead(ChannelHandlerContext context, Object bytes) {
      SslHandler tls = context.pipeline().get(SslHandler.class);
      if (tls != null && context.channel().remoteAddress() instanceof InetSocketAddress caller) {
        tls.handshakeFuture()
            .addListener(handshake -> {
              if (!handshake.isSuccess()) {
                onFailure(caller.getHostString(), port, handshake.cause());
              }
            });
      }
      context.pipeline().remove(this);
      context.fireChannelRead(bytes);
    }
  }
}
