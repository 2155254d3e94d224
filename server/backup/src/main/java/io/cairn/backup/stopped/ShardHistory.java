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
 * The log of a shard's newest replica. The other replicas' logs fill its gaps and extend its start,
 * as far as they are known to have the same records.
 */
final class ShardHistory {
  private final List<SalvagedReplica> replicas;
  private final LogSalvager newest;
  private final RangeMap<Long, LogSalvager> sources = TreeRangeMap.create();
  private final RangeSet<Long> readable = TreeRangeSet.create();

  /**
   * @param found at least one
   */
  ShardHistory(List<SalvagedReplica> found) {
    replicas = found.stream().sorted(SalvagedReplica.OLDEST_FIRST.reversed()).toList();
    newest = replicas.getFirst().log();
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

  long committedOffset() {
    return replicas.stream().mapToLong(SalvagedReplica::committedOffset).max().orElse(0);
  }

  /** The end of all operations that are known to have existed. */
  long endOffset() {
    return Math.max(newest.endOffset(), committedOffset());
  }

  /** Returns the first record of the last epoch, which names the shard's keys. */
  @Nullable LogRecord epochStartOrNull() {
    for (SalvagedReplica replica : replicas) {
      LogRecord first = replica.log().epochStartOrNull();
      if (first != null && first.epoch() == lastEpoch()) {
        return first;
      }
    }
    return null;
  }

  /** Returns an offset at which the shard had its last range of keys. */
  long keysSinceOffset() {
    LogRecord first = epochStartOrNull();
    return first == null ? unbrokenStartOffset(endOffset()) : first.baseOffset();
  }

  /** Returns the lowest offset from which readable records lead to this one. */
  long unbrokenStartOffset(long endOffset) {
    Range<Long> stretch = readable.rangeContaining(endOffset - 1);
    return stretch == null ? endOffset : stretch.lowerEndpoint();
  }

  /**
   * False if a replica's store has operations that this history lacks, as after a forced leader.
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
