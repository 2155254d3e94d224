package io.cairn.spring;

import static io.cairn.client.ConsistencyLevel.STRONG;

import com.google.common.collect.Interner;
import com.google.common.collect.Interners;
import io.cairn.client.CairnClient;
import io.cairn.client.Codec;
import io.cairn.client.Condition;
import io.cairn.client.KeyRange;
import io.cairn.client.VersionedValue;
import io.cairn.client.WriteOption;
import io.cairn.client.Written;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.support.SimpleValueWrapper;
import org.springframework.util.ClassUtils;

/** One cache of a {@link CairnCacheManager}. */
final class CairnCache implements Cache {

  private final String name;
  private final CairnClient client;
  private final String prefix;
  private final WriteOption[] options;
  private final Codec<Object> values;

  /** One monitor for each key that is being loaded. */
  private final Interner<String> loading = Interners.newWeakInterner();

  CairnCache(
      String name, CairnClient client, String prefix, Duration timeToLive, Codec<Object> values) {
    this.name = name;
    this.client = client;
    this.prefix = prefix;
    this.values = values;
    options =
        timeToLive.isZero()
            ? new WriteOption[] {STRONG}
            : new WriteOption[] {STRONG, WriteOption.expireAfter(timeToLive)};
  }

  @Override
  public String getName() {
    return name;
  }

  @Override
  public Object getNativeCache() {
    return client;
  }

  private String text(Object key) {
    if (ClassUtils.getMethod(key.getClass(), "toString").getDeclaringClass() == Object.class) {
      throw new IllegalArgumentException(
          "A key of the cache "
              + name
              + " needs a toString() that is the same in every process. "
              + key.getClass().getName()
              + " has none.");
    }
    return prefix + key;
  }

  private byte[] stored(Object key) {
    return Codec.TEXT.encode(text(key));
  }

  private byte[] bytes(@Nullable Object value) {
    return value == null ? new byte[0] : values.encode(value);
  }

  private @Nullable ValueWrapper wrapperOrNull(@Nullable VersionedValue found) {
    return found == null
        ? null
        : new SimpleValueWrapper(found.value().length == 0 ? null : values.decode(found.value()));
  }

  @Override
  public @Nullable ValueWrapper get(Object key) {
    return wrapperOrNull(client.get(stored(key), STRONG));
  }

  @Override
  @SuppressWarnings("unchecked")
  public <T> @Nullable T get(Object key, @Nullable Class<T> type) {
    ValueWrapper found = get(key);
    Object value = found == null ? null : found.get();
    if (value != null && type != null && !type.isInstance(value)) {
      throw new IllegalStateException("The cached value is no " + type.getName() + ".");
    }
    return (T) value;
  }

  /** Only one thread of this process loads a missing key. Other processes may load it too. */
  @Override
  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
  public <T> @Nullable T get(Object key, Callable<T> loader) {
    ValueWrapper found = get(key);
    if (found != null) {
      return (T) found.get();
    }
    synchronized (loading.intern(text(key))) {
      found = get(key);
      if (found != null) {
        return (T) found.get();
      }
      T value;
      try {
        value = loader.call();
      } catch (Exception failed) {
        throw new ValueRetrievalException(key, loader, failed);
      }
      put(key, value);
      return value;
    }
  }

  /** Leaves the client's event loop: what follows is the program's code, which may block. */
  @Override
  public CompletableFuture<@Nullable ValueWrapper> retrieve(Object key) {
    return client.async().get(stored(key), STRONG).thenApplyAsync(this::wrapperOrNull);
  }

  @Override
  @SuppressWarnings("unchecked")
  public <T> CompletableFuture<T> retrieve(Object key, Supplier<CompletableFuture<T>> loader) {
    return retrieve(key)
        .thenCompose(
            found ->
                found != null
                    ? CompletableFuture.completedFuture((T) found.get())
                    : loader.get().thenCompose(value -> putAsync(key, value)));
  }

  private <T> CompletableFuture<T> putAsync(Object key, T value) {
    return client.async().put(stored(key), bytes(value), options).thenApplyAsync(version -> value);
  }

  @Override
  public void put(Object key, @Nullable Object value) {
    client.put(stored(key), bytes(value), options);
  }

  @Override
  public @Nullable ValueWrapper putIfAbsent(Object key, @Nullable Object value) {
    Written written;
    do { // the answer to a retry may lack the value that was found
      written = client.putIf(stored(key), bytes(value), Condition.absent(), options);
    } while (!written.done() && written.found() == null);
    return wrapperOrNull(written.found());
  }

  @Override
  public void evict(Object key) {
    client.delete(stored(key), STRONG);
  }

  @Override
  public boolean evictIfPresent(Object key) {
    return client.deleteIf(stored(key), Condition.present()).done();
  }

  @Override
  public void clear() {
    client.clear(KeyRange.prefix(Codec.TEXT.encode(prefix)), STRONG);
  }
}
