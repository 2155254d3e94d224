package io.cairn.client;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Queue;
import java.util.function.Function;
import java.util.function.ToIntFunction;

/** Reads a range a page at a time, for iterators that nobody closes. */
final class Pages<T> implements Iterator<T> {

  /** The first page is small, because few callers read on. */
  private static final int FIRST_PAGE = 16;

  private static final int LARGEST_PAGE = 4_096;
  private static final int PAGE_BYTES = 4 << 20;

  private final Function<ScanOptions, CloseableIterator<T>> scanner;
  private final Function<T, byte[]> keyOf;
  private final ToIntFunction<T> valueBytes;
  private final Queue<T> page = new ArrayDeque<>();
  private ScanOptions rest;
  private int pageSize = FIRST_PAGE;
  private boolean isLastPage;

  private Pages(
      ScanOptions range,
      Function<ScanOptions, CloseableIterator<T>> scanner,
      Function<T, byte[]> keyOf,
      ToIntFunction<T> valueBytes) {
    this.rest = range;
    this.scanner = scanner;
    this.keyOf = keyOf;
    this.valueBytes = valueBytes;
  }

  static Pages<byte[]> ofKeys(CairnClient client, ScanOptions range) {
    return new Pages<>(range, client::keys, key -> key, key -> 0);
  }

  static Pages<KeyValue> ofEntries(CairnClient client, ScanOptions range) {
    return new Pages<>(range, client::scan, KeyValue::key, entry -> entry.value().value().length);
  }

  @Override
  public boolean hasNext() {
    if (page.isEmpty() && !isLastPage) {
      page.addAll(PrefixMap.call(this::readPage));
    }
    return !page.isEmpty();
  }

  private List<T> readPage() {
    List<T> read = new ArrayList<>();
    long bytes = 0;
    try (CloseableIterator<T> scan = scanner.apply(rest.limit(pageSize))) {
      while (bytes < PAGE_BYTES && scan.hasNext()) {
        T each = scan.next();
        read.add(each);
        bytes += keyOf.apply(each).length + valueBytes.applyAsInt(each);
      }
    }
    isLastPage = bytes < PAGE_BYTES && read.size() < pageSize;
    if (!isLastPage) {
      pageSize = Math.min(LARGEST_PAGE, bytes < PAGE_BYTES ? 4 * pageSize : read.size());
      rest = rest.after(keyOf.apply(read.getLast()));
    }
    return read;
  }

  @Override
  public T next() {
    if (!hasNext()) {
      throw new NoSuchElementException();
    }
    return page.remove();
  }
}
