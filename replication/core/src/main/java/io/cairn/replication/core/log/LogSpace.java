package io.cairn.replication.core.log;

/** The free space of the log's disk. */
public enum LogSpace {
  AVAILABLE,
  /** Only the reserved disk space is left. Puts are refused, and deletes use the reserve. */
  DELETES_ONLY,
  /** The reserve is used up, too. Nothing is accepted until there is free space again. */
  EXHAUSTED
}
