package io.cairn.replication.core.feed;

import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MergedShard;
import io.cairn.replication.core.metadata.ShardKeys.Origin;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.FeedPosition;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection.Range;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The keys that each shard had at each point of its log, as far as the metadata remembers its
 * splits and merges. Change feeds use it to map an old position to today's shards.
 *
 * <p>A shard gains keys by a merge at the first record of an epoch, and loses keys by a split after
 * the last. So its time is counted in half epochs: {@code 2e} for the records of epoch e, {@code 2e
 * + 1} for a split that ends it.
 *
 * <p>A split takes a new <i>child</i> shard from its <i>parent</i>, and a merge gives a shard's
 * keys to a neighbour, its <i>heir</i>. The metadata keeps only the most recently merged shards,
 * and older ones are <i>forgotten</i>.
 */
public final class ShardLineage {

  /** The past of one shard. */
  private static final class Past {
    /** The keys that it has now, or had when it was merged into another shard. */
    private final Range latest;

    /** The split that created it; null for one of the cluster's first shards. */
    private final @Nullable Origin origin;

    /** The shards that were split from it, by the offset of the split. */
    private final NavigableMap<Long, Integer> children = new TreeMap<>();

    /**
     * The keys that it has given away in a split (at odd times), or taken over in a merge (at even
     * times).
     */
    private final NavigableMap<Long, Range> moved = new TreeMap<>();

    /** The keys that it had before each of these times. */
    private final NavigableMap<Long, Range> before = new TreeMap<>();

    private Past(Range latest, @Nullable Origin origin) {
      this.latest = latest;
      this.origin = origin;
    }

    private Range keysAt(long time) {
      Map.Entry<Long, Range> next = before.higherEntry(time);
      return next == null ? latest : next.getValue();
    }
  }

  private final ClusterMetadata metadata;
  private final NavigableMap<Integer, Past> pasts = new TreeMap<>();

  public ShardLineage(ClusterMetadata metadata) {
    this.metadata = metadata;
    List<ShardMetadata> inOrder = metadata.shardsByKey();
    for (int i = 0; i < inOrder.size(); i++) {
      ShardMetadata shard = inOrder.get(i);
      Key end = i + 1 < inOrder.size() ? inOrder.get(i + 1).start() : Key.EMPTY;
      pasts.put(shard.shard(), new Past(new Range(shard.start(), end), shard.keys().origin()));
    }
    List<MergedShard> merged = metadata.former().merged();
    merged.forEach(gone -> pasts.put(gone.shard(), new Past(gone.keys(), gone.origin())));
    for (MergedShard gone : merged) {
      Past heir = pasts.get(gone.into());
      if (heir != null) {
        heir.moved.put(2 * gone.sinceEpoch(), gone.keys());
      }
    }
    pasts.descendingMap().forEach(this::undo); // a shard has a higher number than its parent
  }

  /**
   * Works out a shard's earlier ranges by undoing its splits and merges, newest first. What remains
   * is the range with which it was created, and that is recorded as a split in its parent's past.
   * So a shard must be handled before its parent.
   */
  private void undo(int shard, Past past) {
    Range keys = past.latest;
    for (Map.Entry<Long, Range> change : past.moved.descendingMap().entrySet()) {
      Range moved = change.getValue();
      if (change.getKey() % 2 == 1) {
        keys = keys.hull(moved);
      } else if (moved.start().equals(keys.start())) {
        keys = new Range(moved.end(), keys.end());
      } else {
        keys = new Range(keys.start(), moved.start());
      }
      past.before.put(change.getKey(), keys);
    }
    Origin origin = past.origin;
    Past parent = origin == null ? null : pasts.get(origin.shard());
    if (origin != null && parent != null) {
      parent.moved.put(2 * origin.epoch() + 1, keys);
      parent.children.put(origin.endOffset(), shard);
    }
  }

  /** True if the metadata remembers every merged shard. Only then is {@link #keysAt} exact. */
  boolean isComplete() {
    return pasts.size() == metadata.nextNumber();
  }

  /**
   * Returns the keys that a shard had in an epoch of its log; none if the shard is not remembered.
   *
   * @param isBehindSplit true for the keys after the split that ended the epoch
   */
  public Range keysAt(int shard, long epoch, boolean isBehindSplit) {
    Past past = pasts.get(shard);
    return past == null ? FeedPosition.UNNAMED : past.keysAt(2 * epoch + (isBehindSplit ? 1 : 0));
  }

  /** Returns the keys that a shard has now, or had at its end. */
  Range latestKeys(int shard) {
    return keysAt(shard, Long.MAX_VALUE / 2, true);
  }

  /**
   * Returns the keys that a feed position's shard had at that position. Null if the shard is
   * forgotten, or may have taken over a forgotten shard since.
   */
  @Nullable Range keysOrNull(FeedPosition place) {
    Past past = pasts.get(place.shard());
    ShardMetadata shard = metadata.shards().get(place.shard());
    long epoch = place.bound().epoch();
    // A forgotten merge matters only if it came after the position. None did if the shard's newest
    // merge is no later than the position's epoch. Nor did any if a merge up to the start of the
    // next epoch is remembered, because the oldest merges are forgotten first, and an epoch begins
    // with at most one.
    boolean isKnown =
        past != null
            && (isComplete()
                || shard == null
                || shard.keys().mergedEpoch() <= epoch
                || past.moved.headMap(2 * epoch + 2, true).keySet().stream()
                    .anyMatch(time -> time % 2 == 0));
    return isKnown ? keysAt(place.shard(), epoch, place.isBehindSplit()) : null;
  }

  /** True if a shard that is still remembered was split off exactly at this position. */
  boolean isSplitAt(Bound at) {
    return childOrNull(at) != null;
  }

  /**
   * Returns the feed positions in both parts of a shard that was split at this position; only the
   * old position if the new shard is not remembered.
   *
   * @param kept the keys of the old shard after the split
   */
  List<FeedPosition> split(FeedPosition at, Range kept) {
    Integer child = childOrNull(at.bound());
    if (child == null || kept.start().compareTo(at.keys().start()) > 0) {
      return List.of(at);
    }
    Range moved = at.keys().and(new Range(kept.end(), Key.EMPTY));
    Bound same = new Bound(child, at.bound().epoch(), at.bound().offset()); // both logs begin alike
    return List.of(
        new FeedPosition(at.keys().and(kept), at.bound(), at.crc(), at.copyFrom(), true),
        new FeedPosition(moved, same, at.crc(), at.copyFrom(), false));
  }

  private @Nullable Integer childOrNull(Bound at) {
    Past past = pasts.get(at.shard());
    return past == null ? null : past.children.get(at.offset());
  }
}
