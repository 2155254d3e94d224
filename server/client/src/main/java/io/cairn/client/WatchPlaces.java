package io.cairn.client;

import com.google.protobuf.ByteString;
import io.cairn.v1.FeedCursor;
import io.cairn.v1.FeedPlace;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A watch's place in each shard's change feed: the position after the last change that its reader
 * has taken. Not thread-safe.
 *
 * <p>Only the nodes know which keys a shard had at a given place. If the shard was divided, they
 * report a place for each part. A merged shard keeps its place until the watch reaches the merge in
 * the shard that took over its keys.
 */
final class WatchPlaces {
  private final TreeMap<Integer, FeedPlace> places = new TreeMap<>();
  private ByteString clusterId = ByteString.EMPTY;

  /** The cluster's {@link ShardMap#keyChanges} at the time a node reported the watch's cursor. */
  private int keyChanges;

  /** Stores the cursor's position for each shard that it lists, and returns those shards. */
  Set<Integer> take(FeedCursor cursor) {
    clusterId = cursor.getClusterId();
    keyChanges = Math.max(keyChanges, cursor.getShards());
    Set<Integer> shards = new TreeSet<>();
    for (FeedPlace place : cursor.getPlacesList()) {
      places.put(place.getShard(), place);
      shards.add(place.getShard());
    }
    return shards;
  }

  void remove(Set<Integer> shards) {
    shards.forEach(places::remove);
  }

  /**
   * True if the watch's cursor reflects a shard division or merge that the map does not have yet.
   */
  boolean areNewerThan(ShardMap map) {
    return map.keyChanges() < keyChanges;
  }

  boolean isCopying() {
    return places.values().stream().anyMatch(FeedPlace::hasCopyFrom);
  }

  /**
   * Narrows the cursor to the shards that these key ranges need, and returns those shards; null if
   * the cursor does not cover all of the ranges.
   */
  @Nullable Set<Integer> narrowOrNull(ShardMap map, List<KeyRange> ranges) {
    Set<Integer> needed = new TreeSet<>();
    for (KeyRange range : ranges) {
      for (int shard : map.shardsOf(range)) {
        Set<Integer> merged = new TreeSet<>(places.keySet());
        merged.removeIf(place -> map.has(place) || map.heirOf(place) != shard);
        needed.addAll(merged);
        if (merged.isEmpty() || places.containsKey(shard)) {
          needed.add(placeOf(map, shard));
        }
      }
    }
    if (needed.contains(Route.NONE)) {
      return null;
    }
    places.keySet().retainAll(needed);
    return needed;
  }

  /**
   * Returns this shard if the cursor lists it, otherwise its nearest ancestor by division that the
   * cursor lists. Returns {@link Route#NONE} if there is none.
   */
  private int placeOf(ShardMap map, int shard) {
    int known = shard;
    while (known != Route.NONE && !places.containsKey(known)) {
      known = map.dividedFrom(known);
    }
    return known;
  }

  ByteString cursor() {
    return cursor(places.keySet());
  }

  ByteString cursor(Set<Integer> shards) {
    return FeedCursor.newBuilder()
        .setClusterId(clusterId)
        .addAllPlaces(shards.stream().map(places::get).toList())
        .setShards(keyChanges)
        .build()
        .toByteString();
  }
}
