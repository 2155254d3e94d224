package io.cairn.cli.cluster;

import java.util.List;

/** The next step for those problems whose sentences do not name one themselves. */
final class Remedies {

  /**
   * @param words a part of the cause, as {@link ClusterProblems} words it
   */
  private record Remedy(String words, String step) {}

  private static final List<Remedy> ALL =
      List.of(
          new Remedy(" is not alive.", "Start the node. It catches up by itself."),
          new Remedy(
              " does not answer: ",
              "Start the node. If it runs, check its address, firewalls, TLS and your rights."),
          new Remedy(
              " does not count it as alive.",
              "Check that it reaches the peer and metadata ports of the other nodes."),
          new Remedy(" is read only.", "Free space on its disk. It recovers by itself."),
          new Remedy(" is failed.", "Read the last lines of its log."),
          new Remedy(
              " is not in sync",
              "Wait while it catches up. If it stays behind, look at its log and its disk."),
          new Remedy(
              "STRONG writes are refused.",
              "Start the missing nodes. Reads and EVENTUAL writes continue."),
          new Remedy(
              " does not serve yet.", "Wait a moment. If it lasts, look at its log and its disk."));

  private Remedies() {}

  /** Returns an empty text if there is nothing to add. */
  static String of(Diagnosis.Problem problem) {
    return ALL.stream()
        .filter(remedy -> problem.cause().contains(remedy.words))
        .map(Remedy::step)
        .findFirst()
        .orElse("");
  }
}
