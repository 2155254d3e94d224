package io.cairn.node.peer;

import io.cairn.peer.v1.Hello;
import io.cairn.replication.core.metadata.Release;
import org.jspecify.annotations.Nullable;

/**
 * Refuses nodes that are older than the previous release. They would skip fields that they do not
 * know, and their feature levels do not always tell them apart: 0.6 has the same as 0.7.
 */
public final class OldPeers {
  private static final String WAY_FORWARD =
      "a rolling upgrade starts from Cairn "
          + Release.PREVIOUS
          + ". Stop all nodes, and then start them all with the new release.";

  /** The refusal of a node that is too old even to name itself in its calls. */
  static final String UNNAMED_REFUSAL =
      "one of the two nodes runs Cairn 0.1 or 0.2: " + WAY_FORWARD;

  private OldPeers() {}

  /** Returns why the sender of this greeting is too old, or null if it is not. */
  public static @Nullable String refusalOrNull(Hello hello) {
    return Release.isBeforePrevious(hello.getRelease().getVersion())
        ? "node %s runs a release of Cairn before %s: %s"
            .formatted(hello.getNodeId(), Release.PREVIOUS, WAY_FORWARD)
        : null;
  }
}
