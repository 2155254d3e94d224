package io.cairn.node.shard;

import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.ReadBarrier;
import io.cairn.replication.core.replica.WriteResult;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;

/**
 * The thread on which calls arrive and are answered: an event loop, or the thread for calls from
 * this process. Handing over to another thread is expensive, so calls are handed over in batches.
 * The replica is woken when the loop has read everything from the network, and all answers return
 * as one task.
 */
public final class ReplyLane {
  private final int index;
  private final Executor executor;
  private final BooleanSupplier gathers;
  private final List<ReplicaThread> toWake = new ArrayList<>();

  /**
   * @param index numbers the lanes of a node from 0
   * @param gathers returns true on the executor's own thread, where more calls may arrive before
   *     the next task runs
   */
  public ReplyLane(int index, Executor executor, BooleanSupplier gathers) {
    this.index = index;
    this.executor = executor;
    this.gathers = gathers;
  }

  int index() {
    return index;
  }

  /** True on the executor's own thread. */
  public boolean isCurrent() {
    return gathers.getAsBoolean();
  }

  public Executor executor() {
    return executor;
  }

  /** Hands a proposal or an input to a shard's replica. */
  void submit(Shard shard, Object item) {
    // Read only once: the shard may be rebuilt meanwhile, and the replica that got the item must be
    // woken.
    ReplicaThread replica = shard.replicaThreadOrNull();
    if (replica == null) {
      refuse(item);
      return;
    }
    replica.put(item);
    if (!gathers.getAsBoolean()) {
      replica.wake();
    } else if (!toWake.contains(replica)) {
      toWake.add(replica);
      if (toWake.size() == 1) {
        executor.execute(this::wakeAll);
      }
    }
  }

  /** Refuses the request because other nodes hold the shard. */
  private void refuse(Object item) {
    PendingCall call;
    if (item instanceof Proposal proposal) {
      PendingWrite write = (PendingWrite) proposal.context();
      write.settle(new WriteResult.Refused(WriteResult.Refusal.NOT_LEADER));
      call = write;
    } else {
      PendingRead read = (PendingRead) ((ReadBarrier) item).context();
      read.refuse(WriteResult.Refusal.NOT_LEADER);
      call = read;
    }
    executor.execute(
        () -> {
          call.answer(false);
          call.flush();
        });
  }

  private void wakeAll() {
    for (ReplicaThread replica : toWake) {
      replica.workOrWake();
    }
    toWake.clear();
  }
}
