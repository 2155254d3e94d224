package io.cairn.replication.simulator;

import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.Look;
import io.cairn.replication.core.replica.PendingTail;
import io.cairn.replication.core.replica.ReadBarrier;
import io.cairn.replication.core.replica.ReadRule;
import io.cairn.replication.core.replica.Replica;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.SessionRead;
import io.cairn.replication.core.transaction.OpenTransactions;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** The replica under test: a {@link Replica}, or a wrapper that plants a bug in it. */
public interface Machine {
  void step(Input input, Consumer<Effect> effects);

  ReplicaStatus status();

  /** See {@link PendingTail#newestOrNull}. */
  PendingTail.@Nullable Entry newestPendingOrNull(Key key);

  /** See {@link Look#at}. */
  Look look(Key... keys);

  /** See {@link SessionRead#beginOrNull}. */
  @Nullable SessionRead sessionReadOrNull(Request.Seen seen, LongSupplier clock);

  /** See {@link Replica#transactions}. */
  OpenTransactions transactions();

  /** See {@link OpenTransactions#mayWrite}. */
  boolean transactionMayWrite(Key key);

  int pendingRanges();

  /**
   * See {@link ReadRule#mayAnswer}.
   *
   * @param barrier the barrier for which the read waits if it cannot be answered yet
   */
  boolean mayAnswer(ReadBarrier barrier, boolean ledAlone, LongSupplier clock);

  long recoverFromOffset();

  /** Returns the offset below which the replica claims that everything is committed. */
  long highWatermark();

  /**
   * Returns the offset that clients get in answers and send back as {@code Proposal.seenOffset}.
   */
  long seenOffset();

  /** Returns the replica without a planted bug. */
  static Machine of(Replica replica) {
    return new Machine() {
      @Override
      public void step(Input input, Consumer<Effect> effects) {
        replica.step(input, effects);
      }

      @Override
      public ReplicaStatus status() {
        return replica.status();
      }

      @Override
      public PendingTail.@Nullable Entry newestPendingOrNull(Key key) {
        return replica.pendingTail().newestOrNull(key);
      }

      @Override
      public Look look(Key... keys) {
        return Look.at(replica.status(), replica.pendingTail(), keys);
      }

      @Override
      public @Nullable SessionRead sessionReadOrNull(Request.Seen seen, LongSupplier clock) {
        return SessionRead.beginOrNull(
            replica.status(),
            seen.epoch(),
            seen.offset(),
            seen.maxStalenessMicros() * 1_000L,
            clock);
      }

      @Override
      public OpenTransactions transactions() {
        return replica.transactions();
      }

      @Override
      public boolean transactionMayWrite(Key key) {
        return replica.transactions().mayWrite(key);
      }

      @Override
      public int pendingRanges() {
        return replica.pendingTail().deletedRanges().size();
      }

      @Override
      public boolean mayAnswer(ReadBarrier barrier, boolean ledAlone, LongSupplier clock) {
        return ReadRule.mayAnswer(
            replica.status(), barrier.epoch(), ledAlone, barrier.offset(), clock);
      }

      @Override
      public long recoverFromOffset() {
        return replica.recoverFromOffset();
      }

      @Override
      public long highWatermark() {
        return replica.status().highWatermark();
      }

      @Override
      public long seenOffset() {
        return replica.status().highWatermark();
      }
    };
  }
}
