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

  /** The kind of a problem's cause. */
  enum Kind {
    NOT_ALIVE("Start the node. It catches up by itself."),
    SILENT("Start the node. If it runs, check its address, firewalls, TLS and your rights."),
    NOT_COUNTED_ALIVE("Check that it reaches the peer and metadata ports of the other nodes."),
    BROKEN_LINK(
        "Check firewalls, routes and addresses: nodes must reach each other in both directions."),
    LOSSY_LINK("Look for a bad cable or interface, or a congested link, between these hosts."),
    SLOW_LINK(
        "Check the node's network. If it is meant to be far away, restart it with cluster.distant: true to keep it in sync, or with cluster.distant: false to let it replicate asynchronously."),
    STANDS_ASIDE(
        "Leave it running. It returns by itself once the cause has stayed away for a while."),
    READ_ONLY("Free space on its disk. It recovers by itself."),
    FAILED("Read the last lines of its log."),
    NOT_IN_SYNC("Wait while it catches up. If it stays behind, look at its log and its disk."),
    TOO_FEW_IN_SYNC("Start the missing nodes. Reads and EVENTUAL writes continue."),
    LEADER_OPENING("Wait a moment. If it lasts, look at its log and its disk."),
    /** Any other cause. Those that a node reports itself name their own next step. */
    OTHER("");

    /** The next step, unless the problem's sentences name one themselves; else empty. */
    final String remedy;

    Kind(String remedy) {
      this.remedy = remedy;
    }

    /** True if the commands print the remedy too. The page shows all remedies. */
    boolean printsRemedy() {
      return this == BROKEN_LINK || this == LOSSY_LINK || this == SLOW_LINK || this == STANDS_ASIDE;
    }
  }

  /**
   * One cause, and all that follows from it.
   *
   * @param shards the shards that it affects, as far as they are known
   */
  record Problem(Kind kind, String cause, List<String> effects, Set<Integer> shards) {
    String sentences() {
      String text = effects.isEmpty() ? cause : cause + " " + String.join(" ", effects);
      return kind.printsRemedy() ? text + " " + kind.remedy : text;
    }
  }

  /**
   * @param shards how many shards are known. Without any, no key is served.
   */
  Verdict verdict(int shards) {
    if (problems.isEmpty()) {
      return Verdict.WELL;
    }
    return shards > 0 && unserved.isEmpty() && unwritable.isEmpty()
        ? Verdict.DEGRADED
        : Verdict.UNAVAILABLE;
  }

  List<String> sentences() {
    return problems.stream().map(Problem::sentences).toList();
  }
}
