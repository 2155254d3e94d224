package io.cairn.replication.core.quorum;

import io.cairn.replication.core.metadata.IsrMember;

/**
 * The answer of another member to a question about the disk of this one.
 *
 * @param from the answering member and its disk
 * @param isForgotten true if an operator has told the cluster to forget the asker
 * @param newestStart the newest known incarnation on the asker's disk; 0 for none
 * @param replacedVersion a version of the metadata in which the asker's node has another disk; 0
 *     for none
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
    long replacedVersion,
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
}
