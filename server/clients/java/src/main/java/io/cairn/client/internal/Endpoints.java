package io.cairn.client.internal;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Parses "host:port,host:port". */
public final class Endpoints {

  static final int DEFAULT_PORT = 7400;

  private Endpoints() {}

  /**
   * The address of a node.
   *
   * @param host a name, an IPv4 address, or an IPv6 address without brackets
   * @param port 1 to 65535
   */
  public record Endpoint(String host, int port) {
    @Override
    public String toString() {
      return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + port;
    }
  }

  /**
   * Returns the addresses in the given order, without duplicates. A missing port is {@value
   * #DEFAULT_PORT}; an IPv6 address needs brackets.
   *
   * @throws IllegalArgumentException if an address is malformed; the message quotes it
   */
  public static List<Endpoint> parse(String endpoints) {
    Set<Endpoint> parsed = new LinkedHashSet<>();
    for (String part : endpoints.split(",", -1)) {
      parsed.add(parseOne(part.strip(), endpoints));
    }
    return new ArrayList<>(parsed);
  }

  /** Parses the address of one node; returns null if no channel can be made to it. */
  public static @Nullable Endpoint usableOrNull(String address) {
    try {
      return parseOne(address, address);
    } catch (IllegalArgumentException e) {
      return null;
    }
  }

  private static Endpoint parseOne(String text, String all) {
    if (text.contains("://")) {
      throw wrong(text, all, "leave out " + text.substring(0, text.indexOf("://") + 3));
    }
    if (!text.startsWith("[") && text.indexOf(':') != text.lastIndexOf(':')) {
      throw wrong(text, all, "an IPv6 address needs brackets, as in [::1]:7400");
    }
    int hostEnd;
    String host;
    if (text.startsWith("[")) {
      hostEnd = text.indexOf(']') + 1;
      host = hostEnd == 0 ? "" : text.substring(1, hostEnd - 1);
    } else {
      hostEnd = text.indexOf(':') < 0 ? text.length() : text.indexOf(':');
      host = text.substring(0, hostEnd);
    }
    if (!host.chars().allMatch(Endpoints::mayBeInHost) || !isHost(host)) {
      throw wrong(text, all, "the host is missing, or is neither a host name nor an IP address");
    }
    if (hostEnd == text.length()) {
      return new Endpoint(host, DEFAULT_PORT);
    }
    String port = text.substring(hostEnd);
    if (!port.matches(":[0-9]{1,5}")) {
      throw wrong(text, all, "a port from 1 to 65535 must follow the host");
    }
    int number = Integer.parseInt(port.substring(1));
    if (number < 1 || number > 65535) {
      throw wrong(text, all, "the port must be from 1 to 65535");
    }
    return new Endpoint(host, number);
  }

  /** Checks as gRPC does, except for underscores; see {@link UnderscoreNameResolver}. */
  private static boolean isHost(String host) {
    try {
      return !host.isEmpty()
          && new URI(null, null, host.replace('_', 'u'), DEFAULT_PORT, null, null, null).getHost()
              != null;
    } catch (URISyntaxException malformed) {
      return false;
    }
  }

  private static boolean mayBeInHost(int c) {
    return Character.isLetterOrDigit(c) || c == '.' || c == '-' || c == '_' || c == ':' || c == '%';
  }

  private static IllegalArgumentException wrong(String text, String all, String why) {
    return new IllegalArgumentException(
        "\"" + text + "\" in endpoints \"" + all + "\" is not host:port: " + why + ".");
  }
}
