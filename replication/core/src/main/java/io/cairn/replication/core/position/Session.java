package io.cairn.replication.core.position;

import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import java.util.ArrayList;
import java.util.List;

/**
 * Tracks how far one client has seen each key range, as a {@link Frontier} that every answer
 * advances. A session read sends this position, so that it sees no older data. A write id carries
 * an offset from it, from which the leader can tell whether its retry window would cover an earlier
 * attempt. Thread-safe.
 *
 * <p>Most answers name only a shard, an epoch and an offset. A shard's keys change only with its
 * epoch. So if the client's shard map has the shard in that epoch, the offset holds for all its
 * keys in the map, and recording it allocates nothing. Otherwise it holds only for the keys that
 * were asked for. A <i>description</i> is a node's list of the shards, with their high watermarks.
 */
public final class Session {

  /** The shards of the client's map: keys, epoch, and the high watermark in their description. */
  private Frontier layout = Frontier.EMPTY;

  /** For each span of the layout, the largest offset in its answers; 0 for none. */
  private long[] answered = new long[0];

  /** For each span of the layout, the offset for write ids. Descriptions raise it too. */
  private long[] forWrites = new long[0];

  /** The answers that do not match the client's shard map, one span for each shard and epoch. */
  private final List<Span> strays = new ArrayList<>();

  /** The answers from before this layout. */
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

  /** A shard that has two keys in one epoch has all keys between them, so one span is enough. */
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

  /** Returns the offset for the id of a new write of this key. One that is too small is safe. */
  public synchronized long writeOffset(Key key) {
    int index = layout.indexOf(key);
    return index < 0 ? 0 : forWrites[index];
  }

  /**
   * Forgets the offset of a write id after the leader refused it. It is too old, or beyond the log
   * of a node that was restored from a backup.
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
