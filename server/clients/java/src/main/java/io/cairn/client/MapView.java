package io.cairn.client;

import static java.util.Objects.requireNonNull;

import com.google.common.collect.Iterators;
import java.util.AbstractCollection;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Set;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The base class of the key, value and entry views of a {@link PrefixMap}. The views hold no data:
 * an iteration reads from the cluster, and a removal deletes from it.
 */
abstract class MapView<T> extends AbstractCollection<T> {

  /**
   * An element as it was read.
   *
   * @param value decodes the element, which may fail
   * @param removal returns false, and removes nothing, if the map no longer has the element
   */
  record Element<T>(byte[] key, Supplier<T> value, BooleanSupplier removal) {}

  private final PrefixMap<?, ?> map;

  MapView(PrefixMap<?, ?> map) {
    this.map = map;
  }

  abstract Iterator<Element<T>> elements();

  /**
   * Returns an element's encoded form, by which decoded copies can be compared even if their class
   * has no {@code equals}. Returns null for an object that the codec cannot encode.
   */
  abstract @Nullable Object formOrNull(@Nullable Object element);

  @Override
  public int size() {
    return map.size();
  }

  @Override
  public boolean isEmpty() {
    return map.isEmpty();
  }

  @Override
  public void clear() {
    map.clear();
  }

  @Override
  public Iterator<T> iterator() {
    Iterator<Element<T>> elements = elements();
    return new Iterator<>() {
      private @Nullable BooleanSupplier removal;

      @Override
      public boolean hasNext() {
        return elements.hasNext();
      }

      @Override
      public T next() {
        if (!hasNext()) {
          throw new NoSuchElementException();
        }
        Element<T> next = elements.next();
        removal = map.removalByIterator(next); // also if it fails to decode
        return next.value.get();
      }

      @Override
      public void remove() {
        if (removal == null) {
          throw new IllegalStateException("call next() before each remove()");
        }
        var _ = removal.getAsBoolean();
        removal = null;
      }
    };
  }

  /** Promises no size, because it may change during a stream. */
  @Override
  public Spliterator<T> spliterator() {
    return Spliterators.spliteratorUnknownSize(
        iterator(),
        Spliterator.CONCURRENT
            | Spliterator.NONNULL
            | Spliterator.ORDERED
            | (this instanceof Set ? Spliterator.DISTINCT : 0));
  }

  @Override
  public Object[] toArray() {
    return copy().toArray();
  }

  @Override
  public <A> A[] toArray(A[] array) {
    return copy().toArray(array);
  }

  /** Reads the map once. The inherited methods would first count its keys. */
  private List<T> copy() {
    List<T> all = new ArrayList<>();
    iterator().forEachRemaining(all::add);
    return all;
  }

  @Override
  public boolean contains(@Nullable Object other) {
    return Iterators.any(iterator(), isIn(List.of(requireNonNull(other)))::test);
  }

  @Override
  public boolean remove(@Nullable Object other) {
    if (other == null) {
      return false;
    }
    Predicate<T> matches = isIn(List.of(other));
    return Iterators.any(
        elements(), each -> matches.test(each.value.get()) && each.removal.getAsBoolean());
  }

  @Override
  public boolean removeIf(Predicate<? super T> filter) {
    requireNonNull(filter);
    boolean removed = false;
    for (Iterator<Element<T>> elements = elements(); elements.hasNext(); ) {
      Element<T> each = elements.next();
      removed |= filter.test(each.value.get()) && each.removal.getAsBoolean();
    }
    return removed;
  }

  @Override
  public boolean removeAll(Collection<?> others) {
    return removeIf(isIn(others));
  }

  @Override
  public boolean retainAll(Collection<?> others) {
    return removeIf(isIn(others).negate());
  }

  /**
   * Returns a test for membership in {@code others}. It also compares encoded forms, because
   * elements are decoded copies, which no collection contains if their class has no {@code equals}.
   */
  private Predicate<T> isIn(Collection<?> others) {
    Set<@Nullable Object> forms = new HashSet<>();
    others.forEach(other -> forms.add(formOrNull(other)));
    forms.remove(null);
    return element -> others.contains(element) || forms.contains(formOrNull(element));
  }

  /** A view whose elements are found by their keys, without a scan. */
  abstract static class Keyed<T> extends MapView<T> implements Set<T> {

    Keyed(PrefixMap<?, ?> map) {
      super(map);
    }

    @Override
    public boolean removeAll(Collection<?> others) {
      boolean removed = false;
      for (Object other : others) {
        removed |= other != null && remove(other);
      }
      return removed;
    }

    @Override
    public boolean equals(@Nullable Object other) {
      return other == this
          || (other instanceof Set<?> set
              && set.size() == size()
              && set.stream().allMatch(each -> each != null && contains(each)));
    }

    @Override
    public int hashCode() {
      return stream().mapToInt(Object::hashCode).sum();
    }
  }
}
