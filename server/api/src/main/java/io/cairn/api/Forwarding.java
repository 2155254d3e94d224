package io.cairn.api;

import io.grpc.Metadata;

/**
 * The request header that says whether a node passes a call on to other nodes. Without it, a node
 * does so unless the request shows that its client routes.
 */
public final class Forwarding {

  public static final Metadata.Key<String> HEADER =
      Metadata.Key.of("cairn-forward", Metadata.ASCII_STRING_MARSHALLER);

  /** The node passes on even the operations of pipelined streams, and partial requests. */
  public static final String ON = "on";

  /** The node answers only for its own shards. */
  public static final String OFF = "off";

  /**
   * Marks a call from a node that cannot reach the leader. The receiver passes it on, but never to
   * another forwarder. It comes with {@link #OFF}.
   */
  public static final Metadata.Key<String> LAST_HOP =
      Metadata.Key.of("cairn-last-hop", Metadata.ASCII_STRING_MARSHALLER);

  /** Marks every call that a node passes on, so that only the first node counts it in a sample. */
  public static final Metadata.Key<String> RELAYED =
      Metadata.Key.of("cairn-relayed", Metadata.ASCII_STRING_MARSHALLER);

  private Forwarding() {}

  /** Returns new headers for a call with {@link #LAST_HOP}. */
  public static Metadata lastHop() {
    Metadata headers = headers(false);
    headers.put(LAST_HOP, ON);
    return headers;
  }

  /** Returns new headers for a call. */
  public static Metadata headers(boolean on) {
    Metadata headers = new Metadata();
    headers.put(HEADER, on ? ON : OFF);
    return headers;
  }
}
