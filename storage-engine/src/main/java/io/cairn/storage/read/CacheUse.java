package io.cairn.storage.read;

/** How a cursor uses the block cache and the known {@link TombstoneGaps}. */
public enum CacheUse {
  /** It uses both, and adds to them. */
  FILL,
  /** It ignores the gaps, and leaves the block cache as it is. */
  BYPASS,
  /** It uses both, and gives up where they do not suffice. */
  ONLY
}
