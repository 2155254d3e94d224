package io.cairn.node.shard;

import org.jspecify.annotations.Nullable;

/**
 * Reports that more operations of a shard are committed, if somebody waits for that. If nobody
 * does, a rise of the high watermark costs one volatile read. The signal outlives the shard's
 * replica.
 */
public final class CommitSignal {

  private volatile @Nullable Runnable action;

  CommitSignal() {}

  /**
   * Sets the action for each rise of the high watermark from now on; null for none. It runs on the
   * thread that steps the replica, so it must only hand over work.
   */
  public void onCommitted(@Nullable Runnable newAction) {
    action = newAction;
  }

  void committed() {
    Runnable current = action;
    if (current != null) {
      current.run();
    }
  }
}
