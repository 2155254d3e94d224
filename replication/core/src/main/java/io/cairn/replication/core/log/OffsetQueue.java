package io.cairn.replication.core.log;

import io.cairn.replication.core.Invariant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A queue of items that wait until an end offset, such as the high watermark, has passed their
 * offsets. They are added in the order of their offsets. An element costs no allocation, because
 * the queue is a ring that grows.
 */
public final class OffsetQueue<T> {
  private static final int FIRST_CAPACITY = 64;

  private long[] offsets = new long[FIRST_CAPACITY];
  private @Nullable Object[] items = new @Nullable Object[FIRST_CAPACITY];
  private int head;
  private int size;

  public int size() {
    return size;
  }

  /** Appends an item. Its offset must not be below that of the last item. */
  public void add(long offset, T item) {
    if (size == offsets.length) {
      resize(2 * size);
    }
    int mask = offsets.length - 1;
    Invariant.check(
        size == 0 || offsets[head + size - 1 & mask] <= offset,
        "an offset queue is filled in order; offset, size",
        offset,
        size);
    offsets[head + size & mask] = offset;
    items[head + size & mask] = item;
    size++;
  }

  /** True if the first item exists and its offset is below {@code end}. */
  public boolean hasBelow(long end) {
    return size > 0 && offsets[head] < end;
  }

  public long firstOffset() {
    Invariant.check(size > 0, "an empty offset queue has no first offset");
    return offsets[head];
  }

  @SuppressWarnings("unchecked") // only add() fills the items
  public T removeFirst() {
    T item = (T) Invariant.checkPresent(items[head], "an empty offset queue has no first item");
    items[head] = null;
    head = head + 1 & offsets.length - 1;
    size--;
    return item;
  }

  /** Removes the items whose offsets are at least {@code end}, and returns them oldest first. */
  public List<T> removeFrom(long end) {
    int kept = size;
    while (kept > 0 && offsets[head + kept - 1 & offsets.length - 1] >= end) {
      kept--;
    }
    List<T> removed = itemsFrom(kept);
    for (; size > kept; size--) {
      items[head + size - 1 & offsets.length - 1] = null;
    }
    return removed;
  }

  public List<T> toList() {
    return itemsFrom(0);
  }

  @SuppressWarnings("unchecked") // only add() fills the items
  private List<T> itemsFrom(int index) {
    List<T> list = new ArrayList<>(size - index);
    for (int i = index; i < size; i++) {
      list.add((T) Invariant.checkPresent(items[head + i & offsets.length - 1], "an item"));
    }
    return list;
  }

  /** Frees the memory that an earlier burst has left. */
  public void shrink() {
    if (offsets.length > FIRST_CAPACITY && size < offsets.length / 4) {
      resize(Math.max(FIRST_CAPACITY, 2 * Integer.highestOneBit(size)));
    }
  }

  private void resize(int capacity) {
    long[] oldOffsets = offsets;
    @Nullable Object[] oldItems = items;
    int unwrapped = Math.min(size, oldOffsets.length - head);
    offsets = Arrays.copyOfRange(oldOffsets, head, head + capacity);
    items = Arrays.copyOfRange(oldItems, head, head + capacity);
    System.arraycopy(oldOffsets, 0, offsets, unwrapped, size - unwrapped);
    System.arraycopy(oldItems, 0, items, unwrapped, size - unwrapped);
    head = 0;
  }
}
