package io.cairn.node.metrics;

import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultHttpHeaders;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpDecoderConfig;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpHeaderNames;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpHeaders;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpHeadersFactory;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpRequest;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpServerCodec;
import java.net.URI;
import java.net.URISyntaxException;
import org.jspecify.annotations.Nullable;

/**
 * The request line and the host of an HTTP request.
 *
 * @param uri has a path
 */
record RequestHead(String method, URI uri, @Nullable String host) {
  /** For the request line, which may hold a key, and again for the headers with all cookies. */
  private static final int MAX_BYTES = 256 << 10;

  static HttpServerCodec newCodec() {
    HttpDecoderConfig config =
        new HttpDecoderConfig()
            .setMaxInitialLineLength(MAX_BYTES)
            .setMaxHeaderSize(MAX_BYTES)
            .setHeadersFactory(new OnlyHost());
    try {
      // Probes written for netcat end their lines with LF.
      HttpDecoderConfig.class
          .getMethod("setStrictLineParsing", boolean.class)
          .invoke(config, false);
    } catch (ReflectiveOperationException _) {
      // A program has brought an older gRPC, whose Netty always accepts LF.
    }
    return new HttpServerCodec(config);
  }

  /** Returns null if the request is malformed. */
  static @Nullable RequestHead ofOrNull(HttpRequest request) {
    try {
      URI uri = new URI(request.uri());
      return request.decoderResult().isFailure() || uri.isOpaque()
          ? null
          : new RequestHead(
              request.method().name(), uri, request.headers().get(HttpHeaderNames.HOST));
    } catch (URISyntaxException _) {
      return null;
    }
  }

  /** Drops the other headers, because as objects tiny ones take fifty times their size. */
  private static final class OnlyHost implements HttpHeadersFactory {
    @Override
    public HttpHeaders newHeaders() {
      return new DefaultHttpHeaders() {
        @Override
        public HttpHeaders add(CharSequence name, Object value) {
          boolean isFirstHost = isEmpty() && HttpHeaderNames.HOST.contentEqualsIgnoreCase(name);
          return isFirstHost ? super.add(name, value) : this;
        }
      };
    }

    @Override
    public HttpHeaders newEmptyHeaders() {
      return newHeaders();
    }
  }
}
