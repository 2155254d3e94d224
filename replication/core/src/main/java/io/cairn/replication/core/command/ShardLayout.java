package io.cairn.replication.core.command;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection.Range;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.ObjIntConsumer;

/** The keys of each shard, in one version of the metadata. Immutable. */
public final class ShardLayout {
  private final NavigableMap<Key, Integer> byStart = new TreeMap<>();

  /** A node that does not know its cluster yet has one shard. */
  public ShardLayout(ClusterMetadata metadata) {
    byStart.put(Key.EMPTY, 0);
    for (ShardMetadata shard : metadata.shards().values()) {
      byStart.put(shard.start(), shard.shard());
    }
  }

  public int shardOf(Key key) {
    return Invariant.checkPresent(byStart.floorEntry(key), "every key has a shard").getValue();
  }

  /** True if one shard has all keys of the command. */
  public boolean isInOneShard(Command command) {
    if (byStart.size() == 1) {
      return true;
    }
    Range hull = command.hull();
    Key next = byStart.higherKey(hull.start());
    return next == null || !hull.contains(next);
  }

  /** Cuts a range at the borders of the shards, and hands each piece and its shard on. */
  void cut(Range range, ObjIntConsumer<Range> pieces) {
    for (Key start = range.start(); start != null && range.contains(start); ) {
      Key next = byStart.higherKey(start);
      pieces.accept(range.and(new Range(start, next == null ? Key.EMPTY : next)), shardOf(start));
      start = next;
    }
  }
}
