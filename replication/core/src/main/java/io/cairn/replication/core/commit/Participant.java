package io.cairn.replication.core.commit;

import io.cairn.replication.core.command.CommittedOperations;
import io.cairn.replication.core.command.WriteId;
import io.cairn.replication.core.replica.KeyLookup;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import io.cairn.replication.core.replica.WriteGuard;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.replication.core.transaction.OpenTransactions;
import io.cairn.replication.core.transaction.TransactionId;
import io.cairn.replication.core.transaction.TransactionPart;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Commits or aborts the parts that a shard has prepared for transactions of other shards. Runs on
 * the shard's leader. If no decision arrives, it asks the deciding shard, so no part stays locked
 * after a failover. Not thread-safe.
 *
 * <p>This is a participant in a two-phase commit. A <i>part</i> is what a cross-shard transaction
 * does in this shard. Once it is <i>prepared</i>, its writes are kept in the log but not visible,
 * and its keys are locked. The <i>deciding shard</i>, that of the transaction's first key, then
 * decides the outcome, and the part <i>ends</i>: its keys are unlocked, and after a commit its
 * writes take effect.
 */
public final class Participant {
  private final int shard;
  private final CommitNode node;

  /** How many ticks each prepared transaction has waited for the decision to commit or abort. */
  private final Map<TransactionId, Integer> waiting = new TreeMap<>();

  public Participant(int shard, CommitNode node) {
    this.shard = shard;
    this.node = node;
  }

  /**
   * Commits or aborts this shard's part of a transaction. Changes no key if the part has already
   * ended.
   *
   * @param done gets what the part has written, once its end is committed. It never runs if this
   *     node cannot end the part now.
   */
  public void end(TransactionId id, boolean commit, Consumer<CommittedOperations> done) {
    OpenTransactions transactions = node.transactions();
    TransactionPart part = transactions.preparedOrNull(id);
    boolean wasPrepared = part != null;
    List<byte[]> operations = new ArrayList<>();
    operations.add(OpenTransactions.end(id, commit && wasPrepared));
    if (commit && part != null) {
      // The writes are copied because the leader modifies operations in place when it logs them.
      part.writes().forEach(write -> operations.add(write.clone()));
    }
    // The guard runs when the replica orders the write. It writes nothing if the part has been
    // prepared or ended since it was looked up above. The lookup has no keys, and only ties the
    // write to this epoch.
    KeyLookup inThisEpoch = KeyLookup.atNothing(node.status().epoch());
    WriteGuard guard =
        new WriteGuard(
            inThisEpoch, operations, newest -> isPrepared(id) == wasPrepared ? operations : null);
    // A commit has a write id that is derived from the transaction's id. If the decision arrives
    // again, the replica reports a duplicate, and the first commit's operations are read from the
    // log. BelowLevel is committed too, only on fewer replicas than a STRONG write needs.
    node.propose(
        guard,
        commit ? new WriteId(id.clientId(), id.number(), 0, true) : WriteId.NONE,
        result -> {
          switch (result) {
            case WriteResult.Confirmed ended when ended.duplicate() ->
                node.recall(ended.offset(), done);
            case WriteResult.BelowLevel ended when ended.duplicate() ->
                node.recall(ended.offset(), done);
            case WriteResult.Confirmed ended ->
                done.accept(
                    new CommittedOperations(
                        shard, inThisEpoch.epoch(), ended.offset(), operations));
            case WriteResult.BelowLevel ended ->
                done.accept(
                    new CommittedOperations(
                        shard, inThisEpoch.epoch(), ended.offset(), operations));
            case WriteResult.Refused _,
                WriteResult.Unknown _,
                WriteResult.NotMet _,
                WriteResult.LookAgain _ -> {}
          }
        });
  }

  private boolean isPrepared(TransactionId id) {
    return node.transactions().preparedOrNull(id) != null;
  }

  /** Call it with each tick. */
  public void onTick() {
    if (node.status().role() != Role.LEADER) {
      waiting.clear();
      return;
    }
    waiting.keySet().removeIf(id -> !isPrepared(id));
    for (TransactionId id : node.transactions().prepared()) {
      if (waiting.merge(id, 1, Integer::sum) % Coordinator.REPEAT_TICKS == 0) {
        node.ask(
            id,
            outcome -> {
              if (outcome != Outcome.UNDECIDED) {
                end(id, outcome == Outcome.COMMITTED, written -> {});
              }
            });
      }
    }
  }
}
