package io.cairn.cli.cluster;

import java.util.List;
import java.util.Set;

/**
 * The health of a cluster, independent of how it is shown.
 *
 * @param unserved the shards whose leader is missing or does not serve
 * @param unwritable the other shards that refuse puts or STRONG writes
 * @param advice what an operator should know or correct, but not urgently
 */
record Diagnosis(
    List<Problem> problems, Set<Integer> unserved, Set<Integer> unwritable, List<String> advice) {

  enum Verdict {
    WELL,
    /** There are problems, but every shard can be read and written. */
    DEGRADED,
    /** Some keys cannot be read, or cannot be written. */
    UNAVAILABLE
  }

  /** The kind of a problem's cause, by which {@link Remedies} chooses. */
  enum Kind {
    NOT_ALIVE,
    SILENT,
    NOT_COUNTED_ALIVE,
    BROKEN_LINK,
    LOSSY_LINK,
    SLOW_LINK,
    STANDS_ASIDE,
    READ_ONLY,
    FAILED,
    NOT_IN_SYNC,
    TOO_FEW_IN_SYNC,
    LEADER_OPENING,
    /** Any other cause. Those that a node reports itself name their own next step. */
    OTHER
  }

  /**
   * One cause, and all that follows from it.
   *
   * @param shards the shards that it affects, as far as they are known
   */
  record Problem(Kind kind, String cause, List<String> effects, Set<Integer> shards) {
    String sentences() {
      String text = effects.isEmpty() ? cause : cause + " " + String.join(" ", effects);
      return Remedies.isPrinted(kind) ? text + " " + Remedies.of(this) : text;
    }
  }

  Verdict verdict() {
    if (problems.isEmpty()) {
      return Verdict.WELL;
    }
    return unserved.isEmpty() && unwritable.isEmpty() ? Verdict.DEGRADED : Verdict.UNAVAILABLE;
  }

  List<String> sentences() {
    return problems.stream().map(Problem::sentences).toList();
  }
}
