package io.cairn.node.feed;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.node.shard.Shard;
import io.cairn.node.shard.Shards;
import io.cairn.replication.core.feed.FeedPosition;
import io.cairn.replication.core.feed.FeedSource;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.log.ReplicaLog.EpochStart;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MergedShard;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.v1.FeedPlace;
import io.cairn.v1.WatchRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds where a feed continues from a cursor. Shards may have been divided since, or merged.
 *
 * <p>If a shard was divided at or after the cursor's position in it, the feed first gets the
 * changes before the division, for the keys of both parts.
 *
 * <p>A merge changes no key. If the feed has read the whole log of a merged shard, it only needs
 * the position at which the neighbour took over the keys. Until the feed reaches that position in
 * the neighbour's log, the cursor keeps its position in the merged shard.
 */
final class Continuation {

  /**
   * A shard in which the feed continues.
   *
   * @param keys the subscribed keys that the shard has at position {@code from}
   */
  record Place(Shard shard, KeySelection keys, FeedPosition from) {}

  private final Shards shards;
  private final ClusterMetadata metadata;
  private final WatchRequest request;
  private final KeySelection wanted;
  private final TreeMap<Integer, FeedPosition> positions = new TreeMap<>();
  private final List<KeySelection.Range> covered = new ArrayList<>();
  private final List<Place> places = new ArrayList<>();
  private final List<FeedPlace> waiting = new ArrayList<>();

  /**
   * @param wanted the keys of the subscription
   * @param positions the cursor's positions, by shard
   */
  Continuation(
      Shards shards,
      ClusterMetadata metadata,
      WatchRequest request,
      KeySelection wanted,
      Map<Integer, FeedPosition> positions) {
    this.shards = shards;
    this.metadata = metadata;
    this.request = request;
    this.wanted = wanted;
    positions.forEach(
        (shard, position) -> {
          if (request.getShardsCount() == 0 || request.getShardsList().contains(shard)) {
            this.positions.put(shard, position);
          }
        });
  }

  List<Place> places() {
    return places;
  }

  /** Returns the feed's positions in merged shards, which must stay in the cursor unchanged. */
  List<FeedPlace> waiting() {
    return waiting;
  }

  /** Returns why the feed cannot continue here, or null. */
  @Nullable FailureStatus problemOrNull() {
    boolean hasAllShards = positions.keySet().containsAll(request.getShardsList());
    for (Map.Entry<Integer, FeedPosition> place : Map.copyOf(positions).entrySet()) {
      if (metadata.isMerged(place.getKey())) {
        positions.remove(place.getKey());
        FailureStatus problem = followMerge(place.getKey(), place.getValue());
        if (problem != null) {
          return problem;
        }
      }
    }
    positions.forEach(
        (number, from) -> {
          Shard shard = shards.openOrNull(number);
          KeySelection keys = keysAt(number, from);
          if (shard != null && !keys.isEmpty()) {
            covered.addAll(keys.ranges());
            places.add(new Place(shard, keys, from));
          }
        });
    boolean isWhole =
        request.getShardsCount() == 0 ? KeySelection.of(covered).containsAll(wanted) : hasAllShards;
    return isWhole && !places.isEmpty()
        ? null
        : FailureStatus.ofRead(
            Failure.INVALID_CURSOR,
            "The cursor has no place for a part of the keys: give the ranges that it was made"
                + " for.");
  }

  private KeySelection keysAt(int shard, FeedPosition from) {
    return metadata.keysAt(shard, from.epoch(), from.offset(), from.isBehindDivision()).and(wanted);
  }

  private @Nullable FailureStatus followMerge(int number, FeedPosition at) {
    KeySelection keys = keysAt(number, at);
    if (keys.isEmpty()) {
      return null;
    }
    MergedShard merged = metadata.former().mergedOrNull(number);
    if (merged == null
        || at.epoch() != merged.lastEpoch()
        || at.offset() != merged.endOffset()
        || metadata.isMerged(merged.into())) {
      return trimmed(number);
    }
    int into = merged.into();
    FeedPosition there = positions.get(into);
    if (there != null && there.epoch() >= merged.sinceEpoch()) {
      return null; // the feed has already passed the merge
    }
    Shard heir = shards.openOrNull(into);
    FeedSource source = heir == null ? null : heir.feedSourceOrNull();
    if (source == null) {
      return notServing("This node has no replica of shard " + into + ": ask another one.");
    }
    EpochStart begin = beginOrNull(source, merged.sinceEpoch());
    if (there != null && (begin == null || there.offset() != begin.startOffset())) {
      waiting.add(Cursors.place(number, at));
      covered.addAll(keys.ranges());
      return null;
    }
    if (begin == null) {
      return notServing("Shard " + into + " is about to take over keys: try again.");
    }
    FeedPosition before = new FeedPosition(merged.sinceEpoch() - 1, begin.startOffset(), null);
    if (there == null && !keysAt(into, before).isEmpty()) {
      return notServing(
          "Shard " + number + " was merged into shard " + into + ": continue both together.");
    }
    KeySelection ofHeir = keysAt(into, before);
    KeySelection uncopied =
        keys.from(at.copyFrom()).or(ofHeir.from(there == null ? null : there.copyFrom()));
    Key copyFrom = uncopied.isEmpty() ? null : uncopied.ranges().get(0).start();
    if (!keys.or(ofHeir).from(copyFrom).isSameAs(uncopied)) {
      return trimmed(number); // its snapshot has a gap, and one place cannot describe that
    }
    FeedPosition behind = behindOrNull(source, begin, copyFrom);
    if (behind == null) {
      return trimmed(into);
    }
    positions.put(into, behind);
    return null;
  }

  /**
   * Returns the start of the first epoch at or after {@code epoch}; null if no such start is
   * committed on this replica.
   */
  private static @Nullable EpochStart beginOrNull(FeedSource source, long epoch) {
    long committed = source.highWatermark();
    return source.epochHistory().stream()
        .filter(start -> start.epoch() >= epoch && start.startOffset() < committed)
        .findFirst()
        .orElse(null);
  }

  /** Returns the position after the first record of an epoch. That record changes no key. */
  private static @Nullable FeedPosition behindOrNull(
      FeedSource source, EpochStart begin, @Nullable Key copyFrom) {
    try (ReplicaLog.Reader reader = source.read(begin.startOffset())) {
      LogRecord first = reader.nextOrNull();
      return first == null ? null : new FeedPosition(first.epoch(), first.endOffset(), copyFrom);
    } catch (ReplicaLog.OffsetOutOfRangeException trimmed) {
      return null;
    }
  }

  private static FailureStatus notServing(String message) {
    return FailureStatus.ofRead(Failure.NOT_SERVING, message);
  }

  private static FailureStatus trimmed(int shard) {
    return FailureStatus.ofRead(
            Failure.FEED_TRIMMED,
            "The changes after the cursor were in a log that is gone, because shard "
                + shard
                + " was merged with a neighbour: begin again with a snapshot.")
        .withMetadata(Map.of("shard", Integer.toString(shard)));
  }
}
