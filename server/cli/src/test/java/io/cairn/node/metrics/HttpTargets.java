package io.cairn.node.metrics;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.fuzz.FuzzTarget;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpRequest;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** The requests for metrics, and for the page of {@code cairn ui}. */
public final class HttpTargets {
  private HttpTargets() {}

  public static List<FuzzTarget> all() {
    return List.of(
        FuzzTarget.of(
            "http",
            HttpTargets::read,
            "GET /metrics?a=%20 HTTP/1.1\r\nHost: localhost:1\r\n\r\n".getBytes(UTF_8)));
  }

  private static void read(byte[] input) {
    EmbeddedChannel channel = new EmbeddedChannel(RequestHead.newCodec());
    channel.writeInbound(Unpooled.wrappedBuffer(input));
    if (channel.inboundMessages().peek() instanceof HttpRequest request) {
      Optional.ofNullable(RequestHead.ofOrNull(request))
          .ifPresent(head -> Objects.requireNonNull(head.uri().getPath()));
    }
    channel.finishAndReleaseAll();
  }
}
