package io.cairn.reliability;

import com.google.protobuf.ByteString;
import io.cairn.rig.NotInTimeException;
import io.cairn.v1.AddReplicas;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.ShardDescription;
import io.cairn.v1.SplitShard;
import io.grpc.StatusRuntimeException;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Requests a shard division every 10 seconds and a replica move every minute, regardless of faults.
 * Changes that a fault has delayed are made later. Most divisions are among the {@link ColdKeys},
 * which the cluster merges again, so that the shards do not become too many for one machine.
 */
final class Reshaper {
  /** Its name in a list of nemeses. */
  static final String NAME = "reshape";

  private static final int DIVISION_SECONDS = 10;
  private static final int MOVE_SECONDS = 60;

  /**
   * A {@link Nemesis} may wait until no replica moves, and each division leads to further moves. So
   * no new change is requested once a nemesis has waited this long.
   */
  private static final int YIELD_SECONDS = 20;

  /** One in this many divisions is among the keys in use, not among the {@link ColdKeys}. */
  private static final int BUSY_ONE_IN = 8;

  private final FaultyCluster cluster;
  private final Random random;
  private final long beganNanos = System.nanoTime();
  private @Nullable ScheduledExecutorService thread;
  private int moves;

  Reshaper(FaultyCluster cluster, Random random) {
    this.cluster = cluster;
    this.random = random;
    OperatorNemeses.setMergeAfter(cluster, "5s");
  }

  void resume() {
    thread = Executors.newSingleThreadScheduledExecutor();
    var unused = thread.scheduleWithFixedDelay(this::turn, 0, 1, TimeUnit.SECONDS);
  }

  /** Stops requesting changes, because the checks after a round need a stable cluster. */
  void pause() throws InterruptedException {
    if (thread != null) {
      thread.shutdown();
      thread.awaitTermination(3, TimeUnit.MINUTES);
    }
  }

  private void turn() {
    if (cluster.awaitedSeconds() >= YIELD_SECONDS) {
      return;
    }
    long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - beganNanos);
    try {
      DescribeResponse view = cluster.view();
      if (divisions(view) <= seconds / DIVISION_SECONDS) {
        String at =
            random.nextInt(BUSY_ONE_IN) == 0 ? Registers.anyPlace(random) : ColdKeys.any(random);
        cluster.change(
            ChangeRequest.newBuilder()
                .setSplitShard(SplitShard.newBuilder().setAt(ByteString.copyFromUtf8(at)))
                .build());
      }
      if (moves <= seconds / MOVE_SECONDS) {
        maybeMove(view.getShards(random.nextInt(view.getShardsCount())));
      }
    } catch (StatusRuntimeException | NotInTimeException notNow) {
      // A fault prevented the change. The next iteration tries again.
    }
  }

  private void maybeMove(ShardDescription shard) {
    int to = cluster.any(random).nodeId();
    if (shard.getAdding() == 0 && !shard.getReplicasList().contains(to)) {
      int from = shard.getReplicas(random.nextInt(shard.getReplicasCount()));
      cluster.change(
          ChangeRequest.newBuilder()
              .setAddReplicas(
                  AddReplicas.newBuilder()
                      .addShards(shard.getShard())
                      .setNodeId(to)
                      .setReplacing(from))
              .build());
      moves++;
    }
  }

  private static int merges(DescribeResponse view) {
    return (view.getKeyChanges() - view.getShardsCount()) / 2;
  }

  private static int divisions(DescribeResponse view) {
    return view.getShardsCount() + merges(view) - FaultyCluster.SHARDS;
  }

  /**
   * Returns the numbers of divisions, merges and moves. The moves that the cluster has chosen
   * itself are not counted.
   */
  String summary() {
    DescribeResponse view = cluster.view();
    return divisions(view)
        + " divisions, "
        + merges(view)
        + " merges and "
        + moves
        + " moves by command so far";
  }
}
