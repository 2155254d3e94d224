package io.cairn.backup.stopped;

import com.google.common.collect.Range;
import com.google.common.collect.RangeMap;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeMap;
import com.google.common.collect.TreeRangeSet;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.journal.LogSalvager;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The best log of one shard that a salvage can piece together from its replicas, any of which may
 * be damaged. It is the log of the newest replica, the one with the highest epoch and then the
 * highest end offset. The other replicas' logs fill its gaps and extend its start, as far as they
 * are known to have the same records.
 */
final class ShardHistory {
  private final List<SalvagedReplica> replicas;
  private final LogSalvager newest;

  /** For each range of offsets, the log to read it from: the newest one that has it intact. */
  private final RangeMap<Long, LogSalvager> sources = TreeRangeMap.create();

  /** The offsets in {@code sources}, with adjacent ranges joined. */
  private final RangeSet<Long> readable = TreeRangeSet.create();

  /**
   * @param found at least one
   */
  ShardHistory(List<SalvagedReplica> found) {
    replicas = found.stream().sorted(SalvagedReplica.OLDEST_FIRST.reversed()).toList();
    newest = replicas.getFirst().log();
    // The oldest comes first, so that newer logs replace it in sources. Each log counts only below
    // the offset up to which it is known to agree with the newest.
    for (int i = replicas.size() - 1; i >= 0; i--) {
      LogSalvager log = replicas.get(i).log();
      long common = log.commonEndOffset(newest);
      for (LogSalvager.Stretch stretch : log.stretches()) {
        long end = Math.min(common, stretch.endOffset());
        if (stretch.startOffset() < end) {
          sources.put(Range.closedOpen(stretch.startOffset(), end), log);
          readable.add(Range.closedOpen(stretch.startOffset(), end));
        }
      }
    }
  }

  int shard() {
    return replicas.getFirst().shard();
  }

  /** The replicas, the newest first. */
  List<SalvagedReplica> replicas() {
    return replicas;
  }

  /** The epoch of the last record; 0 if no log is left. */
  long lastEpoch() {
    return newest.lastEpoch();
  }

  /**
   * The offset below which some replica is known to have had all operations, even if its log has
   * lost them since.
   */
  long committedOffset() {
    return replicas.stream().mapToLong(SalvagedReplica::committedOffset).max().orElse(0);
  }

  /** The end of all operations that are known to have existed. */
  long endOffset() {
    return Math.max(newest.endOffset(), committedOffset());
  }

  /**
   * Returns the first record of the last epoch, which names the shard's key range; null if no
   * replica can read it.
   */
  @Nullable LogRecord epochStartOrNull() {
    for (SalvagedReplica replica : replicas) {
      LogRecord first = replica.log().epochStartOrNull();
      if (first != null && first.epoch() == lastEpoch()) {
        return first;
      }
    }
    return null;
  }

  /**
   * Returns an offset since which the shard has had its last key range. A salvage compares these
   * offsets to tell which of two shards owned a key later. It is the start of the last epoch, or if
   * that record is lost, the start of the readable records at the end of the history.
   */
  long keysSinceOffset() {
    LogRecord first = epochStartOrNull();
    return first == null ? unbrokenStartOffset(endOffset()) : first.baseOffset();
  }

  /**
   * Returns the lowest offset from which all records up to {@code endOffset} are readable. For
   * example, if offsets 0 to 39 and 50 to 99 are readable, the result for 100 is 50. Returns {@code
   * endOffset} itself if the record before it is not readable.
   */
  long unbrokenStartOffset(long endOffset) {
    Range<Long> stretch = readable.rangeContaining(endOffset - 1);
    return stretch == null ? endOffset : stretch.lowerEndpoint();
  }

  /**
   * True if this history includes all operations that a replica's store has applied. It may not,
   * for example after an operator has forced a replica that was behind to lead.
   *
   * <p>The store must normally end where the replica's log still agrees with the newest one. But if
   * damage hides the end of that log, and the rest of it agrees, the store may reach up to the end
   * of the history.
   */
  boolean includes(SalvagedReplica replica, long appliedOffset) {
    long common = replica.log().commonEndOffset(newest);
    boolean endsEarly = !replica.log().isEndKnown() && common == replica.log().endOffset();
    return appliedOffset <= (endsEarly ? endOffset() : common);
  }

  /** Visits all readable records from an offset on, in order. */
  void read(long fromOffset, Consumer<LogRecord> visitor) throws IOException {
    for (Map.Entry<Range<Long>, LogSalvager> source :
        sources.subRangeMap(Range.atLeast(fromOffset)).asMapOfRanges().entrySet()) {
      Range<Long> offsets = source.getKey();
      source.getValue().read(offsets.lowerEndpoint(), offsets.upperEndpoint(), visitor);
    }
  }
}
