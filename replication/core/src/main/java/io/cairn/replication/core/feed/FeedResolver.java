package io.cairn.replication.core.feed;

import io.cairn.replication.core.log.EpochHistory;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.log.ReplicaLog.EpochStart;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MergedShard;
import io.cairn.replication.core.metadata.ShardKeys.Origin;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Cursor;
import io.cairn.replication.core.position.FeedPosition;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.replication.core.record.LogRecord;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Turns a watch request into the {@link ShardFeed}s that serve it on this node, or into a refusal.
 * The feeds begin at the present, or resume from the client's cursor. Create one instance for each
 * request.
 *
 * <p>A cursor has one <i>place</i>, a {@link FeedPosition}, for each key range. A client may spread
 * its places over several streams, each of which names the shards that it wants from one node.
 *
 * <p>A place follows its keys through splits and merges. The feed reads the log of its shard up to
 * a split, where the place becomes two. A merged shard's log is gone, so only a place at its very
 * end can continue. That place waits until the place in the <i>heir</i>, the neighbour that took
 * over the keys, has reached the merge. Then the two become one. A cursor that these rules cannot
 * follow is refused.
 *
 * <p>A split or merge shows in a shard's log as the first record of a new epoch, which names the
 * range that the shard has from then on ({@code kept} in this class). The metadata remembers only
 * the most recent merges, and a shard that was merged earlier is <i>forgotten</i>. Cursors from
 * release 0.2 do not name the keys of their places, so {@link ShardLineage} must reconstruct them.
 *
 * <p>The refusals tell the client what to do. <i>Behind</i>: this replica lags, so ask another
 * node. <i>Apart</i>: the places on both sides of a merge must be resumed in one stream.
 * <i>Gone</i>: a merge has removed changes that the client needs. <i>Diverged</i>: the client has
 * seen changes that the cluster has lost. After the last two, it must begin again with a snapshot.
 */
public final class FeedResolver {
  private final ClusterMetadata metadata;
  private final ShardLineage lineage;
  private final int nodeId;
  private final IntFunction<@Nullable FeedSource> replicas;
  private final KeySelection watched;

  /** The shards that the request names; empty for all. */
  private final SortedSet<Integer> named;

  /** The cursor's places that have watched keys, by shard. Other streams may serve some. */
  private final SortedMap<Integer, FeedPosition> allPlaces = new TreeMap<>();

  /** The places that this stream serves. */
  private final SortedMap<Integer, FeedPosition> ownPlaces = new TreeMap<>();

  private final List<ShardFeed> feeds = new ArrayList<>();

  /** The places at the end of merged shards that wait for their heir's place. */
  private final List<FeedPosition> waiting = new ArrayList<>();

  /**
   * @param metadata has every split and merge of which a replica's log knows
   * @param replicas returns the replica of a shard; null unless it serves feeds on this node
   * @param shards the shards that the request names; none for all
   */
  public FeedResolver(
      ClusterMetadata metadata,
      int nodeId,
      IntFunction<@Nullable FeedSource> replicas,
      KeySelection watched,
      Collection<Integer> shards) {
    this.metadata = metadata;
    this.nodeId = nodeId;
    this.replicas = replicas;
    this.watched = watched;
    lineage = new ShardLineage(metadata);
    named = new TreeSet<>(shards);
  }

  /**
   * Begins with what is committed from now on.
   *
   * @param withSnapshot true to copy the entries of the stores first
   */
  public FeedOpenResult begin(boolean withSnapshot) {
    for (ShardMetadata agreed : metadata.shards().values()) {
      int shard = agreed.shard();
      Range keys = lineage.latestKeys(shard);
      if (!isNamed(shard) || watchedOf(keys).isEmpty()) {
        continue;
      }
      FeedSource source = replicas.apply(shard);
      if (source == null) {
        return FeedRefusal.noReplica(shard);
      }
      long offset = source.highWatermark();
      Bound now = new Bound(shard, EpochHistory.epochBefore(source.epochHistory(), offset), offset);
      // If the shard was split exactly here, the place stands only for the keys that it kept.
      boolean isBehindSplit = lineage.isSplitAt(now);
      // The replica must have committed its log up to the shard's newest merge and split.
      if (now.epoch() < agreed.keys().mergedEpoch()
          || !lineage.keysAt(shard, now.epoch(), isBehindSplit).equals(keys)) {
        return FeedRefusal.behind(shard);
      }
      FeedPosition place =
          new FeedPosition(keys, now, 0, withSnapshot ? Key.EMPTY : null, isBehindSplit);
      ShardFeed feed = new ShardFeed(watched, place);
      if (feed.attachOrNull(source) != null) {
        return FeedRefusal.behind(shard); // its log was trimmed meanwhile
      }
      feeds.add(feed);
    }
    if (feeds.isEmpty()) {
      return new FeedRefusal(
          FeedRefusal.Reason.NO_KEYS,
          FeedRefusal.NO_SHARD,
          "No shard that the feed names has keys of its ranges.");
    }
    return metadata.shards().keySet().containsAll(named)
        ? new FeedOpenResult.Accepted(feeds, waiting)
        : FeedRefusal.notServing(
            FeedRefusal.NO_SHARD, "This node does not know all shards that the feed names.");
  }

  /** Continues after a cursor. The cursor comes from the client, so it may be invalid. */
  public FeedOpenResult resume(Cursor cursor) {
    FeedRefusal refusal = loadPlacesOrNull(cursor);
    for (MergedShard merged : metadata.former().merged()) { // oldest first
      FeedPosition end = ownPlaces.remove(merged.shard());
      if (refusal == null && end != null) {
        refusal = followMergeOrNull(merged, end);
      }
    }
    for (FeedPosition place : ownPlaces.values()) {
      refusal = refusal == null ? openOrNull(place) : refusal;
    }
    return refusal == null ? new FeedOpenResult.Accepted(feeds, waiting) : refusal;
  }

  /**
   * Fills {@link #allPlaces} and {@link #ownPlaces} from the cursor, and checks that the places fit
   * the request. Returns null if they do, or else the refusal.
   */
  private @Nullable FeedRefusal loadPlacesOrNull(Cursor cursor) {
    // The cursor's maker knew of more splits and merges than this node does. Normally this node
    // lags. But the only node of a cluster cannot lag once it serves all shards, so it has lost
    // them.
    if (cursor.keyChanges() > metadata.keyChanges()) {
      return isAlone() && metadata.shards().keySet().stream().allMatch(this::isServed)
          ? FeedRefusal.diverged(FeedRefusal.NO_SHARD)
          : FeedRefusal.notServing(
              FeedRefusal.NO_SHARD,
              "This node does not know yet which shard has which keys: try again, or ask another"
                  + " node.");
    }
    for (FeedPosition saved : cursor.places()) {
      int shard = saved.shard();
      if (!metadata.shards().containsKey(shard) && !metadata.isMerged(shard)) {
        return FeedRefusal.invalid("The cursor names a shard that the cluster has never had.");
      }
      Range keys = saved.namesKeys() ? saved.keys() : lineage.keysOrNull(saved);
      if (keys == null && isNamed(shard)) {
        return FeedRefusal.gone(shard);
      }
      if (keys != null && !watchedOf(keys).isEmpty()) {
        allPlaces.put(shard, saved.withKeys(keys));
      }
    }
    if (!cursor.namesKeys() && !lineage.isComplete() && cursor.places().size() > named.size()) {
      // The cursor has more places than the request names, so it is the whole cursor and not one
      // stream's part. A watched key without a place may have moved with a forgotten shard.
      KeySelection placed =
          KeySelection.of(allPlaces.values().stream().map(FeedPosition::keys).toList());
      if (!placed.containsAll(watched)) {
        return FeedRefusal.gone(FeedRefusal.NO_SHARD);
      }
    }
    allPlaces.values().stream()
        .filter(p -> isNamed(p.shard()))
        .forEach(p -> ownPlaces.put(p.shard(), p));
    Frontier frontier = new Cursor(0, List.copyOf(ownPlaces.values())).frontierOrNull(watched);
    if (frontier == null) {
      // Two places claim the same key. That is invalid, except in a cursor of release 0.2, which
      // let the heir's place pass a merge that brought it watched keys.
      return cursor.namesKeys() || ownPlaces.keySet().stream().noneMatch(metadata::isMerged)
          ? FeedRefusal.invalid("The cursor has two places for some of the keys.")
          : FeedRefusal.gone(ownPlaces.firstKey());
    }
    boolean isWhole =
        named.isEmpty()
            ? frontier.keys().containsAll(watched)
            : cursor.places().stream().filter(p -> isNamed(p.shard())).count() == named.size();
    return isWhole && !ownPlaces.isEmpty()
        ? null
        : FeedRefusal.invalid(
            "The cursor has no place for a part of the keys: give the ranges that it was made for.");
  }

  /** Adds a feed that continues at the place. Returns null on success, or else the refusal. */
  private @Nullable FeedRefusal openOrNull(FeedPosition place) {
    int shard = place.shard();
    if (metadata.isMerged(shard)) {
      return FeedRefusal.gone(shard); // so long ago that it is forgotten
    }
    FeedSource source = replicas.apply(shard);
    if (source == null) {
      return FeedRefusal.noReplica(shard);
    }
    ShardFeed feed = new ShardFeed(watched, place);
    FeedRefusal refusal = attachOrNull(feed, source);
    if (refusal != null) {
      return refusal;
    }
    feeds.add(feed);
    // The place must stand for exactly the watched keys that its shard had at that point.
    KeySelection had =
        watchedOf(lineage.keysAt(shard, place.bound().epoch(), place.isBehindSplit()));
    if (lineage.isComplete() && !had.isSameAs(feed.keys())) {
      return had.containsAll(feed.keys())
          ? FeedRefusal.gone(shard) // it has passed a merge without watching the merged keys
          : FeedRefusal.invalid("The cursor names keys that shard " + shard + " did not have.");
    }
    // A stream that would end at once must not begin: its client would open it again and again.
    // That is so if the next record is a merge that brings watched keys, or a split whose new shard
    // is forgotten, so that the place cannot become two.
    LogRecord next = epochStartOrNull(source, place.bound().offset());
    Range kept = next == null ? null : KeySelection.keptOrNull(next);
    FeedStopReason obstacle = kept == null ? null : feed.obstacleOrNull(kept);
    if (kept != null && obstacle == FeedStopReason.MERGED) {
      return missingPlaceRefusal(
          watchedOf(kept).without(feed.keys()), shard, place.bound().epoch());
    }
    return kept != null
            && obstacle == FeedStopReason.SPLIT
            && lineage.split(place, kept).size() == 1
        ? FeedRefusal.gone(shard)
        : null;
  }

  /** Checks that the replica's log continues from the feed's place. Returns null if it does. */
  private @Nullable FeedRefusal attachOrNull(ShardFeed feed, FeedSource source) {
    Bound at = feed.place().bound();
    FeedStopReason obstacle = feed.attachOrNull(source);
    if (obstacle == FeedStopReason.AHEAD && isBeyondLeader(at, source)) {
      return FeedRefusal.diverged(at.shard());
    }
    return obstacle == null ? null : FeedRefusal.of(obstacle, at);
  }

  /**
   * True if the position lies beyond the end of this log although this node leads its epoch, which
   * proves that the histories have diverged. A position in another epoch proves nothing, unless
   * this is the only node: its records may have been committed by a later leader, of which this
   * node has not heard.
   */
  private boolean isBeyondLeader(Bound at, FeedSource source) {
    ShardMetadata agreed = metadata.shards().get(at.shard());
    if (agreed == null
        || agreed.leader() != nodeId
        || (at.epoch() != agreed.epoch() && !isAlone())) {
      return false;
    }
    try {
      source.read(at.offset()).close();
      return false;
    } catch (ReplicaLog.OffsetOutOfRangeException lacks) {
      return at.offset() > source.highWatermark(); // and not trimmed meanwhile
    }
  }

  // Merges

  /**
   * Follows a place in a merged shard into the heir. It joins the place with the heir's if that has
   * reached the merge, and otherwise lets it wait. Returns null in both cases, or else the refusal.
   *
   * @param end the place in the merged shard, which can continue only from the end of that shard's
   *     log
   */
  private @Nullable FeedRefusal followMergeOrNull(MergedShard merged, FeedPosition end) {
    int into = merged.into();
    ShardMetadata heir = metadata.shards().get(into);
    if (end.bound().offset() > merged.endOffset()) {
      return FeedRefusal.diverged(end.shard());
    }
    if (heir == null
        || !end.bound().equals(new Bound(merged.shard(), merged.lastEpoch(), merged.endOffset()))
        || !watchedOf(merged.keys()).isSameAs(end.keysOf(watched))) {
      return FeedRefusal.gone(end.shard());
    }
    FeedPosition heirPlace = ownPlaces.get(into);
    if (heirPlace == null
        && allPlaces.keySet().stream().anyMatch(s -> !isNamed(s) && heirOf(s) == into)) {
      return FeedRefusal.apart(into); // or the shard would have places in two streams
    }
    if (heirPlace == null && isOnItsWayTo(heir)) {
      waiting.add(end);
      return null;
    }
    // The heir needs a place of its own only if it had watched keys before the merge.
    KeySelection earlier = watchedOf(lineage.keysAt(into, merged.sinceEpoch() - 1, true));
    if (heirPlace == null && !earlier.isEmpty()) {
      return missingPlaceRefusal(earlier, into, merged.sinceEpoch() - 1);
    }
    FeedSource source = replicas.apply(into);
    if (source == null) {
      return FeedRefusal.noReplica(into);
    }
    // Find the record of the merge in the heir's log: it starts the first epoch with the new keys.
    List<EpochStart> history = source.epochHistory();
    int index = 0;
    while (index < history.size() && history.get(index).epoch() < merged.sinceEpoch()) {
      index++;
    }
    if (index == 0 || (heirPlace != null && heirPlace.bound().epoch() >= merged.sinceEpoch())) {
      return FeedRefusal.gone(end.shard()); // the log begins, or the place is, after the merge
    }
    long offset = index == history.size() ? Long.MAX_VALUE : history.get(index).startOffset();
    LogRecord first = epochStartOrNull(source, offset);
    Range kept = first == null ? null : KeySelection.keptOrNull(first);
    // The heir's place must stand just before that record, and lose no watched key through it.
    boolean hasArrived =
        heirPlace == null
            || (heirPlace.bound().offset() == offset
                && (kept == null || watchedOf(kept).containsAll(heirPlace.keysOf(watched))));
    if (!hasArrived) {
      waiting.add(end);
      return null;
    }
    if (first == null || kept == null) {
      return FeedRefusal.behind(into);
    }
    if (first.epoch() > merged.sinceEpoch() && heir.forcedEpoch() > merged.sinceEpoch()) {
      return FeedRefusal.diverged(into); // a forced leader may have lacked the copy of the keys
    }
    FeedRefusal refusal =
        heirPlace == null ? null : attachOrNull(new ShardFeed(watched, heirPlace), source);
    return refusal == null ? joinOrNull(end, heirPlace, into, first, kept) : refusal;
  }

  /**
   * True if the cursor has no place in this shard yet, but will get one: it has a place for the
   * shard's keys that has not passed the split which created the shard.
   */
  private boolean isOnItsWayTo(ShardMetadata shard) {
    Origin origin = shard.keys().origin();
    if (origin == null) {
      return false;
    }
    KeySelection first = watchedOf(lineage.keysAt(shard.shard(), origin.epoch(), false));
    return allPlaces.values().stream()
        .anyMatch(p -> p.bound().offset() <= origin.endOffset() && !p.keysOf(first).isEmpty());
  }

  /**
   * Joins the two places into one, just after the record of the merge. That record changes no key.
   * Returns null on success, or else the refusal.
   *
   * <p>A feed that begins with a snapshot copies the entries in key order, and a place has only one
   * key from which that copy continues. So the places can be joined only if all keys that are yet
   * to be copied come after all that have been copied.
   *
   * @param first the record of the merge in the heir's log
   * @param kept the heir's range after the merge
   */
  private @Nullable FeedRefusal joinOrNull(
      FeedPosition end, @Nullable FeedPosition heirPlace, int into, LogRecord first, Range kept) {
    KeySelection keys = end.keysOf(watched);
    KeySelection uncopied = keys.from(end.copyFrom());
    if (heirPlace != null) {
      keys = keys.or(heirPlace.keysOf(watched));
      uncopied = uncopied.or(heirPlace.keysOf(watched).from(heirPlace.copyFrom()));
    }
    Key copyFrom = uncopied.isEmpty() ? null : uncopied.ranges().get(0).start();
    if (!watchedOf(kept).isSameAs(keys)) {
      return FeedRefusal.gone(end.shard());
    }
    if (!keys.from(copyFrom).isSameAs(uncopied)) {
      return FeedRefusal.trimmed(
          end.shard(), "Shard " + end.shard() + " was merged while its entries were copied");
    }
    Bound behind = new Bound(into, first.epoch(), first.endOffset());
    FeedPosition joined = new FeedPosition(kept, behind, first.crc(), copyFrom, false);
    ownPlaces.put(into, joined);
    allPlaces.put(into, joined);
    allPlaces.remove(end.shard());
    return null;
  }

  /**
   * Returns the refusal for a merge at which this stream has no place for some of the watched keys.
   * Usually another stream has that place, and the client must resume both together (apart). The
   * changes are gone instead if the metadata remembers no merge into the heir after this epoch, or
   * if the cursor's place for those keys is still in a third shard, and so has not even reached the
   * shard that was merged.
   */
  private FeedRefusal missingPlaceRefusal(KeySelection keys, int heir, long epoch) {
    boolean isLate =
        allPlaces.values().stream()
            .anyMatch(p -> !p.keysOf(keys).isEmpty() && heirOf(p.shard()) != heir);
    return !isLate && metadata.former().hasMergedInto(heir, epoch)
        ? FeedRefusal.apart(heir)
        : FeedRefusal.gone(heir);
  }

  /** Returns the shard into which this one was merged, or the shard itself if none is known. */
  private int heirOf(int shard) {
    MergedShard merged = metadata.former().mergedOrNull(shard);
    return merged == null ? shard : merged.into();
  }

  /** Returns the committed first record of an epoch that begins at the offset, or null. */
  private static @Nullable LogRecord epochStartOrNull(FeedSource source, long offset) {
    if (offset >= source.highWatermark()
        || source.epochHistory().stream().noneMatch(start -> start.startOffset() == offset)) {
      return null;
    }
    try (ReplicaLog.Reader reader = source.read(offset)) {
      return reader.nextOrNull();
    } catch (ReplicaLog.OffsetOutOfRangeException trimmedMeanwhile) {
      return null;
    }
  }

  private KeySelection watchedOf(Range keys) {
    return watched.and(KeySelection.of(keys));
  }

  private boolean isNamed(int shard) {
    return named.isEmpty() || named.contains(shard);
  }

  private boolean isServed(int shard) {
    return replicas.apply(shard) != null;
  }

  /** True if the cluster has no other node, which could know more than this one. */
  private boolean isAlone() {
    return metadata.nodes().size() == 1;
  }
}
