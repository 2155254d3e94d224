package io.cairn.spring;

import io.cairn.spring.CairnCache.Lookup;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.interceptor.AbstractCacheResolver;

/**
 * A view of a {@link CairnCache} for one caching annotation during one invocation of its method. It
 * remembers the last miss, in order to tell two kinds of put apart.
 *
 * <p>Without {@code sync}, {@code @Cacheable} stores its result with the same {@link #put} as
 * {@code @CachePut}. The first must not overwrite writes that were made while the method ran, and
 * the second must. Spring resolves the caches anew for each annotation and invocation, so in this
 * view a put that follows a miss comes from {@code @Cacheable}. A cache that a program keeps and
 * shares cannot know that.
 */
final class InvocationCache implements Cache {

  private static final StackWalker STACK = StackWalker.getInstance();

  /** The managers that only pass a cache on, and do not keep it. */
  private static final Set<String> FORWARDERS =
      Set.of(
          InvocationCache.class.getName(),
          CairnCacheManager.class.getName(),
          "org.springframework.cache.support.CompositeCacheManager",
          "org.springframework.cache.transaction.TransactionAwareCacheManagerProxy");

  private record Miss(Object key, Lookup lookup) {}

  private final CairnCache cache;
  private final AtomicReference<@Nullable Miss> miss = new AtomicReference<>();

  private InvocationCache(CairnCache cache) {
    this.cache = cache;
  }

  /**
   * Returns a view for one invocation if Spring's resolver is the caller, and else the cache. The
   * resolver of an annotation that names its {@code cacheManager} cannot be replaced, so only the
   * stack tells.
   */
  static Cache forCaller(CairnCache cache) {
    boolean isResolver =
        STACK.walk(frames ->
            frames
                .map(StackWalker.StackFrame::getClassName)
                .dropWhile(FORWARDERS::contains)
                .limit(1)
                .anyMatch(AbstractCacheResolver.class.getName()::equals));
    return isResolver ? new InvocationCache(cache) : cache;
  }

  @Override
  public @Nullable ValueWrapper get(Object key) {
    return remember(key, cache.lookUp(key));
  }

  @Override
  public CompletableFuture<@Nullable ValueWrapper> retrieve(Object key) {
    return cache.lookUpAsync(key).thenApply(lookup -> remember(key, lookup));
  }

  private @Nullable ValueWrapper remember(Object key, Lookup lookup) {
    miss.set(lookup.hit() == null ? new Miss(key, lookup) : null);
    return lookup.hit();
  }

  @Override
  public void put(Object key, @Nullable Object value) {
    Miss last = miss.getAndSet(null);
    if (last != null && last.key.equals(key)) {
      cache.putLoaded(last.lookup, value);
    } else {
      cache.put(key, value);
    }
  }

  @Override
  public String getName() {
    return cache.getName();
  }

  @Override
  public Object getNativeCache() {
    return cache.getNativeCache();
  }

  @Override
  public <T> @Nullable T get(Object key, @Nullable Class<T> type) {
    return cache.get(key, type);
  }

  @Override
  public <T> @Nullable T get(Object key, Callable<T> loader) {
    return cache.get(key, loader);
  }

  @Override
  public <T> CompletableFuture<T> retrieve(Object key, Supplier<CompletableFuture<T>> loader) {
    return cache.retrieve(key, loader);
  }

  @Override
  public @Nullable ValueWrapper putIfAbsent(Object key, @Nullable Object value) {
    return cache.putIfAbsent(key, value);
  }

  @Override
  public void evict(Object key) {
    cache.evict(key);
  }

  @Override
  public boolean evictIfPresent(Object key) {
    return cache.evictIfPresent(key);
  }

  @Override
  public void clear() {
    cache.clear();
  }

  @Override
  public boolean invalidate() {
    return cache.invalidate();
  }
}
