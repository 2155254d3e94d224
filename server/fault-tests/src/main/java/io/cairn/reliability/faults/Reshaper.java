package io.cairn.reliability.faults;

import io.cairn.reliability.bed.Keys;
import io.cairn.reliability.bed.Roles;
import io.cairn.reliability.load.Registers;
import io.cairn.rig.Waits;
import io.cairn.v1.AddReplicas;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.ShardDescription;

/**
 * Asks for a split every 10 seconds and for a move every 30, regardless of faults. Most splits are
 * among the cold keys, which the cluster merges again, so that the shards do not become too many
 * for one machine.
 */
final class Reshaper {
  private static final int MIN_SECONDS = 15;
  private static final int SPLIT_SECONDS = 10;
  private static final int MOVE_SECONDS = 30;

  /**
   * Another row may wait until no replica moves, and each split leads to further moves. So no new
   * change is requested once a row has waited this long.
   */
  private static final int YIELD_SECONDS = 20;

  /** One in this many splits is among the keys in use. */
  private static final int BUSY_ONE_IN = 8;

  private Reshaper() {}

  static void run(Site site, Trial trial) {
    Roles roles = site.roles();
    roles.set("merge-after", "5s");
    int splits = 0;
    int moves = 0;
    for (;
        trial.round().goesOn() || trial.start().ageSeconds() < MIN_SECONDS;
        Waits.pauseMillis(1_000)) {
      if (roles.awaitedSeconds() >= YIELD_SECONDS) {
        continue;
      }
      double seconds = trial.start().ageSeconds();
      if (splits <= seconds / SPLIT_SECONDS
          && roles.change(OperatorFaults.splitAt(anyPlace(site, trial))).isOk()) {
        splits++;
      }
      if (moves <= seconds / MOVE_SECONDS && tryMove(site, trial)) {
        moves++;
      }
    }
    roles.set("merge-after", "0");
    DescribeResponse view = roles.newest();
    trial.figure(
        splits
            + " splits, "
            + moves
            + " moves, "
            + (view.getKeyChanges() - view.getShardsCount()) / 2
            + " merges so far");
  }

  private static String anyPlace(Site site, Trial trial) {
    return trial.random().nextInt(BUSY_ONE_IN) == 0
        ? Registers.anyPlace(site.homes().size(), trial.random())
        : Keys.COLD + trial.random().nextInt(Keys.COLD_KEYS);
  }

  private static boolean tryMove(Site site, Trial trial) {
    ShardDescription shard = trial.anyOf(site.roles().newest().getShardsList());
    int to = trial.anyOf(site.cluster().ids());
    AddReplicas.Builder move =
        AddReplicas.newBuilder()
            .addShards(shard.getShard())
            .setNodeId(to)
            .setReplacing(trial.anyOf(shard.getReplicasList()));
    return shard.getAdding() == 0
        && !shard.getReplicasList().contains(to)
        && site.roles().change(ChangeRequest.newBuilder().setAddReplicas(move)).isOk();
  }
}
