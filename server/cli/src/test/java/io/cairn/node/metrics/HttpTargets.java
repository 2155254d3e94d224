package io.cairn.node.metrics;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.fuzz.FuzzTarget;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.List;
import java.util.Objects;

/** The requests for metrics, and for the page of {@code cairn ui}. */
public final class HttpTargets {
  private HttpTargets() {}

  public static List<FuzzTarget> all() {
    return List.of(
        FuzzTarget.of(
                "http",
                HttpTargets::read,
                "GET /metrics?a=%20 HTTP/1.1\r\nHost: localhost:1\r\n\r\n".getBytes(UTF_8))
            .refusing(IOException.class));
  }

  private static void read(byte[] input) throws IOException {
    RequestHead head = RequestHead.readOrNull(new ByteArrayInputStream(input));
    if (head != null) {
      Objects.requireNonNull(head.uri().getPath());
    }
  }
}
