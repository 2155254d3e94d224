package io.cairn.replication.simulator;

import io.cairn.replication.core.replica.WriteResult;
import io.cairn.replication.simulator.SimulatedStore.Versioned;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * A transaction over several shards, as its client sends it.
 *
 * @param parts what it does in each shard
 * @param deciding the shard to whose leader it is sent
 * @param seenOffset see {@link io.cairn.replication.core.replica.Proposal}
 */
record TransactionRequest(
    TransactionClient client,
    long number,
    long clientId,
    long sequence,
    long seenOffset,
    boolean firstAttempt,
    int deciding,
    SortedMap<Integer, Request.Terms> parts) {

  boolean writes() {
    return parts.values().stream().anyMatch(part -> !part.operations().isEmpty());
  }

  /** The outcome of the transaction. */
  enum Kind {
    DONE,
    NOT_MET,
    /** This attempt has done nothing, and never will. */
    REFUSED,
    UNKNOWN
  }

  /**
   * The node's answer.
   *
   * @param refusal why it was refused; null if it was not, or if another shard has refused
   * @param found the values of its keys, by {@link SeveralShards#place}; null if an earlier attempt
   *     ran the transaction
   * @param seenOffset the offset that the client sends as {@code seenOffset} with later requests
   */
  record Answer(
      long number,
      Kind kind,
      WriteResult.@Nullable Refusal refusal,
      @Nullable SortedMap<String, Versioned> found,
      long seenOffset) {}
}
