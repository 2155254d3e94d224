package io.cairn.replication.simulator.node;

import io.cairn.replication.core.cluster.LeaderDrain;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.simulator.world.Event;
import org.jspecify.annotations.Nullable;

/** Does the I/O for the product's {@link LeaderDrain} in one process. */
final class SimulatedMoves implements LeaderDrain.Host {
  private final SimulatedProcess process;
  private final LeaderDrain moves;

  SimulatedMoves(SimulatedProcess process) {
    this.process = process;
    moves = new LeaderDrain(process.nodeId(), process::after, this);
  }

  /** Runs the task when the change may be proposed. */
  void prepare(MetadataChange change, Runnable then) {
    if (process.cluster.parts.preparesMoves(change)) {
      moves.prepare(change, process.agent().current(), then);
    } else {
      then.run();
    }
  }

  @Override
  public void askLeader(ShardMetadata shard, long timeoutMillis, Runnable then) {
    process.<Boolean>call(
        shard.leader(),
        timeoutMillis,
        (leader, answer) ->
            leader.moves.moves.prepareHere(shard.shard(), shard.epoch(), () -> answer.accept(true)),
        answer -> then.run());
  }

  @Override
  public @Nullable ReplicaStatus holdWritesOrNull(int shard, long epoch) {
    RunningReplica replica = process.shards().replicaOrNull(shard);
    if (replica == null) {
      return null;
    }
    process.world.count(Event.ANNOUNCED_MOVES);
    process.shards().report(shard, new Input.Moving(epoch));
    return replica.status();
  }
}
