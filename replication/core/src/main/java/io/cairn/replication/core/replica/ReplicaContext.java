package io.cairn.replication.core.replica;

import io.cairn.replication.core.metadata.ProcessId;

/** The state of a replica that its leader role and its follower role share. */
record ReplicaContext(
    ProcessId self,
    int shard,
    ReplicaOptions options,
    NodeBudget.Account account,
    ReplicaStatus status,
    LogState log,
    ShardClock clock,
    TruncatedWrites cutOff,
    LeasePromises promises) {}
