package io.cairn.node.config;

import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.regex.Pattern;

/**
 * A host and a port.
 *
 * @param port 0 lets the system choose a free one
 */
public record Address(String host, int port) {
  private static final Pattern WILDCARD = Pattern.compile("(::ffff:)?[0:.]+");

  /**
   * Reads {@code host:port} or {@code [ipv6]:port}.
   *
   * @throws IllegalArgumentException whose message names the expected form
   */
  public static Address parse(String text) {
    int colon = text.lastIndexOf(':');
    String host = colon < 1 ? "" : text.substring(0, colon);
    if (host.startsWith("[") && host.endsWith("]")) {
      host = host.substring(1, host.length() - 1);
    } else if (host.indexOf(':') >= 0) {
      host = "";
    }
    int port = -1;
    try {
      port = Integer.parseInt(text.substring(colon + 1));
    } catch (NumberFormatException notANumber) {
      host = "";
    }
    if (host.isEmpty() || port < 0 || port > 65_535) {
      throw new IllegalArgumentException("is not an address like 127.0.0.1:7400");
    }
    return new Address(host, port);
  }

  /** True for a loopback address. Host names are not resolved, so only localhost counts as one. */
  public boolean isLoopback() {
    return host.equals("localhost") || host.matches("127\\.[0-9.]+") || host.equals("::1");
  }

  /** True if it stands for all addresses of this machine. Others cannot call such an address. */
  public boolean isWildcard() {
    return WILDCARD.matcher(host).matches();
  }

  /**
   * Looks up the host's IP address.
   *
   * @throws UnknownHostException with a message that can be embedded in an error sentence
   */
  public InetSocketAddress resolve() throws UnknownHostException {
    InetSocketAddress resolved = new InetSocketAddress(host, port);
    if (resolved.isUnresolved()) {
      throw new UnknownHostException("this machine knows no host " + host);
    }
    return resolved;
  }

  @Override
  public String toString() {
    return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
  }
}
