package io.cairn.client;

import static java.util.Map.entry;
import static java.util.Objects.requireNonNull;

import com.google.common.collect.Iterators;
import com.google.common.primitives.Bytes;
import java.time.Duration;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A read-only copy of the keys with a prefix, in this program's memory, which a watch keeps
 * current. See {@link DistributedKVStore#mirror}.
 *
 * <p>Reads never use the network. If the watch loses its place, the mirror loads a new copy in the
 * background, and answers from the old copy until the new one is complete. It also keeps answering
 * during an outage, and {@link #age} tells how old the copy may be. Reads throw an {@link
 * IllegalStateException} once the mirror is closed, and while it cannot be updated for another
 * reason than an outage, for example because it has outgrown its limit.
 *
 * <p>Changes appear one key at a time, also those of a transaction. Iterators go in the order of
 * the encoded keys, and may or may not show changes made meanwhile. Each read decodes its value
 * anew, and throws if the codec does. Thread-safe.
 */
public final class Mirror<K, V> extends AbstractMap<K, V> implements AutoCloseable {

  static final long DEFAULT_MAX_BYTES = 64 << 20;

  private final byte[] prefix;
  private final Codec<K> keys;
  private final Codec<V> values;
  private final MirrorFeed feed;

  Mirror(ClientState client, byte[] prefix, Codec<K> keys, Codec<V> values, long maxBytes) {
    if (maxBytes < 1) {
      throw new IllegalArgumentException("maxBytes must be 1 or more, not " + maxBytes);
    }
    this.prefix = prefix;
    this.keys = requireNonNull(keys);
    this.values = requireNonNull(values);
    feed = MirrorFeed.open(client, prefix, maxBytes);
  }

  /**
   * Returns an upper bound on the staleness: the mirror has every change that was committed at
   * least this long ago. It is a few seconds at most while the mirror keeps up with the leaders,
   * whether or not keys change, and grows otherwise.
   */
  public Duration age() {
    return feed.age();
  }

  /**
   * Returns why the mirror is falling behind; null if nothing has failed since it was last current.
   */
  public @Nullable RuntimeException failureOrNull() {
    return feed.failureOrNull();
  }

  @Override
  public @Nullable V get(Object key) {
    return getOrDefault(key, null);
  }

  @Override
  public @Nullable V getOrDefault(Object key, @Nullable V otherwise) {
    byte[] value = storedOrNull(key);
    return value == null ? otherwise : valueOf(value);
  }

  @Override
  public boolean containsKey(Object key) {
    return storedOrNull(key) != null;
  }

  @SuppressWarnings("unchecked") // the codec throws for a key of another type
  private byte @Nullable [] storedOrNull(Object key) {
    try {
      return feed.entries().get(Bytes.concat(prefix, keys.encode((K) requireNonNull(key))));
    } catch (ClassCastException foreign) {
      return null;
    }
  }

  private K keyOf(byte[] stored) {
    return keys.decode(Arrays.copyOfRange(stored, prefix.length, stored.length));
  }

  private V valueOf(byte[] stored) {
    return values.decode(stored.clone());
  }

  @Override
  public int size() {
    return feed.entries().size();
  }

  @Override
  public Set<K> keySet() {
    return Collections.unmodifiableSet(
        new View<K>(entry -> keyOf(entry.getKey())) {
          @Override
          public boolean contains(Object key) {
            return containsKey(key);
          }
        });
  }

  @Override
  public Collection<V> values() {
    return Collections.unmodifiableCollection(new View<V>(entry -> valueOf(entry.getValue())));
  }

  @Override
  public Set<Entry<K, V>> entrySet() {
    return Collections.unmodifiableSet(
        new View<Entry<K, V>>(
            entry -> Map.entry(keyOf(entry.getKey()), valueOf(entry.getValue()))));
  }

  /** Stops the updates. Closing the store does that too. Closing twice is allowed. */
  @Override
  public void close() {
    feed.close();
  }

  /** One element for each entry. Its streams do not rely on the size, which may change. */
  private class View<T> extends AbstractSet<T> {
    private final Function<Entry<byte[], byte[]>, T> element;

    View(Function<Entry<byte[], byte[]>, T> element) {
      this.element = element;
    }

    @Override
    public Iterator<T> iterator() {
      return Iterators.transform(feed.entries().entrySet().iterator(), element::apply);
    }

    @Override
    public Spliterator<T> spliterator() {
      return Spliterators.spliteratorUnknownSize(
          iterator(), Spliterator.ORDERED | Spliterator.CONCURRENT);
    }

    @Override
    public int size() {
      return Mirror.this.size();
    }
  }
}
