package io.cairn.replication.core.replica;

/** Options of a replica, with the defaults for the limits that few tests vary. */
public final class TestOptions {
  private TestOptions() {}

  public static ReplicaOptions of(
      int maxRecordBytes,
      long maxUnappliedBytes,
      int maxUnsyncedRecords,
      int maxWaitingReads,
      int retryWindowOperations,
      long retryWindowBytes) {
    return new ReplicaOptions(
        maxRecordBytes,
        maxUnappliedBytes,
        maxUnsyncedRecords,
        maxWaitingReads,
        ReplicaOptions.DEFAULT_MAX_PENDING_RANGES,
        retryWindowOperations,
        retryWindowBytes,
        ReplicaOptions.Replication.defaults());
  }
}
