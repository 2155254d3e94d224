package io.cairn.replication.core.position;

import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.BinaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * How far somebody, such as a client, has seen the changes of the keys. It maps key ranges to
 * {@link Bound}s. A bound is an offset in a shard's log, together with that shard and an epoch, and
 * says that every change of those keys below the offset has been seen. Keys outside the ranges were
 * not seen at all. Immutable.
 *
 * <p>For example, a client that has read from two shards may have seen the keys from "a" to "m" up
 * to offset 70, and those from "m" to "z" up to offset 12. The frontier is organised by keys and
 * not by shards, so it stays valid when shards are split or merged.
 */
public final class Frontier {

  /** A range of keys that all have the same bound. */
  public record Span(Range keys, Bound bound) {}

  public static final Frontier EMPTY = new Frontier(List.of());

  /** In key order, none empty, no two overlapping. Neighbours that touch differ in their bounds. */
  private final List<Span> spans;

  private Frontier(List<Span> spans) {
    this.spans = List.copyOf(spans);
  }

  public static Frontier of(Range keys, Bound bound) {
    return of(List.of(new Span(keys, bound)));
  }

  /**
   * Returns the frontier of these spans, which may come in any order.
   *
   * @throws IllegalArgumentException if two of them overlap
   */
  public static Frontier of(List<Span> spans) {
    List<Span> sorted = new ArrayList<>(spans);
    sorted.removeIf(span -> span.keys.isEmpty());
    sorted.sort(Comparator.comparing(span -> span.keys.start()));
    List<Span> joined = new ArrayList<>();
    for (Span span : sorted) {
      Span last = joined.isEmpty() ? null : joined.getLast();
      if (last != null && last.keys.contains(span.keys.start())) {
        throw new IllegalArgumentException("two ranges have the key " + span.keys.start());
      }
      if (last != null
          && last.keys.end().equals(span.keys.start())
          && last.bound.equals(span.bound)) {
        joined.set(
            joined.size() - 1, new Span(new Range(last.keys.start(), span.keys.end()), span.bound));
      } else {
        joined.add(span);
      }
    }
    return new Frontier(joined);
  }

  /** Returns the spans in key order. */
  public List<Span> spans() {
    return spans;
  }

  /** Returns the keys that have a bound. */
  public KeySelection keys() {
    return KeySelection.of(spans.stream().map(Span::keys).toList());
  }

  public @Nullable Bound boundOrNull(Key key) {
    int index = indexOf(key);
    return index < 0 ? null : spans.get(index).bound;
  }

  /** Returns the index of the span that has the key; -1 if there is none. */
  int indexOf(Key key) {
    int index = firstEndingAfter(key);
    return index < spans.size() && spans.get(index).keys.start().compareTo(key) <= 0 ? index : -1;
  }

  /** Returns the index of the span that has the key, or else of the next span. */
  int firstEndingAfter(Key key) {
    int low = 0;
    int high = spans.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      Key end = spans.get(middle).keys.end();
      if (end.length() > 0 && end.compareTo(key) <= 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /** Returns the part of this frontier that concerns these keys. */
  public Frontier within(KeySelection keys) {
    List<Span> parts = new ArrayList<>();
    keys.ranges().forEach(range -> parts.addAll(within(range)));
    return new Frontier(parts);
  }

  private List<Span> within(Range range) {
    List<Span> parts = new ArrayList<>();
    for (int i = firstEndingAfter(range.start()); i < spans.size(); i++) {
      Range common = spans.get(i).keys.and(range);
      if (common.isEmpty()) {
        break;
      }
      parts.add(new Span(common, spans.get(i).bound));
    }
    return parts;
  }

  /** Returns a frontier that has, for each key, the {@linkplain Bound#latest latest} bound. */
  public Frontier advance(Frontier other) {
    return combine(other, Bound::latest);
  }

  /** Returns this frontier with the bounds of the other one, wherever that has any. */
  public Frontier with(Frontier other) {
    return combine(other, (mine, theirs) -> theirs);
  }

  /**
   * Returns a frontier with the keys of both.
   *
   * @param rule chooses the bound of a key that both have, from this one's and the other's
   */
  public Frontier combine(Frontier other, BinaryOperator<Bound> rule) {
    if (spans.isEmpty() || other.spans.isEmpty()) {
      return spans.isEmpty() ? other : this;
    }
    List<Span> all = new ArrayList<>(within(other.gaps()).spans);
    all.addAll(other.within(gaps()).spans);
    for (Span theirs : other.spans) {
      for (Span mine : within(theirs.keys)) {
        all.add(new Span(mine.keys, rule.apply(mine.bound, theirs.bound)));
      }
    }
    return of(all);
  }

  /** Returns the keys that have no bound. */
  private KeySelection gaps() {
    return KeySelection.ALL.without(keys());
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Frontier frontier && spans.equals(frontier.spans);
  }

  @Override
  public int hashCode() {
    return spans.hashCode();
  }

  @Override
  public String toString() {
    return spans.toString();
  }
}
