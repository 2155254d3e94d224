package io.cairn.replication.core.quorum;

import io.cairn.replication.core.metadata.FeatureLevel;
import io.cairn.replication.core.metadata.IsrMember;

/**
 * What another member knows about the disk of the member that asked.
 *
 * @param from the answering member and its disk
 * @param isForgotten true if an operator has told the cluster to forget the asker
 * @param newestStart the newest known incarnation on the asker's disk; 0 for none
 * @param takenAt the address at which the asker's node id runs with another disk; empty if it does
 *     not, or if there is no controller to notice its end
 * @param randomId the cluster's random id; empty if none is known
 * @param newestLevel the newest feature level that the answering member supports
 */
public record MemberAnswer(
    IsrMember from,
    Founding founding,
    boolean isForgotten,
    long newestStart,
    String takenAt,
    String randomId,
    int newestLevel) {

  /** How the answering member became part of the quorum. */
  public enum Founding {
    NOT_BEGUN,
    WITH_ASKER,
    WITHOUT_ASKER
  }

  /**
   * True if the quorum has existed before the asker's empty disk. A disk that has registered may
   * have voted, even if it has lost all record of that.
   */
  boolean forbidsFounding() {
    return founding == Founding.WITHOUT_ASKER || newestStart != 0;
  }

  /**
   * True if the member should know the asker's disk, but does not. Releases of level 1 may not
   * report any disk.
   */
  boolean disownsDisk() {
    return newestStart == 0
        && founding != Founding.NOT_BEGUN
        && newestLevel >= FeatureLevel.CLUSTER_ID;
  }
}
