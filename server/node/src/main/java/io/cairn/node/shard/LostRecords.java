package io.cairn.node.shard;

import io.cairn.node.metrics.ShardMetrics;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.replica.Effect;
import java.io.IOException;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saves the records that a shard's log is about to lose, and tells the operator. A log loses
 * records when its end is truncated (<i>cut off</i>) because a new leader lacks them, or when the
 * whole log is deleted. They are not known to be committed, but clients may have been told that the
 * {@code EVENTUAL} ones succeeded.
 *
 * <p>After a cut, the replica <i>offers</i> those writes to the new leader, which writes them again
 * unless their keys have changed since. A failure to save anything here is only logged.
 */
record LostRecords(int shard, Engines engines, ShardMetrics metrics) {
  private static final Logger LOG = LoggerFactory.getLogger(LostRecords.class);

  void keepBeforeCut(Effect.CutLog cut) {
    String where = keep(cut.lost());
    LOG.warn(
        "Shard {}: {} operations from offset {} on are not known to be committed, and the leader"
            + " lacks them. They are cut off and kept in {}. The EVENTUAL ones are offered to the"
            + " leader.",
        shard,
        count(cut.lost()),
        cut.endOffset(),
        where);
  }

  /** Keeps records that may never have been committed, before the log is deleted. */
  void keepBeforeDeletion(List<LogRecord> lost) {
    if (!lost.isEmpty()) {
      LOG.warn(
          "Shard {}: {} operations from offset {} on may never have been committed. They are kept"
              + " in {}, because the log is about to be deleted.",
          shard,
          count(lost),
          lost.getFirst().baseOffset(),
          keep(lost));
    }
  }

  private String keep(List<LogRecord> lost) {
    metrics.cutOff(count(lost));
    try {
      return engines.keepCutOff(shard, lost);
    } catch (IOException full) {
      return "nowhere, because of " + full;
    }
  }

  private static int count(List<LogRecord> records) {
    return records.stream().mapToInt(LogRecord::count).sum();
  }

  /** Saves a report for the operator that a cut removes writes which may have been acknowledged. */
  void report(Effect.InDoubt doubt) {
    try {
      engines.reportInDoubt(shard, doubt);
    } catch (IOException full) {
      LOG.warn("Shard {}: the report of the writes that it lacks cannot be kept", shard, full);
    }
  }

  /**
   * Records the leader's answer to an offer. Each write was <i>placed</i> (committed again),
   * <i>superseded</i> (its key has a newer value), or <i>out of reach</i> (the leader can no longer
   * tell whether there is a newer value).
   */
  void settle(Effect.OfferSettled settled) {
    LOG.info(
        "Shard {}: of the operations that were cut off, the leader has committed {} again. {} were"
            + " older than its own changes. For {} it no longer knows what is newer.",
        shard,
        settled.placed().size(),
        settled.superseded().size(),
        settled.outOfReach().size());
    metrics.offered(settled);
    try {
      engines.settleCutOff(shard, settled);
    } catch (IOException full) {
      LOG.warn(
          "Shard {}: the outcome of the operations that were cut off cannot be kept", shard, full);
    }
  }
}
