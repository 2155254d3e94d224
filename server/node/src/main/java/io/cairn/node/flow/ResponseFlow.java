package io.cairn.node.flow;

import io.grpc.Context;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Connection;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Stream;
import java.util.function.IntSupplier;

/**
 * Observes how a stream's messages flow to its client. gRPC reports only that a whole message has
 * left, so it cannot tell a large message on a slow link from one that nobody reads.
 *
 * @param connection the same object for all streams of a connection
 * @param window the stream's HTTP/2 flow-control window, which changes as its bytes leave or are
 *     read. Any thread may ask, but may get a slightly stale value.
 */
public record ResponseFlow(Object connection, IntSupplier window) {
  private static final ResponseFlow UNKNOWN = new ResponseFlow(new Object(), () -> 0);
  private static final Context.Key<ResponseFlow> CURRENT =
      Context.keyWithDefault("outflow", UNKNOWN);

  /** Returns the instance for the stream whose headers this thread is decoding. */
  public static ResponseFlow ofNewStream() {
    Channel channel = InputQueue.decodedChannelOrNull();
    Http2ConnectionHandler handler =
        channel == null ? null : channel.pipeline().get(Http2ConnectionHandler.class);
    if (handler == null) {
      return UNKNOWN;
    }
    Http2Connection http2 = handler.connection();
    Http2Stream stream = http2.stream(http2.remote().lastStreamCreated());
    return stream == null
        ? UNKNOWN
        : new ResponseFlow(http2, () -> http2.remote().flowController().windowSize(stream));
  }

  public Context addTo(Context context) {
    return context.withValue(CURRENT, this);
  }

  /** The window of a call that did not come over the network never changes. */
  public static ResponseFlow ofCurrentCall() {
    return CURRENT.get();
  }
}
