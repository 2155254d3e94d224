package io.cairn.compare.servers;

import io.cairn.compare.process.Child;
import org.jspecify.annotations.Nullable;

/**
 * A running server.
 *
 * @param endpoint "host:port" for clients
 * @param metrics "host:port" of a Cairn node's metrics
 */
public record Server(Child child, String endpoint, @Nullable String metrics) {
  Server(Child child, String endpoint) {
    this(child, endpoint, null);
  }
}
