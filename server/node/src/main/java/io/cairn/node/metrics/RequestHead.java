package io.cairn.node.metrics;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The request line and the host of an HTTP request.
 *
 * @param uri has a path
 */
record RequestHead(String method, URI uri, @Nullable String host) {
  private static final int MOST_CHARS = 256 << 10;
  private static final Pattern REQUEST = Pattern.compile("([A-Z]+) (\\S+) HTTP/1\\.[01]\r?\n");
  private static final Pattern HOST = Pattern.compile("(?im)^host:[ \t]*(\\S+)");

  /** Reads up to the first empty line. Returns null if that is no request. */
  static @Nullable RequestHead readOrNull(InputStream in) throws IOException {
    StringBuilder head = new StringBuilder();
    for (int lineEnds = 0; lineEnds < 2; ) {
      int next = in.read();
      if (next < 0 || head.length() == MOST_CHARS) {
        throw new IOException("the request has no end");
      }
      head.append((char) next);
      lineEnds = next == '\n' ? lineEnds + 1 : next == '\r' ? lineEnds : 0;
    }
    Matcher request = REQUEST.matcher(head);
    Matcher host = HOST.matcher(head);
    try {
      URI uri = request.lookingAt() ? new URI(request.group(2)) : null;
      return uri == null || uri.isOpaque()
          ? null
          : new RequestHead(request.group(1), uri, host.find() ? host.group(1) : null);
    } catch (URISyntaxException malformed) {
      return null;
    }
  }
}
