package io.cairn.node.kv.commit;

import io.cairn.node.kv.read.DiskReads;
import io.cairn.node.shard.ReplyLane;
import io.cairn.node.shard.Shard;
import io.cairn.node.shard.Shards;
import io.cairn.node.trace.Trace;
import io.cairn.replication.core.command.CommittedOperations;
import io.cairn.replication.core.commit.CommitNode;
import io.cairn.replication.core.commit.Coordinator;
import io.cairn.replication.core.commit.Outcome;
import io.cairn.replication.core.commit.Participant;
import io.cairn.replication.core.transaction.OpenTransactions;
import io.cairn.replication.core.transaction.TransactionId;
import java.security.SecureRandom;
import java.util.List;
import java.util.function.Consumer;

/**
 * One shard's coordinator and participant for transactions over several shards. Used only on the
 * thread of {@link Commits}.
 */
final class ShardCommit extends ShardHost implements CommitNode {
  private static final SecureRandom RANDOM = new SecureRandom();

  final Coordinator coordinator;
  final Participant participant;
  private final Commits commits;

  ShardCommit(Shard shard, Shards shards, DiskReads diskReads, ReplyLane lane, Commits commits) {
    super(shard, shards, diskReads, lane, Trace.NONE);
    this.commits = commits;
    coordinator = new Coordinator(shard.number(), this, RANDOM.nextLong(1L << 62));
    participant = new Participant(shard.number(), this);
  }

  void onTick() {
    coordinator.onTick();
    participant.onTick();
  }

  boolean hasOpenTransactions() {
    return !coordinator.isIdle() || (shard.isHeld() && !transactions().areNone());
  }

  @Override
  public OpenTransactions transactions() {
    return shard.transactions();
  }

  @Override
  public void recall(long offset, Consumer<CommittedOperations> answer) {
    readLater(
        List.of(),
        () -> {
          try {
            CommittedOperations written = CommittedOperations.recall(this, offset);
            commits.run(() -> answer.accept(written));
          } catch (RuntimeException unreadable) { // the part has ended all the same
            commits.run(() -> answer.accept(CommittedOperations.UNKNOWN));
          }
        });
  }

  @Override
  public void end(int other, TransactionId id, boolean commit, Consumer<CommittedOperations> done) {
    commits.end(other, id, commit, done);
  }

  @Override
  public void ask(TransactionId id, Consumer<Outcome> answer) {
    commits.ask(id, answer);
  }
}
