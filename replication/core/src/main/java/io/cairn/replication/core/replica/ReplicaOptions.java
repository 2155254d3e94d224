package io.cairn.replication.core.replica;

import io.cairn.replication.core.Timeouts;
import io.cairn.replication.core.record.Operation;

/**
 * Limits of one replica.
 *
 * @param maxRecordBytes size of the largest record that this replica makes when it leads. Each
 *     proposed operation must fit, with the record's header.
 * @param maxUnappliedBytes memory for operations that are accepted and not yet applied ({@link
 *     Operation#memoryBytes}); beyond it a follower takes no records, and a leader no offered
 *     writes. Clients' writes are limited by the {@link NodeBudget}.
 * @param maxUnsyncedRecords records that were appended and are not durable yet; beyond it accepted
 *     operations gather for the next record
 * @param maxWaitingReads reads that wait at the same time; beyond it reads are refused
 * @param maxPendingRanges range deletes that are accepted and not yet applied, without those that a
 *     newer one covers; beyond it range deletes are refused, because each read checks all of them
 * @param retryWindowOperations the number of newest operations whose retries are recognised
 * @param retryWindowBytes size of the records that the log keeps only to recognise retries after a
 *     restart
 * @param replication limits between replicas
 */
public record ReplicaOptions(
    int maxRecordBytes,
    long maxUnappliedBytes,
    int maxUnsyncedRecords,
    int maxWaitingReads,
    int maxPendingRanges,
    int retryWindowOperations,
    long retryWindowBytes,
    Replication replication) {

  /**
   * Returns these options with no memory of write ids for retries, for a replica that only refuses
   * requests.
   */
  public static ReplicaOptions withoutWindow() {
    return withWindow(1);
  }

  /**
   * Limits between replicas. Times are in ticks ({@link Input.Tick}).
   *
   * @param isrLagTicks a replica leaves the ISR if it takes longer than this to acknowledge what
   *     the leader had at an earlier tick, or to answer at all
   * @param isrRejoinTicks a replica comes back into the ISR after it has kept up for this time
   * @param silenceTicks a follower joins its leader again if it has heard nothing for this time
   * @param proposalTicks a proposed ISR that had no effect is proposed again after this time
   * @param resendTicks after this time without progress, the leader asks whether records in flight
   *     were lost
   * @param maxInFlightBytes records that were sent to a follower and not acknowledged; beyond it
   *     the leader sends no more
   * @param readBytes size of one read from the log for a follower that is behind
   * @param restTicks a shard is at rest if nobody has needed its followers for this time. Then the
   *     leader waits this long between its messages.
   */
  public record Replication(
      int isrLagTicks,
      int isrRejoinTicks,
      int silenceTicks,
      int proposalTicks,
      int resendTicks,
      long maxInFlightBytes,
      int readBytes,
      int restTicks) {
    public Replication {
      positive("isrLagTicks", isrLagTicks);
      positive("isrRejoinTicks", isrRejoinTicks);
      positive("silenceTicks", silenceTicks);
      positive("proposalTicks", proposalTicks);
      positive("resendTicks", resendTicks);
      positive("maxInFlightBytes", maxInFlightBytes);
      positive("readBytes", readBytes);
      positive("restTicks", restTicks);
    }

    /**
     * Returns the ticks between the leader's heartbeats while nothing is written. It is short
     * enough that followers do not consider the leader silent.
     */
    int quietRoundTicks() {
      return Math.max(1, silenceTicks / 2);
    }

    /** For ticks of 50 milliseconds. */
    public static Replication defaults() {
      return new Replication(20, 4, 10, 5, 20, 16L << 20, 1 << 20, Timeouts.SHARD_REST_TICKS);
    }
  }

  private static final int MAX_RETRY_WINDOW_OPERATIONS = 1 << 26;

  public static final int DEFAULT_MAX_PENDING_RANGES = 100;

  public ReplicaOptions {
    positive("maxRecordBytes", maxRecordBytes);
    positive("maxUnappliedBytes", maxUnappliedBytes);
    positive("maxUnsyncedRecords", maxUnsyncedRecords);
    positive("maxWaitingReads", maxWaitingReads);
    positive("maxPendingRanges", maxPendingRanges);
    positive("retryWindowOperations", retryWindowOperations);
    positive("retryWindowBytes", retryWindowBytes);
    if (retryWindowOperations > MAX_RETRY_WINDOW_OPERATIONS) {
      throw new IllegalArgumentException(
          "retryWindowOperations must be at most "
              + MAX_RETRY_WINDOW_OPERATIONS
              + ", not "
              + retryWindowOperations);
    }
    if (maxUnappliedBytes < maxRecordBytes) {
      throw new IllegalArgumentException(
          "maxUnappliedBytes ("
              + maxUnappliedBytes
              + ") must be at least maxRecordBytes ("
              + maxRecordBytes
              + ")");
    }
  }

  private static void positive(String name, long value) {
    if (value < 1) {
      throw new IllegalArgumentException(name + " must be at least 1, not " + value);
    }
  }

  public static ReplicaOptions defaults() {
    return withWindow(100_000);
  }

  private static ReplicaOptions withWindow(int operations) {
    return new ReplicaOptions(
        4 << 20,
        64L << 20,
        8,
        100_000,
        DEFAULT_MAX_PENDING_RANGES,
        operations,
        64L << 20,
        Replication.defaults());
  }
}
