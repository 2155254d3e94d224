package io.cairn.replication.core.replica;

/**
 * What a node queues for a replica. An {@link Input} goes to {@link Replica#step} as it is. The
 * proposals and read barriers that have gathered in the queue become one input each.
 */
public sealed interface ReplicaEvent
    permits Proposal, ReadBarrier, Input, ReplicaEvent.TickDue, ReplicaEvent.Task {

  /** Becomes an {@link Input.Tick} with the time at which it leaves the queue. */
  record TickDue() implements ReplicaEvent {}

  /** Runs once the replica has processed all earlier inputs. It must not block. */
  record Task(Runnable action) implements ReplicaEvent {}
}
