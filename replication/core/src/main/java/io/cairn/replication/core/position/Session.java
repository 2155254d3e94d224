package io.cairn.replication.core.position;

import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import java.util.ArrayList;
import java.util.List;

/**
 * Tracks how far one client has seen each key range. Every answer from a node carries an offset in
 * a shard's log, and advances the session. Thread-safe. The session serves two purposes:
 *
 * <ul>
 *   <li>A session read sends the position {@link #seen}, so that no replica answers it with older
 *       data than the client has seen.
 *   <li>A write sends the {@link #writeOffset}, a high watermark from before its first attempt.
 *       Every attempt that reached the log lies at or after that offset, so the leader can tell
 *       whether it still remembers enough write ids to recognise a retry.
 * </ul>
 *
 * <p>Most answers name only a shard, an epoch and an offset, but no keys. A shard's keys change
 * only with its epoch. So if the client's shard map has the shard in that epoch, the offset holds
 * for all its keys in the map, and recording it allocates nothing. Otherwise it holds only for the
 * keys that were asked for.
 *
 * <p>A <i>description</i> is a node's list of the shards, with their high watermarks. It shows the
 * client no data, so it advances only the offsets for writes.
 */
public final class Session {

  /**
   * The client's shard map. Each span is one shard: its keys, its epoch, and the high watermark in
   * its description. The two arrays below have one element for each span.
   */
  private Frontier layout = Frontier.EMPTY;

  /** For each shard of the layout, the largest offset in its answers; 0 for none. */
  private long[] answered = new long[0];

  /**
   * For each shard of the layout, the {@link #writeOffset}. Both answers and descriptions raise it.
   */
  private long[] forWrites = new long[0];

  /**
   * The answers whose shard, epoch or keys differ from the layout, for example after a failover or
   * a split that the client's map does not show yet. One span for each shard and epoch.
   */
  private final List<Span> strays = new ArrayList<>();

  /** All that the client had seen when it got the current layout. */
  private Frontier earlier = Frontier.EMPTY;

  /**
   * Takes a new map of the shards.
   *
   * @param shards for each shard its keys, its epoch, and a high watermark of it or 0
   */
  public synchronized void onMap(Frontier shards) {
    earlier = seen(KeySelection.ALL);
    strays.clear();
    long[] carried = new long[shards.spans().size()];
    for (int i = 0; i < carried.length; i++) {
      carried[i] = writeOffset(shards.spans().get(i).keys().start());
    }
    layout = shards;
    answered = new long[carried.length];
    forWrites = carried;
    onDescribed(shards);
  }

  /** Takes the high watermarks of a description of the shards, which may be older than the map. */
  public synchronized void onDescribed(Frontier shards) {
    for (Span span : shards.spans()) {
      int index = layout.indexOf(span.keys().start());
      if (index >= 0 && boundAt(index).shard() == span.bound().shard()) {
        forWrites[index] = Math.max(forWrites[index], span.bound().offset());
      }
    }
  }

  /** Takes a high watermark from an answer that concerns no keys. */
  public synchronized void onDescribed(int shard, long epoch, long offset) {
    for (int index = 0; index < forWrites.length; index++) {
      if (boundAt(index).shard() == shard && epoch <= boundAt(index).epoch()) {
        forWrites[index] = Math.max(forWrites[index], offset); // the log has only grown since
      }
    }
  }

  /** Notes the answer to a request for one key. */
  public synchronized void onAnswer(Key key, int shard, long epoch, long offset) {
    int index = layout.indexOf(key);
    if (isAt(index, shard, epoch)) {
      raise(index, offset);
    } else {
      addStray(new Span(Range.only(key), new Bound(shard, epoch, offset)));
      onDescribed(shard, epoch, offset);
    }
  }

  /** Notes an answer that names its keys. */
  public synchronized void onAnswer(Span span) {
    Bound bound = span.bound();
    int index = layout.indexOf(span.keys().start());
    if (isAt(index, bound.shard(), bound.epoch())
        && layout.spans().get(index).keys().and(span.keys()).equals(span.keys())) {
      raise(index, bound.offset());
    } else if (!span.keys().isEmpty()) {
      addStray(span);
    }
  }

  private boolean isAt(int index, int shard, long epoch) {
    return index >= 0 && boundAt(index).shard() == shard && boundAt(index).epoch() == epoch;
  }

  private Bound boundAt(int index) {
    return layout.spans().get(index).bound();
  }

  private void raise(int index, long offset) {
    answered[index] = Math.max(answered[index], offset);
    forWrites[index] = Math.max(forWrites[index], offset);
  }

  /**
   * Adds an answer to the {@link #strays}, and joins it with an earlier one of the same shard and
   * epoch. A shard is a key range, so if it has two keys in one epoch, it also has all keys between
   * them.
   */
  private void addStray(Span span) {
    for (int i = 0; i < strays.size(); i++) {
      Span old = strays.get(i);
      if (old.bound().shard() == span.bound().shard()
          && old.bound().epoch() == span.bound().epoch()) {
        strays.set(i, new Span(old.keys().hull(span.keys()), old.bound().latest(span.bound())));
        return;
      }
    }
    strays.add(span);
  }

  /** Returns how far the client has seen these keys. A session read must see at least as much. */
  public synchronized Frontier seen(KeySelection keys) {
    List<Span> current = new ArrayList<>();
    int next = 0;
    for (Range range : keys.ranges()) {
      next = Math.max(next, layout.firstEndingAfter(range.start()));
      for (; next < answered.length && layout.spans().get(next).keys().overlaps(range); next++) {
        if (answered[next] > 0) {
          Bound bound = new Bound(boundAt(next).shard(), boundAt(next).epoch(), answered[next]);
          current.add(new Span(layout.spans().get(next).keys(), bound));
        }
      }
    }
    Frontier seen = earlier.within(keys).advance(Frontier.of(current).within(keys));
    for (Span stray : strays) {
      seen = seen.advance(Frontier.of(stray.keys(), stray.bound()).within(keys));
    }
    return seen;
  }

  /**
   * Returns the high watermark to send with a new write of this key; 0 if none is known. An offset
   * that is too small is safe: the leader may refuse the write, but never applies it twice.
   */
  public synchronized long writeOffset(Key key) {
    int index = layout.indexOf(key);
    return index < 0 ? 0 : forWrites[index];
  }

  /**
   * Forgets the offset of a write id after the leader refused it. The leader does that if the
   * offset is older than the write ids that it remembers, or beyond the log of a node that was
   * restored from a backup.
   *
   * @return false if the client has seen another offset since
   */
  public synchronized boolean forgetWriteOffset(Key key, long refused) {
    int index = layout.indexOf(key);
    if (index < 0 || forWrites[index] != refused) {
      return false;
    }
    forWrites[index] = 0;
    return true;
  }
}
