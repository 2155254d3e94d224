package io.cairn.replication.core.commit;

import io.cairn.replication.core.command.CommittedOperations;
import io.cairn.replication.core.command.WriteId;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.WriteGuard;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.replication.core.transaction.OpenTransactions;
import io.cairn.replication.core.transaction.TransactionId;
import java.util.function.Consumer;

/**
 * The operations that {@link Coordinator} and {@link Participant} need from their node and from the
 * replica of their shard. No method blocks. All callbacks run on the thread that calls those two
 * classes.
 */
public interface CommitNode {
  ReplicaStatus status();

  OpenTransactions transactions();

  /** Proposes {@link WriteId#proposal}. */
  void propose(WriteGuard guard, WriteId id, Consumer<WriteResult> answer);

  /**
   * Calls {@link CommittedOperations#recall} where it may wait for the disk. The answer may get
   * lost.
   */
  void recall(long offset, Consumer<CommittedOperations> answer);

  /**
   * Asks the leader of another shard to call {@link Participant#end}. The message or its answer may
   * get lost.
   */
  void end(int shard, TransactionId id, boolean commit, Consumer<CommittedOperations> done);

  /**
   * Asks the leader of the shard that coordinates the transaction for its {@link
   * Coordinator#outcome}. The message or its answer may get lost.
   */
  void ask(TransactionId id, Consumer<Outcome> answer);
}
