package io.cairn.cli.cluster;

/** The next step for those problems whose sentences do not name one themselves. */
final class Remedies {

  private Remedies() {}

  /** Returns an empty text if there is nothing to add. */
  static String of(Diagnosis.Problem problem) {
    return switch (problem.kind()) {
      case NOT_ALIVE -> "Start the node. It catches up by itself.";
      case SILENT ->
          "Start the node. If it runs, check its address, firewalls, TLS and your rights.";
      case NOT_COUNTED_ALIVE ->
          "Check that it reaches the peer and metadata ports of the other nodes.";
      case READ_ONLY -> "Free space on its disk. It recovers by itself.";
      case FAILED -> "Read the last lines of its log.";
      case NOT_IN_SYNC ->
          "Wait while it catches up. If it stays behind, look at its log and its disk.";
      case TOO_FEW_IN_SYNC -> "Start the missing nodes. Reads and EVENTUAL writes continue.";
      case LEADER_OPENING -> "Wait a moment. If it lasts, look at its log and its disk.";
      case OTHER -> "";
    };
  }
}
