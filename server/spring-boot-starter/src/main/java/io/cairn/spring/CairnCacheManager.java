package io.cairn.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.client.CairnClient;
import io.cairn.client.Codec;
import java.net.URLEncoder;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;

/**
 * Spring's caches in Cairn, shared by all instances of a program. An entry has the key {@code
 * PREFIX NAME/KEY}, if its key is text or a number; other keys are hashed. All calls are STRONG, so
 * no instance sees an entry after its eviction is confirmed. Cairn never drops entries to make
 * room: give them a time to live.
 */
public final class CairnCacheManager implements CacheManager, DisposableBean {

  static final Duration DEADLINE = Duration.ofSeconds(2);

  private final CairnClient client;
  private final String prefix;
  private final Function<String, Duration> timeToLive;
  private final Codec<Object> values;
  private final Duration deadline;
  private final Map<String, CairnCache> caches = new ConcurrentHashMap<>();

  /**
   * Stores the values by Java's serialization. It reads the JDK's value classes, and those that
   * this process has cached itself; an entry of any other class is a miss.
   *
   * @param timeToLive for the name of a cache; zero for no expiry
   */
  public CairnCacheManager(
      CairnClient client, String prefix, Function<String, Duration> timeToLive) {
    this(client, prefix, timeToLive, serialization());
  }

  /**
   * Stores the values in another form.
   *
   * @param values must not give an empty array, which stands for a cached null
   */
  public CairnCacheManager(
      CairnClient client,
      String prefix,
      Function<String, Duration> timeToLive,
      Codec<Object> values) {
    this(client, prefix, timeToLive, values, DEADLINE);
  }

  /**
   * Waits for the store for another time than 2 s.
   *
   * @param deadline after this time a read is a miss, a put returns, and an eviction throws
   */
  public CairnCacheManager(
      CairnClient client,
      String prefix,
      Function<String, Duration> timeToLive,
      Codec<Object> values,
      Duration deadline) {
    if (deadline.isNegative() || deadline.isZero()) {
      throw new IllegalArgumentException("cairn.cache.deadline must be positive.");
    }
    this.deadline = deadline;
    this.client = client;
    this.prefix = prefix;
    this.timeToLive = timeToLive;
    this.values = values;
  }

  static Codec<Object> serialization() {
    return JavaSerialization.ofCaches(List.of());
  }

  @Override
  public Cache getCache(String name) {
    return InvocationCache.forCaller(caches.computeIfAbsent(name, this::newCache));
  }

  private CairnCache newCache(String name) {
    String own = prefix + URLEncoder.encode(name, UTF_8) + "/"; // no name is a prefix of another
    return new CairnCache(name, client, own, timeToLive.apply(name), values, deadline);
  }

  @Override
  public Collection<String> getCacheNames() {
    return Set.copyOf(caches.keySet());
  }

  /** Waits, within the deadline, for the writes whose callers did not wait. */
  @Override
  public void destroy() {
    CompletableFuture<?>[] writes =
        caches.values().stream().map(CairnCache::writesEnded).toArray(CompletableFuture<?>[]::new);
    BlockingCalls.within(deadline, CompletableFuture.allOf(writes))
        .handle((done, late) -> true)
        .join();
  }
}
