package io.cairn.replication.simulator.node;

import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.ExpirySweep;
import io.cairn.replication.core.replica.KeyLookup;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.WriteGuard;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.replication.simulator.check.Waiter;
import io.cairn.replication.simulator.check.WatchedGuard;
import io.cairn.replication.simulator.world.Keys;
import io.cairn.replication.simulator.world.SimulatedStore.Versioned;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Expires the keys of a running replica, using the product's {@link ExpirySweep}. */
final class SimulatedExpiry implements ExpirySweep.Node {
  private static final int PERIOD_MICROS = 100_000;
  private static final int BATCH_KEYS = 2;
  private static final int MARK_MILLIS = 500;

  private final SimulatedProcess process;
  private final RunningReplica replica;
  private final ExpirySweep sweep = new ExpirySweep(this, BATCH_KEYS, MARK_MILLIS);
  private List<Proposal> proposals = new ArrayList<>();

  SimulatedExpiry(SimulatedProcess process, RunningReplica replica) {
    this.process = process;
    this.replica = replica;
  }

  void start() {
    replica.schedule(process.chance.between(1, PERIOD_MICROS), this::turn);
  }

  private void turn() {
    sweep.onClocks(process.clock.millis(), process.nanos());
    sweep.turn();
    step();
    replica.schedule(PERIOD_MICROS, this::turn);
  }

  /** Submits the sweep's proposals to the replica, some time after their keys were looked up. */
  private void step() {
    if (!proposals.isEmpty()) {
      List<Proposal> now = proposals;
      proposals = new ArrayList<>();
      int wait = process.stalls() ? 200_000 : 500;
      replica.schedule(process.chance.between(1, wait), () -> replica.propose(now));
    }
  }

  @Override
  public ReplicaStatus status() {
    return replica.machine().status();
  }

  @Override
  public List<ExpirySweep.Deadline> deadlines(
      ExpirySweep.@Nullable Deadline after, long untilMillis, int limit) {
    return replica.held.folder.store.deadlines(after, untilMillis, limit);
  }

  @Override
  public KeyLookup look(Key key) {
    KeyLookup lookup = KeyLookup.at(status(), replica.machine().replica.pendingTail(), key);
    Versioned stored = replica.held.folder.store.get(Keys.text(key));
    return lookup.found(0) == null
        ? lookup.inStore(0, stored == null ? null : stored.entry())
        : lookup;
  }

  @Override
  public void propose(WriteGuard guard, Consumer<WriteResult> answer) {
    WatchedGuard evaluation = new WatchedGuard(guard, Map.of());
    Waiter write = new Waiter(Waiter.EXPIRY, evaluation, result -> onAnswer(answer, result));
    proposals.add(new Proposal(evaluation.guard(), Operation.NO_CLIENT, 0, 0, true, write));
  }

  private void onAnswer(Consumer<WriteResult> answer, WriteResult result) {
    replica.schedule(
        process.chance.between(1, 50),
        () -> {
          answer.accept(result);
          step();
        });
  }

  @Override
  public void onBatch(int expired, int deadlines) {}
}
