package io.cairn.replication.core.command;

import io.cairn.replication.core.replica.WriteResult;
import io.cairn.replication.core.transaction.OpenTransactions;
import io.cairn.replication.core.transaction.TransactionId;
import io.cairn.replication.core.transaction.TransactionPart;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * The work that a shard does for a command: the whole command, or one phase of its two-phase
 * commit.
 *
 * <p>A command with keys in several shards commits in two phases. The shard of its first key is the
 * <i>deciding shard</i>. First every other shard runs {@link Prepare} for its part. Then the
 * deciding shard runs {@link Decide}, whose log record commits the whole command. In each phase the
 * shard's leader evaluates the checks, and <i>proposes</i> the resulting operations to its replica,
 * which appends them to the log.
 */
public sealed interface CommandPhase {

  /**
   * Returns the id by which a retry of the proposal is recognised. The first of {@link #operations}
   * carries it.
   */
  WriteId writeId();

  /**
   * Returns the encoded operations that the shard logs in this phase.
   *
   * @param writes one encoded operation for each of the command's writes
   */
  List<byte[]> operations(Command command, List<byte[]> writes);

  /** False if a check in another shard has failed, so that this shard must write nothing. */
  default boolean mayWrite() {
    return true;
  }

  /** False if this phase must not be logged by the shard's leader of this epoch. */
  default boolean mayProposeIn(long epoch) {
    return true;
  }

  /**
   * Receives the replica's result for the proposal, exactly once, and before the command's reply is
   * sent. If the command fails before there is such a result, it receives a refusal.
   */
  default void onResult(WriteResult result) {}

  /** Runs the whole command in one step, because this shard has all its keys. */
  record Whole(WriteId writeId) implements CommandPhase {
    @Override
    public List<byte[]> operations(Command command, List<byte[]> writes) {
      return writes;
    }
  }

  /** Locks the keys, and keeps the writes until the deciding shard commits or aborts. */
  record Prepare(TransactionId id) implements CommandPhase {
    @Override
    public WriteId writeId() {
      return WriteId.NONE;
    }

    @Override
    public List<byte[]> operations(Command command, List<byte[]> writes) {
      TransactionPart part = new TransactionPart(command.lookedUp(), command.scannedKeys(), writes);
      return List.of(OpenTransactions.prepare(id, part));
    }
  }

  /**
   * Commits the command, in the deciding shard: it logs the commit decision together with that
   * shard's own writes.
   *
   * @param writing the other shards in which the command writes
   * @param mayWrite false if a check in another shard has failed
   * @param listener receives the result of the proposal, which tells whether the command committed
   */
  record Decide(
      TransactionId id,
      WriteId writeId,
      List<Integer> writing,
      boolean mayWrite,
      Consumer<WriteResult> listener)
      implements CommandPhase {
    @Override
    public List<byte[]> operations(Command command, List<byte[]> writes) {
      List<byte[]> operations = new ArrayList<>(writes.size() + 1);
      if (!writing.isEmpty() || !writes.isEmpty()) {
        operations.add(
            OpenTransactions.decide(id, writing, writeId.clientId(), writeId.sequence()));
      }
      operations.addAll(writes);
      return operations;
    }

    /**
     * Allows the decision only in the epoch in which the transaction began. If a leader of a later
     * epoch finds no decision, it tells the other shards to abort, so none may be logged
     * afterwards.
     */
    @Override
    public boolean mayProposeIn(long epoch) {
      return epoch == id.epoch();
    }

    @Override
    public void onResult(WriteResult result) {
      listener.accept(result);
    }
  }
}
