package io.cairn.node.kv;

import io.cairn.node.shard.ReplyLane;
import io.cairn.node.shard.Shard;
import io.cairn.replication.core.commit.CommitNode;
import io.cairn.replication.core.commit.Coordinator;
import io.cairn.replication.core.commit.Outcome;
import io.cairn.replication.core.commit.Participant;
import io.cairn.replication.core.replica.Guard;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.replication.core.transaction.OpenTransactions;
import io.cairn.replication.core.transaction.TransactionId;
import java.util.function.Consumer;

/**
 * One shard's coordinator and participant for transactions over several shards. Used only on the
 * thread of {@link Commits}.
 */
final class ShardCommit implements CommitNode {
  final Coordinator coordinator;
  final Participant participant;
  final Shard shard;
  private final ReplyLane lane;
  private final Commits commits;

  ShardCommit(Shard shard, ReplyLane lane, Commits commits) {
    this.shard = shard;
    this.lane = lane;
    this.commits = commits;
    coordinator = new Coordinator(shard.number(), this);
    participant = new Participant(this);
  }

  void onTick() {
    coordinator.onTick();
    participant.onTick();
  }

  @Override
  public ReplicaStatus status() {
    return shard.status();
  }

  @Override
  public OpenTransactions transactions() {
    return shard.transactions();
  }

  @Override
  public void propose(Guard guard, Consumer<WriteResult> answer) {
    OwnWrite.propose(shard, lane, guard, answer);
  }

  @Override
  public void end(int other, TransactionId id, boolean commit, Runnable done) {
    commits.end(other, id, commit, done);
  }

  @Override
  public void ask(TransactionId id, Consumer<Outcome> answer) {
    commits.ask(id, answer);
  }
}
