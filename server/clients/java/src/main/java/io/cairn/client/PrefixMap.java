package io.cairn.client;

import static io.cairn.client.ConsistencyLevel.STRONG;
import static java.util.Objects.requireNonNull;

import com.google.common.collect.Iterators;
import com.google.common.primitives.Bytes;
import com.google.protobuf.ByteString;
import java.util.AbstractMap;
import java.util.Arrays;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentMap;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A map view of the keys with a prefix. {@link DistributedKVStore#map} documents its behaviour.
 *
 * <p>The map holds no data, and all its calls are STRONG. A <i>stored</i> key is the prefix
 * followed by the encoded key. Methods that depend on the old value, such as {@code put} and {@code
 * merge}, run as a transaction on that one key (see {@link #update}).
 */
final class PrefixMap<K, V> extends AbstractMap<K, V> implements ConcurrentMap<K, V> {

  private final CairnClient client;
  private final byte[] prefix;
  private final ScanOptions allKeys;
  private final Codec<K> keys;
  private final Codec<V> values;
  private final WriteOption[] options;
  private final OwnWrites ownWrites = new OwnWrites();
  private final Set<K> keyView = new Keys();
  private final Collection<V> valueView = new Values();
  private final Set<Entry<K, V>> entryView = new Entries();

  PrefixMap(
      CairnClient client, byte[] prefix, Codec<K> keys, Codec<V> values, WriteOption[] options) {
    WriteOptions.ofStrong(options);
    this.client = client;
    this.prefix = prefix;
    this.allKeys = ScanOptions.in(KeyRange.prefix(prefix)).at(STRONG);
    this.keys = requireNonNull(keys);
    this.values = requireNonNull(values);
    this.options =
        Stream.concat(Stream.of(STRONG), Stream.of(options).filter(each -> each != STRONG))
            .toArray(WriteOption[]::new);
  }

  private byte[] stored(K key) {
    return Bytes.concat(prefix, keys.encode(requireNonNull(key)));
  }

  /** Returns null for a key of another type, which the map cannot contain. */
  @SuppressWarnings("unchecked")
  private byte @Nullable [] storedOrNull(@Nullable Object key) {
    try {
      return stored((K) requireNonNull(key));
    } catch (ClassCastException foreign) {
      return null;
    }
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

  /** Returns the class and the encoding of an object; null if the codec does not take it. */
  @SuppressWarnings("unchecked")
  private static <T> @Nullable Object encodedOrNull(Codec<T> codec, @Nullable Object object) {
    try {
      return object == null
          ? null
          : List.of(object.getClass(), ByteString.copyFrom(codec.encode((T) object)));
    } catch (RuntimeException foreign) {
      return null;
    }
  }

  /**
   * True if two values are equal as objects or as bytes. Both tests are needed: equal values may
   * have different encodings, and a value without {@code equals} differs from its own copy.
   */
  private boolean matches(@Nullable V found, Object expected) {
    if (Objects.deepEquals(found, expected)) {
      return true;
    }
    Object form = encodedOrNull(values, found);
    return form != null && form.equals(encodedOrNull(values, expected));
  }

  /**
   * Runs a call with the thread's interrupt flag cleared, and restores the flag afterwards. Other
   * maps ignore an earlier interrupt too, which lets a cancelled task clean up.
   */
  static <T extends @Nullable Object> T call(Supplier<T> call) {
    boolean interrupted = Thread.interrupted();
    try {
      return call.get();
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  // Reads

  @Override
  public @Nullable V get(Object key) {
    byte[] stored = storedOrNull(key);
    VersionedValue found = stored == null ? null : call(() -> client.get(stored, STRONG));
    return found == null ? null : values.decode(found.value());
  }

  @Override
  public boolean containsKey(@Nullable Object key) {
    byte[] stored = storedOrNull(key);
    return stored != null && call(() -> client.exists(stored, STRONG));
  }

  @Override
  public boolean containsValue(Object value) {
    return valueView.contains(value);
  }

  @Override
  public int size() {
    if (keys instanceof DoubleKeys doubles) {
      doubles.requireNoOldKeys(); // one key may be stored twice
    }
    return call(() -> count(allKeys));
  }

  @Override
  public boolean isEmpty() {
    return call(() -> count(allKeys.limit(1))) == 0;
  }

  private int count(ScanOptions range) {
    try (CloseableIterator<byte[]> each = client.keys(range)) {
      return Iterators.size(each);
    }
  }

  // Writes

  @Override
  public @Nullable V put(K key, V value) {
    requireNonNull(value);
    return update(stored(key), old -> Outcome.write(value, old));
  }

  @Override
  public void putAll(Map<? extends K, ? extends V> entries) {
    call(() -> {
      try {
        new PutAll<>(
                client.state(),
                entries.entrySet(),
                entry -> storedForWrite(entry.getKey()),
                entry -> bytes(entry.getValue()).clone(), // a codec may reuse its array
                WriteOptions.ofStrong(options))
            .run();
      } catch (PutAllException failed) {
        throw failed.asSingleFailure();
      }
      return true;
    });
  }

  private byte[] storedForWrite(K key) {
    byte[] stored = stored(key);
    ownWrites.onWrite(stored);
    return stored;
  }

  @Override
  public @Nullable V remove(Object key) {
    byte[] stored = storedOrNull(key);
    return stored == null
        ? null
        : update(stored, old -> old == null ? Outcome.leave(null) : Outcome.write(null, old));
  }

  @Override
  public boolean remove(Object key, @Nullable Object expected) {
    byte[] stored = storedOrNull(key);
    return stored != null && expected != null && swap(stored, expected, null);
  }

  @Override
  public void clear() {
    call(() -> {
      client.clear(allKeys.range(), STRONG);
      return true;
    });
  }

  /** Does not queue behind other threads, because on a busy key it only reads. */
  @Override
  public @Nullable V putIfAbsent(K key, V value) {
    requireNonNull(value);
    byte[] stored = stored(key);
    Function<Transaction, Outcome<V>> work =
        work(stored, old -> old == null ? Outcome.write(value, null) : Outcome.leave(old));
    Function<Transaction, Outcome<V>> atOnce =
        transaction -> {
          transaction.getAtOnce(stored);
          return work.apply(transaction);
        };
    return call(() -> client.transact(atOnce)).result;
  }

  @Override
  public @Nullable V replace(K key, V value) {
    requireNonNull(value);
    return update(
        stored(key), old -> old == null ? Outcome.leave(null) : Outcome.write(value, old));
  }

  @Override
  public boolean replace(K key, V expected, V value) {
    return swap(stored(key), requireNonNull(expected), requireNonNull(value));
  }

  private boolean swap(byte[] stored, Object expected, @Nullable V value) {
    return update(
            stored, old -> matches(old, expected) ? Outcome.write(value, old) : Outcome.leave(null))
        != null;
  }

  /** The inherited method never ends if the function changes its argument. */
  @Override
  public void replaceAll(BiFunction<? super K, ? super V, ? extends V> function) {
    requireNonNull(function);
    for (K key : keyView) {
      computeIfPresent(key, function.andThen(Objects::requireNonNull));
    }
  }

  @Override
  public @Nullable V computeIfAbsent(K key, Function<? super K, ? extends @Nullable V> function) {
    requireNonNull(function);
    V found = get(key); // a plain read does not queue behind other threads
    return found != null
        ? found
        : update(
            stored(key),
            old -> {
              V value = old == null ? function.apply(key) : null;
              return value == null ? Outcome.leave(old) : Outcome.write(value, value);
            });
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
    requireNonNull(function);
    byte[] given = bytes(value); // each run gets a copy, because the function may change it
    return change(
        key, old -> old == null ? value : function.apply(old, values.decode(given.clone())));
  }

  private @Nullable V change(K key, UnaryOperator<@Nullable V> function) {
    return update(
        stored(key),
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

  /**
   * Reads a key, and writes what {@code decide} returns, in one transaction. The client's threads
   * take turns on the key, and {@code decide} runs again after a conflict.
   */
  private @Nullable V update(byte[] stored, Function<@Nullable V, Outcome<V>> decide) {
    Outcome<V> outcome = call(() -> client.transactOn(stored, work(stored, decide)));
    if (outcome.writes) {
      ownWrites.onWrite(stored);
    }
    return outcome.result;
  }

  private Function<Transaction, Outcome<V>> work(
      byte[] stored, Function<@Nullable V, Outcome<V>> decide) {
    return transaction -> {
      Outcome<V> outcome = decide.apply(valueOrNull(transaction.get(stored)));
      if (outcome.value != null) {
        transaction.put(stored, bytes(outcome.value), options);
      } else if (outcome.writes) {
        transaction.delete(stored);
      }
      return outcome;
    };
  }

  private boolean deleteIf(byte[] stored, Condition condition) {
    return call(() -> client.deleteIf(stored, condition)).done();
  }

  // Views

  @Override
  public Set<K> keySet() {
    return keyView;
  }

  @Override
  public Collection<V> values() {
    return valueView;
  }

  @Override
  public Set<Entry<K, V>> entrySet() {
    return entryView;
  }

  /**
   * Returns the action of an iterator's {@code remove()}. If this thread has written the key since
   * the iterator returned it, the key is deleted whatever its value is (see {@link OwnWrites}).
   */
  BooleanSupplier removalByIterator(MapView.Element<?> element) {
    BooleanSupplier isRewritten = ownWrites.watch(element.key());
    return () ->
        isRewritten.getAsBoolean()
            ? deleteIf(element.key(), Condition.present())
            : element.removal().getAsBoolean();
  }

  /** Reads no values, so it can remove those that the codec no longer understands. */
  private final class Keys extends MapView.Keyed<K> {

    Keys() {
      super(PrefixMap.this);
    }

    @Override
    Iterator<Element<K>> elements() {
      return Iterators.transform(
          Pages.ofKeys(client, allKeys),
          stored ->
              new Element<>(
                  stored, () -> keyOf(stored), () -> deleteIf(stored, Condition.present())));
    }

    @Override
    @Nullable Object formOrNull(@Nullable Object key) {
      return encodedOrNull(keys, key);
    }

    @Override
    public boolean contains(@Nullable Object key) {
      return containsKey(key);
    }

    @Override
    public boolean remove(@Nullable Object key) {
      byte[] stored = storedOrNull(key);
      return stored != null && deleteIf(stored, Condition.present());
    }
  }

  private final class Values extends MapView<V> {

    Values() {
      super(PrefixMap.this);
    }

    @Override
    Iterator<Element<V>> elements() {
      return Iterators.transform(
          entries(), entry -> new Element<>(entry.storedKey, entry::value, entry::remove));
    }

    @Override
    @Nullable Object formOrNull(@Nullable Object value) {
      return encodedOrNull(values, value);
    }
  }

  private final class Entries extends MapView.Keyed<Entry<K, V>> {

    Entries() {
      super(PrefixMap.this);
    }

    @Override
    Iterator<Element<Entry<K, V>>> elements() {
      return Iterators.transform(
          entries(), entry -> new Element<>(entry.storedKey, entry::decoded, entry::remove));
    }

    @Override
    @Nullable Object formOrNull(@Nullable Object other) {
      if (!(other instanceof Entry<?, ?> entry)) {
        return null;
      }
      Object key = encodedOrNull(keys, entry.getKey());
      Object value = encodedOrNull(values, entry.getValue());
      return key == null || value == null ? null : List.of(key, value);
    }

    @Override
    public boolean contains(@Nullable Object other) {
      return other instanceof Entry<?, ?> entry
          && entry.getKey() != null
          && entry.getValue() != null
          && matches(get(entry.getKey()), entry.getValue());
    }

    @Override
    public boolean remove(@Nullable Object other) {
      return other instanceof Entry<?, ?> entry
          && entry.getKey() != null
          && PrefixMap.this.remove(entry.getKey(), entry.getValue());
    }
  }

  private Iterator<StoredEntry> entries() {
    return Iterators.transform(Pages.ofEntries(client, allKeys), StoredEntry::new);
  }

  /** The bytes of an entry. A removal compares them, because the decoded value may be mutable. */
  private final class StoredEntry {

    private final byte[] storedKey;
    private byte[] storedValue;

    StoredEntry(KeyValue found) {
      storedKey = found.key();
      storedValue = found.value().value();
    }

    V value() {
      return values.decode(storedValue.clone());
    }

    Entry<K, V> decoded() {
      return new SimpleEntry<>(keyOf(storedKey), value()) {
        @Override
        public V setValue(V value) {
          byte[] bytes = bytes(value);
          call(() -> client.put(storedKey, bytes, options));
          storedValue = bytes;
          return super.setValue(value);
        }
      };
    }

    boolean remove() {
      return deleteIf(storedKey, Condition.value(storedValue));
    }
  }
}
