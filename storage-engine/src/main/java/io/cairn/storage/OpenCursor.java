package io.cairn.storage;

/**
 * An open {@link StoreCursor} as the store's owner sees it, which can free the resources that a
 * slow reader holds. Thread-safe; no method waits for the reader.
 */
public interface OpenCursor {

  /**
   * Frees the write buffers, table files and cached blocks that the cursor has pinned. The cursor
   * keeps its snapshot, and its next step costs a seek. Does nothing during a step.
   *
   * @return true if the cursor was read since the last call
   */
  boolean unpin();

  /**
   * Takes the snapshot away, so that compactions can drop the values that only this cursor sees.
   * Its further steps throw a {@link StoreException} of the category {@code BUSY}.
   *
   * @return false if the cursor is in a step, and keeps its snapshot until the next call
   */
  boolean revoke();
}
