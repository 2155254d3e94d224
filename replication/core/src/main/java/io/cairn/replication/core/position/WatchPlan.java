package io.cairn.replication.core.position;

import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A client's rules for one watch: which streams it opens, and how their cursors join into one. The
 * caller does the I/O. Not thread-safe.
 *
 * <p>The watched keys may lie in shards on several nodes, so a watch may need several
 * <i>streams</i>, each a subscription at one node. The caller calls {@link #assign} while the plan
 * {@link #lacksStreams}, opens the {@link #streams}, and reports what they bring to {@link
 * #onMessage} and {@link #onEnd}.
 *
 * <p>The watch's cursor has one <i>place</i> for each shard: a {@link FeedPosition}, which says up
 * to which offset the changes of a key range were received. Each place belongs to at most one
 * stream, and only that stream's messages replace it. When a stream ends, its places are
 * <i>unserved</i> until another stream continues from them.
 *
 * <p>A stream's request names all watched keys, and the shards in which the stream is to follow
 * them. So the stream ends wherever a split or merge moves watched keys out of or into one of those
 * shards. The client's shard map only chooses the nodes: a stale map delays the watch, but loses
 * nothing. Maps and cursors carry {@code keyChanges}, the number of splits and merges that their
 * maker knew, which tells which of two is newer.
 *
 * <p>The <i>heir</i> of a shard is the shard into which it was merged, or else the shard itself.
 *
 * @param <N> a node
 */
public final class WatchPlan<N> {

  /** The client's map of the shards, which may be stale. */
  public interface Shards {

    /** Returns the number of splits and merges that the map knows. */
    int keyChanges();

    /** Returns the shards that have some of these keys. */
    List<Integer> shardsOf(Range keys);

    /** Returns the shard that has taken over a merged one; otherwise the shard itself. */
    int heirOf(int shard);

    /** Returns the shard from which this one was split; negative if there is none. */
    int splitFrom(int shard);
  }

  /** The result of a message. */
  public enum Verdict {
    /** The watch's cursor now covers the message. */
    TAKEN,
    /** The node and the map disagree about the shards. End the stream, and fetch the map. */
    OTHER_SHARDS,
    /** The cursor from which the watch continues was not made for its keys. */
    INVALID_CURSOR,
    /**
     * The streams no longer fit together, so changes may be missed. The user sees that as
     * FEED_TRIMMED.
     */
    LOST
  }

  /** A subscription at one node. */
  public static final class Stream<N> {
    private final N node;

    /** The shards that its request names; empty if it is the only stream, and serves all shards. */
    private final List<Integer> named;

    private final @Nullable Cursor from;

    /**
     * The shards whose places it owns: first those assigned to it, then those of its last cursor.
     */
    private NavigableSet<Integer> shards;

    private boolean begun;

    /** The count of splits and merges in its newest cursor. */
    private int keyChanges;

    private Stream(N node, NavigableSet<Integer> shards, boolean isOnly, @Nullable Cursor from) {
      this.node = node;
      this.shards = shards;
      this.from = from;
      named = isOnly ? List.of() : List.copyOf(shards);
    }

    public N node() {
      return node;
    }

    /** Returns the shards for the request; none if the stream is to serve all watched keys. */
    public List<Integer> namedShards() {
      return named;
    }

    /** Returns the cursor for the request; null if the watch begins now, or with a snapshot. */
    public @Nullable Cursor fromOrNull() {
      return from;
    }

    /** Returns the shards of the stream's newest places. */
    public Collection<Integer> shards() {
      return shards;
    }

    /** True after its first message. */
    public boolean hasBegun() {
      return begun;
    }
  }

  private final KeySelection watched;

  /** By shard, the places that make up {@link #cursor}. */
  private final NavigableMap<Integer, FeedPosition> places = new TreeMap<>();

  private final List<Stream<N>> streams = new ArrayList<>();

  /** The shards of the places that belong to no stream. */
  private final NavigableSet<Integer> unserved = new TreeSet<>();

  /** The largest count of splits and merges in any cursor so far. */
  private int keyChanges;

  /**
   * True while a watch without a saved cursor has no position yet, because some of its first
   * streams have sent nothing. A watch that continues a cursor is never new.
   */
  private boolean isNew;

  /**
   * True once every watched key has had a stream that sent a message, whether the watch was new or
   * continues a cursor.
   */
  private boolean begun;

  /**
   * The {@link Shards#keyChanges} of the map by which the first streams of a new watch were chosen.
   */
  private int plannedKeyChanges;

  private WatchPlan(KeySelection watched, boolean isNew) {
    this.watched = watched;
    this.isNew = isNew;
  }

  /** Plans a watch that begins now, or with a snapshot. */
  public static <N> WatchPlan<N> begin(KeySelection watched) {
    return new WatchPlan<>(watched, true);
  }

  /** Plans a watch that continues a saved cursor; null if that lacks some of the keys. */
  public static <N> @Nullable WatchPlan<N> resumeOrNull(KeySelection watched, Cursor saved) {
    WatchPlan<N> plan = new WatchPlan<>(watched, false);
    plan.keyChanges = saved.keyChanges();
    for (FeedPosition place : saved.places()) {
      if (!place.namesKeys() || !place.keysOf(watched).isEmpty()) {
        plan.places.put(place.shard(), place);
        plan.unserved.add(place.shard());
      }
    }
    return plan.coversWatchedKeys() ? plan : null;
  }

  /** Returns the position after all messages that were taken. */
  public Cursor cursor() {
    return new Cursor(keyChanges, List.copyOf(places.values()));
  }

  /** Returns the streams that are to be open. The caller opens and cancels streams to match. */
  public List<Stream<N>> streams() {
    return List.copyOf(streams);
  }

  /** True if {@link #assign} has work to do. */
  public boolean lacksStreams() {
    return isNew ? streams.isEmpty() : !unserved.isEmpty();
  }

  /** True if each watched key has a stream that has begun. */
  public boolean isServed() {
    return !lacksStreams() && streams.stream().allMatch(Stream::hasBegun);
  }

  /**
   * True from the moment at which no later change can be missed. Until then, the caller reports
   * only the first event of each stream to this plan, be it a message or the end, and holds back
   * the later events.
   */
  public boolean hasBegun() {
    return begun;
  }

  /**
   * Chooses streams for the keys that have none. This may also drop open streams.
   *
   * @param nodes returns the node to ask for a shard; null if there is none now
   * @return the shards for which there was no node
   */
  public NavigableSet<Integer> assign(Shards map, IntFunction<@Nullable N> nodes) {
    NavigableSet<Integer> needed = isNew ? watchedShards(map) : rejoinMerged(map);
    NavigableSet<Integer> withoutNode = new TreeSet<>();
    List<N> chosen = new ArrayList<>();
    NavigableMap<Integer, NavigableSet<Integer>> byNode = new TreeMap<>(); // by index in chosen
    for (int shard : needed) {
      N node = nodes.apply(map.heirOf(shard));
      if (node == null) {
        withoutNode.add(map.heirOf(shard));
        continue;
      }
      if (!chosen.contains(node)) {
        chosen.add(node);
      }
      byNode.computeIfAbsent(chosen.indexOf(node), _ -> new TreeSet<>()).add(shard);
    }
    if (isNew && !withoutNode.isEmpty()) {
      return withoutNode; // its first streams must all be chosen by one map
    }
    plannedKeyChanges = map.keyChanges();
    Cursor from = isNew ? null : cursor();
    int all = isNew ? needed.size() : places.size();
    byNode.forEach((index, shards) -> {
      streams.add(new Stream<>(chosen.get(index), shards, shards.size() == all, from));
      unserved.removeAll(shards);
    });
    return withoutNode;
  }

  /**
   * Returns the unserved shards that can get a stream now.
   *
   * <p>Shards with the same heir must continue in one stream. So if shard 1 was merged into shard
   * 2, and only the stream of shard 1 has ended, the stream of shard 2 is dropped too. That makes
   * its other shards unserved, so the step is repeated until no stream is dropped. A stream that
   * {@link #isDraining} is kept, and the unserved shards that share an heir with it wait for its
   * end.
   */
  private NavigableSet<Integer> rejoinMerged(Shards map) {
    int before;
    do {
      before = streams.size();
      NavigableSet<Integer> heirs = heirs(unserved, map);
      for (Stream<N> stream : streams()) {
        if (!Collections.disjoint(heirs, heirs(stream.shards, map)) && !isDraining(stream, map)) {
          onEnd(stream);
        }
      }
    } while (streams.size() < before);
    NavigableSet<Integer> busy = new TreeSet<>();
    streams.forEach(stream -> busy.addAll(heirs(stream.shards, map)));
    NavigableSet<Integer> free = new TreeSet<>(unserved);
    free.removeIf(shard -> busy.contains(map.heirOf(shard)));
    return free;
  }

  /**
   * True if the stream follows a shard that has been merged away, and its cursor is older than the
   * map. The last changes of that shard may still be on their way in this stream, and they exist
   * nowhere else.
   */
  private boolean isDraining(Stream<N> stream, Shards map) {
    return begun
        && stream.begun
        && stream.keyChanges < map.keyChanges()
        && stream.shards.stream().anyMatch(shard -> map.heirOf(shard) != shard);
  }

  private static NavigableSet<Integer> heirs(Collection<Integer> shards, Shards map) {
    return shards.stream().map(map::heirOf).collect(Collectors.toCollection(TreeSet::new));
  }

  private NavigableSet<Integer> watchedShards(Shards map) {
    NavigableSet<Integer> shards = new TreeSet<>();
    // If no key is watched, any node will say what is wrong with the ranges.
    KeySelection keys = watched.isEmpty() ? KeySelection.of(Range.only(Key.EMPTY)) : watched;
    keys.ranges().forEach(range -> shards.addAll(map.shardsOf(range)));
    return shards;
  }

  /**
   * Replaces the stream's places by those in the cursor of its next message. The caller delivers
   * the message's changes only if the verdict is {@link Verdict#TAKEN}.
   */
  public Verdict onMessage(Stream<N> stream, Cursor cursor, Shards map) {
    // The shards of a new watch were chosen by the map. They are sure to cover the watched keys
    // only if the node knows the same splits and merges.
    if (isNew && !stream.named.isEmpty() && cursor.keyChanges() != plannedKeyChanges) {
      return Verdict.OTHER_SHARDS;
    }
    NavigableSet<Integer> shards = new TreeSet<>();
    cursor.places().forEach(place -> shards.add(place.shard()));
    // A stream must not replace a place that it does not own.
    if (shards.stream().anyMatch(s -> places.containsKey(s) && !stream.shards.contains(s))) {
      return Verdict.LOST;
    }
    boolean hasSameShards = stream.begun && shards.equals(stream.shards);
    stream.shards.forEach(places::remove);
    cursor.places().forEach(place -> places.put(place.shard(), place));
    keyChanges = Math.max(keyChanges, cursor.keyChanges());
    stream.shards = shards;
    stream.keyChanges = cursor.keyChanges();
    stream.begun = true;
    return hasSameShards ? Verdict.TAKEN : checkCoverage(map);
  }

  /** Checks that the places still cover the watched keys, and notices when the watch has begun. */
  private Verdict checkCoverage(Shards map) {
    if (begun) {
      return coversWatchedKeys() ? Verdict.TAKEN : Verdict.LOST;
    }
    if (!isServed()) {
      return Verdict.TAKEN;
    }
    // A node that is asked for all shards checks the whole saved cursor itself.
    boolean isCheckedByNode = streams.stream().anyMatch(stream -> stream.named.isEmpty());
    if (!coversWatchedKeys() || !(isNew || isCheckedByNode || mayCover(map))) {
      return isNew ? Verdict.LOST : Verdict.INVALID_CURSOR;
    }
    isNew = false;
    begun = true;
    return Verdict.TAKEN;
  }

  /** False if a watched key is known to have no place, or two. */
  private boolean coversWatchedKeys() {
    Cursor cursor = cursor();
    Frontier frontier = cursor.frontierOrNull(watched);
    return frontier != null
        && !places.isEmpty()
        && (!cursor.namesKeys() || frontier.keys().containsAll(watched));
  }

  /**
   * False if the saved cursor cannot have been made for the watched keys, because a watched shard
   * is neither the heir of one of its shards, nor was split from one. This weak check is only for
   * places that nodes of release 0.2 made. They name no keys, so {@link #coversWatchedKeys} cannot
   * find a gap between them.
   */
  private boolean mayCover(Shards map) {
    if (cursor().namesKeys() || map.keyChanges() < keyChanges) {
      return true;
    }
    NavigableSet<Integer> known = heirs(places.keySet(), map);
    for (int shard : watchedShards(map)) {
      int ancestor = shard;
      while (!known.contains(ancestor) && map.heirOf(ancestor) == ancestor) {
        ancestor = map.splitFrom(ancestor);
        if (ancestor < 0) {
          return false;
        }
      }
    }
    return true;
  }

  /** Notes that a stream has ended. A watch without a position drops its other streams too. */
  public void onEnd(Stream<N> stream) {
    if (isNew) {
      streams.clear();
      places.clear();
    } else if (streams.remove(stream)) {
      unserved.addAll(stream.shards);
    }
  }

  /**
   * Notes that a node has refused a stream's cursor as invalid. A saved place from release 0.2 does
   * not name its keys. Its shard may have no watched key at all, and only a node can tell. Such
   * places are dropped.
   *
   * @return false if the watch cannot continue
   */
  public boolean onInvalidCursor(Stream<N> stream, Shards map) {
    if (begun
        || isNew
        || stream.shards.stream().map(places::get).anyMatch(FeedPosition::namesKeys)) {
      return false;
    }
    streams.remove(stream);
    stream.shards.forEach(places::remove);
    return checkCoverage(map) == Verdict.TAKEN;
  }
}
