package io.cairn.backup.files;

import io.cairn.replication.core.record.KeySelection.Range;

/** A key range in which a restore point is known to be incomplete. */
public record Gap(Kind kind, Range keys) {

  /** Cuts store these names. */
  public enum Kind {
    /** A salvage could not read these keys. */
    MISSING,
    /** A salvage left out a write, because the decision of its transaction is missing. */
    IN_DOUBT,
    /** A salvage read these keys from a replica that may lack acknowledged writes. */
    BEHIND,
    /** A restore of these keys was unfinished. */
    RESTORING
  }
}
