package io.cairn.replication.core.replica;

import org.jspecify.annotations.Nullable;

/**
 * Decides whether the folder of a shard belongs to this data directory. A folder that is missing
 * (because its disk is not mounted), was emptied, or belongs to another data directory must not be
 * opened: its replica would have forgotten what it has acknowledged, and still count as in sync.
 *
 * <p>The data directory records which shards it has stored data for, and each folder names its
 * owner.
 */
public enum FolderCheck {
  /** The folder belongs to this data directory. */
  SAME,
  /** The data directory has never held this shard, so the folder may be created. */
  NEW,
  /** The replica must not run: the folder once held data, but is now missing or empty. */
  MISSING,
  /** The node must stop: the folder belongs to another data directory. */
  FOREIGN;

  /**
   * Checks a folder. Call it before anything in the folder is opened.
   *
   * @param owner id of the data directory that the folder names; null when it names none
   * @param self id of the data directory
   * @param heldData true if the data directory has recorded that it stored data for the shard
   */
  public static FolderCheck of(@Nullable String owner, String self, boolean heldData) {
    if (owner != null) {
      return owner.equals(self) ? SAME : FOREIGN;
    }
    return heldData ? MISSING : NEW;
  }
}
