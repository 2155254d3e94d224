package io.cairn.replication.core.replica;

import io.cairn.replication.core.metadata.ProcessId;

/** The parts of a replica that the leader and the follower share. */
record ReplicaContext(
    ProcessId self,
    int shard,
    ReplicaOptions options,
    NodeBudget.Account account,
    ReplicaStatus status,
    LogState log,
    ShardClock clock,
    CutOffWrites cutOff,
    LeasePromises promises) {}
