package io.cairn.replication.core.command;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MergedShard;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection.Range;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/** The keys of each shard, in one version of the metadata. Immutable. */
public final class Layout {
  private final NavigableMap<Key, Integer> byStart = new TreeMap<>();

  /** For each shard that was split, the end of its log at the last split. */
  private final Map<Integer, Long> splitOffsets = new TreeMap<>();

  /** A node that does not know its cluster yet has one shard. */
  public Layout(ClusterMetadata metadata) {
    byStart.put(Key.EMPTY, 0);
    for (ShardMetadata shard : metadata.shards().values()) {
      byStart.put(shard.start(), shard.shard());
      addSplit(shard.keys().origin());
    }
    for (MergedShard merged : metadata.former().merged()) {
      addSplit(merged.origin());
    }
  }

  private void addSplit(ShardKeys.@Nullable Origin origin) {
    if (origin != null) {
      splitOffsets.merge(origin.shard(), origin.endOffset(), Math::max);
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

  /**
   * Returns the {@link Command#read} of a client that names only shards, each with the smallest
   * offset at which it has scanned there. That client does not say where it read which key. So
   * nothing is known once any of these shards has given keys away.
   */
  public Frontier readOfShards(List<Bound> bounds) {
    Map<Integer, Bound> byShard = new TreeMap<>();
    for (Bound bound : bounds) {
      if (splitOffsets.getOrDefault(bound.shard(), -1L) >= bound.offset()) {
        return Frontier.EMPTY;
      }
      byShard.merge(bound.shard(), bound, (one, two) -> one.offset() < two.offset() ? one : two);
    }
    List<Span> spans = new ArrayList<>();
    cut(
        new Range(Key.EMPTY, Key.EMPTY),
        (keys, shard) -> {
          Bound bound = byShard.get(shard);
          if (bound != null) {
            spans.add(new Span(keys, bound));
          }
        });
    return spans.size() == byShard.size() ? Frontier.of(spans) : Frontier.EMPTY;
  }
}
