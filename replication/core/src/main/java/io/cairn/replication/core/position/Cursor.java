package io.cairn.replication.core.position;

import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.replication.core.record.KeySelection;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The position of a change feed in all its keys. Each watched key has exactly one place, and each
 * shard at most one.
 *
 * @param keyChanges the count of splits and merges that the cursor's maker knew. A node with a
 *     smaller count cannot judge the cursor yet.
 * @param places in the order of their shards. Of two places in one shard, the later one counts.
 */
public record Cursor(int keyChanges, List<FeedPosition> places) {

  public Cursor {
    SortedMap<Integer, FeedPosition> byShard = new TreeMap<>();
    places.forEach(place -> byShard.put(place.shard(), place));
    places = List.copyOf(byShard.values());
  }

  /** Returns how far the watched keys were sent; null if one of them has two places. */
  public @Nullable Frontier frontierOrNull(KeySelection watched) {
    List<Span> spans = new ArrayList<>();
    for (FeedPosition place : places) {
      place.keysOf(watched).ranges().forEach(keys -> spans.add(new Span(keys, place.bound())));
    }
    try {
      return Frontier.of(spans);
    } catch (IllegalArgumentException overlap) {
      return null;
    }
  }

  /** True if every place names its keys. */
  public boolean namesKeys() {
    return places.stream().allMatch(FeedPosition::namesKeys);
  }

  /** True until the feed has copied all entries with which it began. */
  public boolean isCopying() {
    return places.stream().anyMatch(place -> place.copyFrom() != null);
  }
}
