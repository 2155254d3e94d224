package io.cairn.node.quorum;

import io.cairn.node.config.CairnVersion;
import io.cairn.node.thread.FailStop;
import io.cairn.replication.core.metadata.Release;

/** Checks that this version of Cairn knows the cluster's feature level. */
public final class LevelCheck {

  private LevelCheck() {}

  /** Stops the node and returns false if it does not know the level. */
  public static boolean passes(int level, FailStop failStop) {
    Release release = CairnVersion.release();
    if (release.knows(level)) {
      return true;
    }
    failStop.fail(
        "This version of Cairn does not fit its cluster",
        new IllegalStateException(release.misfit(level)));
    return false;
  }
}
