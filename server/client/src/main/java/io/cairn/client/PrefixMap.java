package io.cairn.client;

import static io.cairn.client.ConsistencyLevel.STRONG;
import static java.util.Objects.requireNonNull;

import com.google.common.collect.ForwardingCollection;
import com.google.common.collect.Iterators;
import com.google.common.primitives.Bytes;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Set;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.concurrent.ConcurrentMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The keys with a prefix as a map. {@link DistributedKVStore#map} has its rules. */
final class PrefixMap<K, V> extends AbstractMap<K, V> implements ConcurrentMap<K, V> {

  /** Iterators read pages, because nobody closes them. The first is small: few read on. */
  private static final int FIRST_PAGE = 16;

  private static final int LARGEST_PAGE = 4_096;
  private static final int PAGE_BYTES = 4 << 20;

  private final CairnClient client;
  private final byte[] prefix;
  private final ScanOptions all;
  private final Codec<K> keys;
  private final Codec<V> values;
  private final WriteOption[] options;

  PrefixMap(
      CairnClient client, byte[] prefix, Codec<K> keys, Codec<V> values, WriteOption[] options) {
    WriteOptions.ofStrong(options);
    this.client = client;
    this.prefix = prefix;
    this.all = ScanOptions.in(KeyRange.prefix(prefix)).at(STRONG);
    this.keys = requireNonNull(keys);
    this.values = requireNonNull(values);
    this.options =
        Stream.concat(Stream.of(STRONG), Stream.of(options).filter(each -> each != STRONG))
            .toArray(WriteOption[]::new);
  }

  @SuppressWarnings("unchecked") // for another type the codec throws a ClassCastException
  private byte[] stored(Object key) {
    return Bytes.concat(prefix, keys.encode((K) requireNonNull(key)));
  }

  private K keyOf(byte[] stored) {
    return keys.decode(Arrays.copyOfRange(stored, prefix.length, stored.length));
  }

  private byte[] bytes(V value) {
    return values.encode(requireNonNull(value));
  }

  private @Nullable V valueOrNull(byte @Nullable [] bytes) {
    return bytes == null ? null : values.decode(bytes);
  }

  // Reads

  @Override
  public @Nullable V get(Object key) {
    VersionedValue found = client.get(stored(key), STRONG);
    return found == null ? null : values.decode(found.value());
  }

  @Override
  public boolean containsKey(Object key) {
    return client.exists(stored(key), STRONG);
  }

  @Override
  public boolean containsValue(Object value) {
    requireNonNull(value);
    return Iterators.any(new Entries(), entry -> Objects.deepEquals(entry.getValue(), value));
  }

  @Override
  public int size() {
    try (CloseableIterator<byte[]> each = client.keys(all)) {
      return Iterators.size(each);
    }
  }

  @Override
  public boolean isEmpty() {
    try (CloseableIterator<byte[]> first = client.keys(all.limit(1))) {
      return !first.hasNext();
    }
  }

  // Writes

  @Override
  public @Nullable V put(K key, V value) {
    byte[] bytes = bytes(value);
    return valueOrNull(client.getAndPut(stored(key), bytes, options));
  }

  @Override
  public void putAll(Map<? extends K, ? extends V> entries) {
    entries.forEach((key, value) -> client.put(stored(key), bytes(value), options));
  }

  @Override
  public @Nullable V remove(Object key) {
    return valueOrNull(client.getAndDelete(stored(key)));
  }

  @Override
  public void clear() {
    client.clear(all.range(), STRONG);
  }

  @Override
  public @Nullable V putIfAbsent(K key, V value) {
    requireNonNull(value);
    return update(key, old -> old == null ? Outcome.write(value, null) : Outcome.leave(old));
  }

  @Override
  public @Nullable V replace(K key, V value) {
    requireNonNull(value);
    return update(key, old -> old == null ? Outcome.leave(null) : Outcome.write(value, old));
  }

  @Override
  public boolean replace(K key, V expected, V value) {
    return swap(key, requireNonNull(expected), requireNonNull(value));
  }

  @Override
  public boolean remove(Object key, @Nullable Object expected) {
    return expected != null && swap(key, expected, null);
  }

  /** Compares the decoded values, because equal values need not have equal bytes. */
  private boolean swap(Object key, Object expected, @Nullable V value) {
    return update(
            key,
            old ->
                Objects.deepEquals(old, expected) ? Outcome.write(value, old) : Outcome.leave(null))
        != null;
  }

  @Override
  public @Nullable V compute(
      K key, BiFunction<? super K, ? super @Nullable V, ? extends @Nullable V> function) {
    requireNonNull(function);
    return change(key, old -> function.apply(key, old));
  }

  @Override
  public @Nullable V computeIfPresent(
      K key, BiFunction<? super K, ? super V, ? extends @Nullable V> function) {
    requireNonNull(function);
    return change(key, old -> old == null ? null : function.apply(key, old));
  }

  @Override
  public @Nullable V merge(
      K key, V value, BiFunction<? super V, ? super V, ? extends @Nullable V> function) {
    requireNonNull(value);
    requireNonNull(function);
    return change(key, old -> old == null ? value : function.apply(old, value));
  }

  private @Nullable V change(K key, UnaryOperator<@Nullable V> function) {
    return update(
        key,
        old -> {
          V value = function.apply(old);
          return old == null && value == null ? Outcome.leave(null) : Outcome.write(value, value);
        });
  }

  /**
   * The decision about a key, after its value was read.
   *
   * @param value the new value; null to delete the key
   * @param result for the caller of the map
   */
  private record Outcome<V>(boolean writes, @Nullable V value, @Nullable V result) {

    static <V> Outcome<V> write(@Nullable V value, @Nullable V result) {
      return new Outcome<>(true, value, result);
    }

    static <V> Outcome<V> leave(@Nullable V result) {
      return new Outcome<>(false, null, result);
    }
  }

  private @Nullable V update(Object key, Function<@Nullable V, Outcome<V>> decide) {
    byte[] stored = stored(key);
    return client.transact(
            transaction -> {
              Outcome<V> outcome = decide.apply(valueOrNull(transaction.get(stored)));
              if (outcome.value != null) {
                transaction.put(stored, bytes(outcome.value), options);
              } else if (outcome.writes) {
                transaction.delete(stored);
              }
              return outcome;
            })
        .result;
  }

  // Views. The size may change during a stream, so their spliterators promise none.

  private static <T> Spliterator<T> unsized(Iterator<T> iterator) {
    return Spliterators.spliteratorUnknownSize(
        iterator, Spliterator.CONCURRENT | Spliterator.NONNULL | Spliterator.ORDERED);
  }

  /** The parts that the sets of keys and of entries share. */
  private abstract class View<T> extends AbstractSet<T> {

    @Override
    public int size() {
      return PrefixMap.this.size();
    }

    @Override
    public boolean isEmpty() {
      return PrefixMap.this.isEmpty();
    }

    @Override
    public void clear() {
      PrefixMap.this.clear();
    }

    @Override
    public Spliterator<T> spliterator() {
      return unsized(iterator());
    }
  }

  @Override
  public Set<K> keySet() {
    return new View<>() {
      @Override
      public Iterator<K> iterator() {
        return Iterators.transform(new Entries(), Entry::getKey);
      }

      @Override
      public boolean contains(Object key) {
        return containsKey(key);
      }

      @Override
      public boolean remove(Object key) {
        return client.deleteIf(stored(key), Condition.present()).done();
      }
    };
  }

  @Override
  public Set<Entry<K, V>> entrySet() {
    return new View<>() {
      @Override
      public Iterator<Entry<K, V>> iterator() {
        return new Entries();
      }

      @Override
      public boolean contains(Object other) {
        return other instanceof Entry<?, ?> entry
            && entry.getValue() != null
            && Objects.deepEquals(get(entry.getKey()), entry.getValue());
      }

      @Override
      public boolean remove(Object other) {
        return other instanceof Entry<?, ?> entry
            && PrefixMap.this.remove(entry.getKey(), entry.getValue());
      }
    };
  }

  @Override
  public Collection<V> values() {
    Collection<V> plain = super.values();
    return new ForwardingCollection<>() {
      @Override
      protected Collection<V> delegate() {
        return plain;
      }

      @Override
      public Spliterator<V> spliterator() {
        return unsized(iterator());
      }
    };
  }

  /** Reads the entries in the order of their stored keys, a page at a time. */
  private final class Entries implements Iterator<Entry<K, V>> {

    private Iterator<KeyValue> page = List.<KeyValue>of().iterator();
    private int pageSize = FIRST_PAGE;
    private boolean isLastPage;
    private byte[] lastKey = new byte[0];
    private boolean mayRemove;

    @Override
    public boolean hasNext() {
      if (!page.hasNext() && !isLastPage) {
        List<KeyValue> entries = new ArrayList<>();
        long bytes = 0;
        try (CloseableIterator<KeyValue> scan = client.scan(all.after(lastKey).limit(pageSize))) {
          while (bytes < PAGE_BYTES && scan.hasNext()) {
            KeyValue entry = scan.next();
            entries.add(entry);
            bytes += entry.key().length + entry.value().value().length;
          }
        }
        isLastPage = bytes < PAGE_BYTES && entries.size() < pageSize;
        pageSize = Math.min(LARGEST_PAGE, bytes < PAGE_BYTES ? 4 * pageSize : entries.size());
        page = entries.iterator();
      }
      return page.hasNext();
    }

    @Override
    public Entry<K, V> next() {
      if (!hasNext()) {
        throw new NoSuchElementException();
      }
      KeyValue found = page.next();
      lastKey = found.key();
      mayRemove = true;
      return new SimpleEntry<>(keyOf(found.key()), values.decode(found.value().value())) {
        @Override
        public V setValue(V value) {
          client.put(found.key(), bytes(value), options);
          return super.setValue(value);
        }
      };
    }

    @Override
    public void remove() {
      if (!mayRemove) {
        throw new IllegalStateException("call next() before each remove()");
      }
      mayRemove = false;
      client.delete(lastKey, STRONG);
    }
  }
}
