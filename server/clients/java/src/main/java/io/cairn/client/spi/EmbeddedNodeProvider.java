package io.cairn.client.spi;

import java.nio.file.Path;

/** Starts nodes in this process. */
public interface EmbeddedNodeProvider {

  /**
   * Starts a durable node for this process only. Returns when the node is ready.
   *
   * @param dataDirectory created if it does not exist; no other process may use it at the same time
   */
  EmbeddedNode start(Path dataDirectory);
}
