package io.cairn.node.metrics;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.cairn.files.ConnectionTable;
import io.cairn.node.flow.ConnectionLimit;
import io.grpc.netty.shaded.io.netty.bootstrap.ServerBootstrap;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.buffer.UnpooledByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInitializer;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.SimpleChannelInboundHandler;
import io.grpc.netty.shaded.io.netty.channel.nio.NioEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.socket.ChannelInputShutdownEvent;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerSocketChannel;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultHttpContent;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultHttpHeaders;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultHttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpHeaders;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpObject;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpRequest;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpResponseStatus;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpServerCodec;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpVersion;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadFactory;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A small HTTP server for requests without a body, which serves the metrics and the health probes.
 * Each connection has one request, and a thread while it is answered. The JDK's server is not used,
 * because it cannot close an idle connection in favour of a new one, as the {@link ConnectionLimit}
 * does.
 */
@SuppressWarnings("FutureReturnValueIgnored") // nothing is left to do if a close fails
public final class HttpPort implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(HttpPort.class);
  private static final int MAX_CONNECTIONS = 32;
  private static final int BACKLOG = 1_024;
  private static final int SLICE_BYTES = 64 << 10;

  /** The time that a caller has to send its request, and to take each slice of the answer. */
  private static final long TIMEOUT_SECONDS = 5;

  /** Answers a request. Several threads may call it at once. */
  public interface Handler {
    void handle(Exchange exchange) throws IOException, InterruptedException;
  }

  private final Handler handler;
  private final ExecutorService workers;
  private final Channel listener;

  /** Not one of the node's loops, so that probes are answered while those are overloaded. */
  private final EventLoopGroup loop;

  /** Binds the address. Requests are answered after {@link #start}. */
  @SuppressWarnings("deprecation") // the successor of the loop needs a newer gRPC than the oldest
  public HttpPort(InetSocketAddress address, ThreadFactory threads, Handler handler)
      throws IOException {
    this.handler = handler;
    workers = Executors.newCachedThreadPool(threads);
    loop = new NioEventLoopGroup(1, threads);
    ConnectionTable table = new ConnectionTable(() -> MAX_CONNECTIONS);
    ChannelFuture bound =
        new ServerBootstrap()
            .group(loop)
            .channelFactory(ConnectionLimit.queueing(NioServerSocketChannel::new, table))
            .option(ChannelOption.SO_BACKLOG, BACKLOG)
            .option(ChannelOption.AUTO_READ, false)
            .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
            .childOption(ChannelOption.ALLOCATOR, UnpooledByteBufAllocator.DEFAULT)
            .childHandler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    channel.pipeline().addLast(RequestHead.newCodec(), new Caller(channel));
                  }
                })
            .bind(address)
            .awaitUninterruptibly();
    listener = bound.channel();
    if (!bound.isSuccess()) {
      close();
      throw new IOException(bound.cause().getMessage(), bound.cause());
    }
  }

  public void start() {
    listener.config().setAutoRead(true);
  }

  public int port() {
    return ((InetSocketAddress) listener.localAddress()).getPort();
  }

  /** Closes the port and its connections, and returns when the port is free. */
  @Override
  public void close() {
    loop.shutdownGracefully(0, TIMEOUT_SECONDS, SECONDS).awaitUninterruptibly();
    workers.shutdown();
  }

  /** A request, and the way to answer it. */
  public static final class Exchange {
    private final Caller caller;
    private final RequestHead head;
    private final HttpHeaders headers = new DefaultHttpHeaders();

    private Exchange(Caller caller, RequestHead head) {
      this.caller = caller;
      this.head = head;
    }

    public String method() {
      return head.method();
    }

    /** Returns the request's target, which has a path. */
    public URI uri() {
      return head.uri();
    }

    public @Nullable String hostOrNull() {
      return head.host();
    }

    public void setHeader(String name, String value) {
      headers.set(name, value);
    }

    /** Sends the answer, and returns when the network has taken it. */
    public void answer(int code, String type, String text) throws IOException {
      caller.answer(code, headers.set("Content-Type", type), text.getBytes(UTF_8));
    }
  }

  /**
   * One connection. Once its request has arrived, only its worker closes it, even if the caller has
   * left. The limit of connections therefore also limits the workers.
   */
  private final class Caller extends SimpleChannelInboundHandler<Object> {
    private final Channel channel;

    Caller(Channel channel) {
      this.channel = channel;
      Future<?> deadline =
          channel.eventLoop().schedule(this::closeUnlessAsked, TIMEOUT_SECONDS, SECONDS);
      channel.closeFuture().addListener(_ -> deadline.cancel(false));
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, Object message) {
      if (message instanceof HttpRequest request
          && channel.attr(ConnectionLimit.HAS_REQUEST).setIfAbsent(true) == null) {
        // Further bytes are read and dropped, because unread ones would reset the connection.
        context.pipeline().get(HttpServerCodec.class).removeInboundHandler();
        RequestHead head = RequestHead.ofOrNull(request);
        workers.execute(() -> serve(head));
      }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
      if (event instanceof ChannelInputShutdownEvent) {
        closeUnlessAsked();
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
      LOG.debug("An HTTP connection has failed: {}", failure.toString());
      closeUnlessAsked();
    }

    private void closeUnlessAsked() {
      if (!channel.hasAttr(ConnectionLimit.HAS_REQUEST)) {
        channel.close();
      }
    }

    private void serve(@Nullable RequestHead head) {
      try {
        if (head == null) {
          answer(400, new DefaultHttpHeaders(), new byte[0]);
        } else {
          handler.handle(new Exchange(this, head));
        }
      } catch (IOException | InterruptedException gone) {
        LOG.debug("An HTTP request has ended early: {}", gone.toString());
      } catch (RuntimeException failed) {
        LOG.debug("An HTTP request could not be answered", failed);
      } finally {
        channel.close();
      }
    }

    /** The codec leaves the body out if the request was HEAD. */
    void answer(int code, HttpHeaders headers, byte[] body) throws IOException {
      headers.setInt("Content-Length", body.length).set("Connection", "close");
      write(
          new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(code), headers));
      for (int at = 0; at < body.length; at += SLICE_BYTES) {
        int length = Math.min(SLICE_BYTES, body.length - at);
        write(new DefaultHttpContent(Unpooled.wrappedBuffer(body, at, length)));
      }
    }

    private void write(HttpObject part) throws IOException {
      ChannelFuture written = channel.writeAndFlush(part);
      if (!written.awaitUninterruptibly(TIMEOUT_SECONDS, SECONDS) || !written.isSuccess()) {
        throw new IOException("the caller does not take the answer", written.cause());
      }
    }
  }
}
