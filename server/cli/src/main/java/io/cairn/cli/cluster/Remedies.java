package io.cairn.cli.cluster;

/** The next step for those problems whose sentences do not name one themselves. */
final class Remedies {

  private Remedies() {}

  /** True if the commands print the remedy too. The page shows all remedies. */
  static boolean isPrinted(Diagnosis.Kind kind) {
    return switch (kind) {
      case BROKEN_LINK, LOSSY_LINK, SLOW_LINK, STANDS_ASIDE -> true;
      default -> false;
    };
  }

  /** Returns an empty text if there is nothing to add. */
  static String of(Diagnosis.Problem problem) {
    return switch (problem.kind()) {
      case NOT_ALIVE -> "Start the node. It catches up by itself.";
      case SILENT ->
          "Start the node. If it runs, check its address, firewalls, TLS and your rights.";
      case NOT_COUNTED_ALIVE ->
          "Check that it reaches the peer and metadata ports of the other nodes.";
      case BROKEN_LINK ->
          "Check firewalls, routes and addresses: nodes must reach each other in both directions.";
      case LOSSY_LINK ->
          "Look for a bad cable or interface, or a congested link, between these hosts.";
      case SLOW_LINK ->
          "Check the node's network. If it is meant to be far away, restart it with cluster.distant: true to keep it in sync, or with cluster.distant: false to let it replicate asynchronously.";
      case STANDS_ASIDE ->
          "Leave it running. It returns by itself once the cause has stayed away for a while.";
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
