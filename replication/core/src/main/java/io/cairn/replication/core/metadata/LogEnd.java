package io.cairn.replication.core.metadata;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * The last known end of a replica's durable log. It decides which of several replicas should lead.
 * Any of them can safely lead, so the log end may be out of date or missing.
 *
 * @param lastEpoch the epoch of the log's last record
 */
public record LogEnd(int shard, int nodeId, long lastEpoch, long durableEndOffset) {
  static final Comparator<LogEnd> SHORTEST_FIRST =
      Comparator.comparingLong(LogEnd::lastEpoch).thenComparingLong(LogEnd::durableEndOffset);

  /**
   * Returns a function from each shard to its log ends. It uses an index, because there may be
   * thousands of shards and ends.
   */
  static Function<ShardMetadata, List<LogEnd>> byShard(List<LogEnd> all) {
    Map<Integer, List<LogEnd>> ends = new TreeMap<>();
    all.forEach(end -> ends.computeIfAbsent(end.shard, _ -> new ArrayList<>()).add(end));
    return shard -> ends.getOrDefault(shard.shard(), List.of());
  }
}
