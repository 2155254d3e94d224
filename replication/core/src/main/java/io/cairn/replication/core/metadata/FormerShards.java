package io.cairn.replication.core.metadata;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The shards that are gone, because they were merged with a neighbour. Change feeds and
 * transactions may still ask for them.
 *
 * @param numbers every number below this one has been given to a shard, and is never reused. 0 if
 *     no shard was ever merged.
 * @param merged the most recently merged shards, oldest first
 */
public record FormerShards(int numbers, List<MergedShard> merged) {
  public static final FormerShards NONE = new FormerShards(0, List.of());

  /** The number of merged shards that are remembered. The metadata must not grow for ever. */
  private static final int REMEMBERED = 256;

  public FormerShards {
    merged = List.copyOf(merged);
  }

  /**
   * Returns the entry of a merged shard. Null if the shard was never merged, or was merged so long
   * ago that its entry has been dropped.
   */
  public @Nullable MergedShard mergedOrNull(int shard) {
    return merged.stream().filter(each -> each.shard() == shard).findFirst().orElse(null);
  }

  /** True if another shard was merged into this one in an epoch after the given one. */
  public boolean hasMergedInto(int shard, long sinceEpoch) {
    return merged.stream().anyMatch(each -> each.into() == shard && each.sinceEpoch() > sinceEpoch);
  }

  /** True if there may have been more merges than {@link #merged} shows. */
  public boolean mayHaveForgotten() {
    return merged.size() >= REMEMBERED;
  }

  FormerShards with(MergedShard shard, int newNumbers) {
    List<MergedShard> more = new ArrayList<>(merged);
    more.add(shard);
    return new FormerShards(
        newNumbers, more.subList(Math.max(0, more.size() - REMEMBERED), more.size()));
  }
}
