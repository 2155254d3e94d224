package io.cairn.replication.core.replica;

import java.util.function.LongSupplier;

/**
 * Decides whether a STRONG read may answer at once with what it saw. The node and the simulator
 * both use this rule, for reads of one key or of several.
 *
 * <p>A read takes three steps, in this order:
 *
 * <ol>
 *   <li>It notes {@link ReplicaStatus#epoch} and then {@link ReplicaStatus#leadsAlone}, and stops
 *       if there is a {@link ReplicaStatus#readRefusalOrNull refusal}.
 *   <li>It looks up its keys, first in the pending tail and then in the store.
 *   <li>It asks this rule. If the answer is no, it waits for a {@link ReadBarrier#committed}.
 * </ol>
 *
 * <p>A read that may take long also notes the {@link ReplicaStatus#round}. If the replica {@link
 * ReplicaStatus#hasLedAfter has led after} it, that is as good as having led alone. It does not
 * matter who asked for the later round, or whether the store was read before or after it, because
 * the store has only committed values.
 */
public final class ReadRule {
  private ReadRule() {}

  /**
   * Returns true if two things hold. No other replica can have confirmed anything that the read
   * missed: this one was the only electable replica when the read began, or its read lease is still
   * valid now. And what the read saw is committed, in the epoch in which it read its keys; in a
   * newer epoch another operation may have the same offset.
   *
   * @param status the status of the replica that was read
   * @param epoch the epoch from before the keys were read
   * @param ledAlone {@link ReplicaStatus#leadsAlone} from before the keys were read
   * @param offset the newest offset that the read saw in the pending tail, or {@link
   *     ReadBarrier#NOTHING_PENDING}
   * @param clock the clock of the ticks, in nanoseconds; not read if the lease does not matter
   */
  public static boolean mayAnswer(
      ReplicaStatus status, long epoch, boolean ledAlone, long offset, LongSupplier clock) {
    // Read the epoch last: if it is unchanged, the high watermark was read in that epoch too.
    return (ledAlone || status.hasLease(clock))
        && offset < status.highWatermark()
        && status.epoch() == epoch;
  }
}
