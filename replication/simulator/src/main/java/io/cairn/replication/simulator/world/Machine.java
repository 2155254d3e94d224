package io.cairn.replication.simulator.world;

import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.NodeBudget;
import io.cairn.replication.core.replica.PendingTail;
import io.cairn.replication.core.replica.ReadBarrier;
import io.cairn.replication.core.replica.ReadRule;
import io.cairn.replication.core.replica.RecoveredState;
import io.cairn.replication.core.replica.Replica;
import io.cairn.replication.core.replica.ReplicaOptions;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import io.cairn.replication.core.replica.SessionRead;
import io.cairn.replication.core.replica.WriteResult;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The replica under test, with the rules that a node applies to it. A planted bug overrides a
 * method.
 */
public class Machine {
  /** The arguments with which a node opens a replica. */
  public record Setup(
      ProcessId self,
      int shard,
      ReplicaOptions options,
      RecoveredState start,
      NodeBudget.Account account) {
    /** For a replica that shares no memory with others. */
    public Setup(ProcessId self, int shard, ReplicaOptions options, RecoveredState start) {
      this(self, shard, options, start, new NodeBudget(NodeBudget.Limits.of(options)).open());
    }
  }

  public final Setup setup;
  public final Replica replica;

  public Machine(Setup setup) {
    this(setup, new Replica(setup.self, setup.shard, setup.options, setup.start, setup.account));
  }

  public Machine(Setup setup, Replica replica) {
    this.setup = setup;
    this.replica = replica;
  }

  public void step(Input input, Consumer<Effect> effects) {
    replica.step(input, effects);
  }

  public final ReplicaStatus status() {
    return replica.status();
  }

  public final boolean leads() {
    return status().role() == Role.LEADER || status().role() == Role.OPENING_EPOCH;
  }

  public WriteResult.@Nullable Refusal readRefusalOrNull(Consistency level) {
    return status().readRefusalOrNull(level);
  }

  public PendingTail.@Nullable Entry newestPendingOrNull(Key key) {
    return replica.pendingTail().newestOrNull(key);
  }

  public @Nullable SessionRead sessionReadOrNull(
      List<Bound> seen, long maxStalenessNanos, LongSupplier clock) {
    return SessionRead.beginOrNull(status(), setup.shard, seen, maxStalenessNanos, clock);
  }

  /** See {@link SessionRead#isInStore}. */
  public boolean isInStore(SessionRead read, List<Bound> seen, long maxStalenessNanos) {
    return read.isInStore(status(), replica.transactions(), seen, maxStalenessNanos);
  }

  public boolean transactionMayWrite(Key key) {
    return replica.transactions().mayWrite(key);
  }

  /**
   * See {@link ReadRule#mayAnswer}.
   *
   * @param barrier the barrier for which the read waits if it cannot be answered yet
   */
  public boolean mayAnswer(ReadBarrier barrier, boolean ledAlone, LongSupplier clock) {
    return ReadRule.mayAnswer(status(), barrier.epoch(), ledAlone, barrier.offset(), clock);
  }

  /** See {@link ReplicaStatus#hasLedAfter}. */
  public boolean hasLedAfter(long round) {
    return status().hasLedAfter(round);
  }

  public long recoverFromOffset() {
    return replica.recoverFromOffset();
  }

  /** Returns the offset below which the replica claims that everything is committed. */
  public long highWatermark() {
    return status().highWatermark();
  }

  /**
   * Returns the offset that clients get in answers and send back as {@code Proposal.seenOffset}.
   */
  public long seenOffset() {
    return status().highWatermark();
  }
}
