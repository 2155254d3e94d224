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
 */
public sealed interface CommandPhase {

  /** Returns the id of the proposal. The first of {@link #operations} carries it. */
  WriteId writeId();

  /** Returns what the shard logs for these writes. */
  List<byte[]> operations(Command command, List<byte[]> writes);

  /** False if a check in another shard has failed, so that this shard must write nothing. */
  default boolean mayWrite() {
    return true;
  }

  default boolean mayProposeIn(long epoch) {
    return true;
  }

  /**
   * Gets the result of the proposal, once, before the reply. A failure before there is a result
   * counts as a refusal.
   */
  default void onResult(WriteResult result) {}

  /** The shard has all keys of the command. */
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
   * Commits the command, in the deciding shard.
   *
   * @param writing the other shards in which the command writes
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

    /** The other shards abort when a later epoch has no decision. */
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
