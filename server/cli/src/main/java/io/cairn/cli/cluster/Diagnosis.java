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

  /**
   * One cause, and all that follows from it.
   *
   * @param shards the shards that it affects, as far as they are known
   */
  record Problem(String cause, List<String> effects, Set<Integer> shards) {
    String sentences() {
      return effects.isEmpty() ? cause : cause + " " + String.join(" ", effects);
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
