package io.cairn.cli.cluster;

import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.ExitCode;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.TransferLeadership;
import java.util.List;
import picocli.CommandLine.Command;

/** {@code cairn cluster balance}. */
@Command(
    name = "balance",
    description = {
      "Spread shard leaders evenly over the in-sync nodes.",
      "The controller also places leaders automatically, unless placement-hold is on."
    },
    footer = "  cairn cluster balance")
final class ClusterBalanceCommand extends ClusterChangeCommand {

  @Override
  int changeCluster() throws InterruptedException {
    List<LeaderBalance.Move> moves = LeaderBalance.moves(cluster);
    for (LeaderBalance.Move move : moves) {
      change(
          ChangeRequest.newBuilder()
              .setTransfer(
                  TransferLeadership.newBuilder()
                      .setFrom(move.from())
                      .setTo(move.to())
                      .addShards(move.shard())));
    }
    List<Integer> behind = LeaderBalance.tooFarBehind(cluster);
    if (!behind.isEmpty()) {
      throw CliException.failed(
          "The leaders are not spread evenly, because these nodes are not in sync: "
              + ClusterView.list(behind)
              + ". Try again when they are.");
    }
    return moves.isEmpty() ? nothingToDo("The leaders are spread evenly already.") : ExitCode.OK;
  }
}
