package io.cairn.replication.core.record;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A set of keys, stored as sorted ranges that neither overlap nor touch. */
public final class KeySelection {

  /**
   * The keys in [start, end).
   *
   * @param end empty for no upper bound
   */
  public record Range(Key start, Key end) {

    /** Returns the range that has only this key. */
    public static Range only(Key key) {
      return new Range(key, Key.of(Arrays.copyOf(key.toByteArray(), key.length() + 1)));
    }

    public boolean isEmpty() {
      return end.length() > 0 && start.compareTo(end) >= 0;
    }

    public boolean contains(Key key) {
      return start.compareTo(key) <= 0 && (end.length() == 0 || key.compareTo(end) < 0);
    }

    public boolean overlaps(Range other) {
      return !and(other).isEmpty();
    }

    /** Returns the keys that both ranges have, which may be none. */
    public Range and(Range other) {
      return new Range(
          start.compareTo(other.start) >= 0 ? start : other.start,
          endsNoLaterThan(other) ? end : other.end);
    }

    /** Returns the smallest range that contains both. */
    public Range hull(Range other) {
      return new Range(
          start.compareTo(other.start) <= 0 ? start : other.start,
          endsNoLaterThan(other) ? other.end : end);
    }

    private boolean endsNoLaterThan(Range other) {
      return other.end.length() == 0 || (end.length() > 0 && end.compareTo(other.end) <= 0);
    }

    private boolean endsBefore(Key key) {
      return end.length() > 0 && end.compareTo(key) < 0;
    }

    /** True if the range has one key only. */
    public boolean isSingleKey() {
      return end.length() == start.length() + 1
          && end.array()[end.position() + start.length()] == 0
          && new Key(end.array(), end.position(), start.length()).equals(start);
    }
  }

  /** Every key. */
  public static final KeySelection ALL = of(new Range(Key.EMPTY, Key.EMPTY));

  private final List<Range> ranges;

  private KeySelection(List<Range> ranges) {
    this.ranges = List.copyOf(ranges);
  }

  /** Selects the keys of these ranges, which may overlap. Without a range it selects nothing. */
  public static KeySelection of(List<Range> ranges) {
    List<Range> sorted = new ArrayList<>(ranges);
    sorted.removeIf(Range::isEmpty);
    sorted.sort(Comparator.comparing(Range::start));
    List<Range> merged = new ArrayList<>();
    for (Range range : sorted) {
      Range last = merged.isEmpty() ? null : merged.getLast();
      if (last == null || last.endsBefore(range.start())) {
        merged.add(range);
      } else {
        merged.set(merged.size() - 1, last.hull(range));
      }
    }
    return new KeySelection(merged);
  }

  public static KeySelection of(Range range) {
    return of(List.of(range));
  }

  public List<Range> ranges() {
    return ranges;
  }

  public boolean contains(Key key) {
    int low = 0;
    int high = ranges.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (ranges.get(middle).start().compareTo(key) <= 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    if (low == 0) {
      return false;
    }
    Key end = ranges.get(low - 1).end();
    return end.length() == 0 || key.compareTo(end) < 0;
  }

  /** True if the cursor's operation changes one of the keys. */
  public boolean isChangedBy(OperationCursor cursor) {
    return switch (cursor.kind()) {
      case PUT, DELETE -> contains(cursor.key());
      case DELETE_RANGE -> overlaps(cursor.key(), cursor.value());
      case NO_OP, CLOCK, SYSTEM_PUT, SYSTEM_DELETE, KEEP_RANGE, IMPORT -> false;
    };
  }

  /** True if an encoded operation changes one of the keys. */
  public boolean isChangedBy(byte[] operation) {
    return Operation.isRangeDelete(operation)
        ? overlaps(Operation.key(operation), Operation.value(operation))
        : Operation.changesOneKey(operation) && contains(Operation.key(operation));
  }

  /** True if this selection contains every key of the other selection. */
  public boolean containsAll(KeySelection other) {
    return other.ranges.stream().allMatch(this::containsAll);
  }

  private boolean containsAll(Range wanted) {
    return ranges.stream()
        .anyMatch(
            range -> range.start().compareTo(wanted.start()) <= 0 && wanted.endsNoLaterThan(range));
  }

  /** Returns the keys that both have. */
  public KeySelection and(KeySelection other) {
    List<Range> common = new ArrayList<>();
    for (Range one : ranges) {
      for (Range two : other.ranges) {
        common.add(one.and(two));
      }
    }
    return of(common);
  }

  /** Returns the selected keys at or after {@code first}; none if it is null. */
  public KeySelection from(@Nullable Key first) {
    return and(of(first == null ? List.of() : List.of(new Range(first, Key.EMPTY))));
  }

  /** Returns the keys that either selection contains. */
  public KeySelection or(KeySelection other) {
    List<Range> all = new ArrayList<>(ranges);
    all.addAll(other.ranges);
    return of(all);
  }

  /** Returns the keys of this selection that are not in the other selection. */
  public KeySelection without(KeySelection other) {
    List<Range> others = new ArrayList<>();
    Key start = Key.EMPTY;
    for (Range range : other.ranges) {
      if (range.start().length() > 0) {
        others.add(new Range(start, range.start()));
      }
      start = range.end();
      if (start.length() == 0) {
        return and(of(others));
      }
    }
    others.add(new Range(start, Key.EMPTY));
    return and(of(others));
  }

  /** True if both have the same keys. */
  public boolean isSameAs(KeySelection other) {
    return ranges.equals(other.ranges);
  }

  public boolean isEmpty() {
    return ranges.isEmpty();
  }

  /**
   * Returns the keys that the shard has from this record on, or null if the record does not set the
   * shard's range.
   */
  public static @Nullable Range keptOrNull(LogRecord record) {
    if (record.type() == LogRecord.Type.EPOCH_START) {
      OperationCursor cursor = new OperationCursor().wrap(record);
      while (cursor.next()) {
        if (cursor.kind() == Operation.Kind.KEEP_RANGE) {
          return new Range(cursor.key(), cursor.value());
        }
      }
    }
    return null;
  }

  /** True if the two selections may have a key in common. */
  public boolean overlaps(KeySelection other) {
    return other.ranges.stream().anyMatch(range -> overlaps(range.start(), range.end()));
  }

  /**
   * True if this selection contains a key of the range [start, end).
   *
   * @param end empty for no upper bound
   */
  private boolean overlaps(Key start, Key end) {
    for (Range range : ranges) {
      boolean beginsBefore = end.length() == 0 || range.start().compareTo(end) < 0;
      boolean endsBehind = range.end().length() == 0 || start.compareTo(range.end()) < 0;
      if (beginsBefore && endsBehind) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns the first range that has keys at or after {@code from}, without its keys before {@code
   * from}; null if there is no such range.
   */
  public @Nullable Range restFrom(Key from) {
    for (Range range : ranges) {
      if (range.end().length() == 0 || from.compareTo(range.end()) < 0) {
        return range.start().compareTo(from) >= 0 ? range : new Range(from, range.end());
      }
    }
    return null;
  }
}
