package io.cairn.node.kv;

import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.replication.core.transaction.OpenTransactions;
import io.cairn.replication.core.transaction.TransactionId;
import io.cairn.replication.core.transaction.TransactionPart;
import io.cairn.v1.WriteId;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** The part of a transaction over several shards that a {@link TxnCall} does in its shard. */
sealed interface TxnStage {
  TransactionId id();

  /**
   * Returns the callback for the proposal's result, or for a refusal if there is no result. It runs
   * on any thread.
   */
  Consumer<WriteResult> result();

  /**
   * Returns what is logged for these writes.
   *
   * @param keys on which the writes depend
   * @param unchanged key ranges on which the writes also depend
   */
  List<byte[]> operations(List<Key> keys, KeySelection unchanged, List<byte[]> writes);

  /** False if a check in another shard has failed, so that this shard must write nothing. */
  boolean isMet();

  /**
   * Locks the keys, and keeps the writes until the deciding shard (that of the first key) commits
   * or aborts the transaction.
   */
  record Prepare(TransactionId id) implements TxnStage {
    @Override
    public Consumer<WriteResult> result() {
      return result -> {};
    }

    @Override
    public List<byte[]> operations(List<Key> keys, KeySelection unchanged, List<byte[]> writes) {
      TransactionPart part = new TransactionPart(keys, unchanged, writes);
      return List.of(OpenTransactions.prepare(id, part));
    }

    @Override
    public boolean isMet() {
      return true;
    }
  }

  /**
   * Decides the transaction, in the deciding shard.
   *
   * @param writing the other shards in which it writes
   * @param onlyReads true if it writes nowhere
   * @param isMet false if a check of another shard does not hold
   */
  record Decide(
      TransactionId id,
      List<Integer> writing,
      boolean onlyReads,
      boolean isMet,
      WriteId writeId,
      Consumer<WriteResult> result)
      implements TxnStage {
    @Override
    public List<byte[]> operations(List<Key> keys, KeySelection unchanged, List<byte[]> writes) {
      if (onlyReads) {
        return List.of();
      }
      List<byte[]> operations = new ArrayList<>(writes.size() + 1);
      operations.add(
          OpenTransactions.decide(id, writing, writeId.getClientId(), writeId.getSequence()));
      operations.addAll(writes);
      return operations;
    }
  }
}
