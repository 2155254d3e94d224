package io.cairn.spring;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.github.benmanes.caffeine.cache.Caffeine;
import io.cairn.client.CairnClient;
import io.cairn.client.Codec;
import io.cairn.client.DistributedKVStore;
import io.cairn.node.CairnMember;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.MethodDescriptor;
import io.grpc.netty.shaded.io.netty.util.concurrent.FastThreadLocalThread;
import java.io.IOException;
import java.io.InvalidClassException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.lifecycle.AfterContainer;
import net.jqwik.api.lifecycle.BeforeContainer;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.caffeine.CaffeineCacheManager;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.cache.support.NullValue;
import org.springframework.util.FileSystemUtils;

/** The cache against Caffeine's, and with another instance of the program. */
@SuppressWarnings("NullAway.Init")
class CacheProperties {

  private static final Duration PATIENT = Duration.ofMinutes(1);
  private static final List<Object> KEYS = List.of("tea", 7, new SimpleKey("a", 1));
  private static final AtomicInteger CACHES = new AtomicInteger();
  private static Path directory;
  private static CairnMember node;
  private static CairnClient client;
  private static DistributedKVStore store;

  @BeforeContainer
  static void start() throws IOException {
    directory = Files.createTempDirectory("cairn-cache");
    node =
        CairnMember.builder()
            .dataDir(directory)
            .listen("127.0.0.1:0")
            .set("split-keys", "raced/k\u0001x") // between an entry and its note
            .set("log.segment-size", "8MiB")
            .set("log.max-record", "1280KiB")
            .set("limits.max-unapplied", "4MiB")
            .start();
    client = CairnClient.connect("127.0.0.1:" + node.port());
    store = DistributedKVStore.over(client);
  }

  @AfterContainer
  static void stop() throws IOException {
    client.close();
    node.close();
    FileSystemUtils.deleteRecursively(directory);
  }

  private static Cache cache(String name) {
    return cache(name, client, PATIENT);
  }

  private static Cache cache(String name, CairnClient client, Duration deadline) {
    return new CairnCacheManager(
            client, "", any -> Duration.ofHours(1), CairnCacheManager.serialization(), deadline)
        .getCache(name);
  }

  enum Method {
    GET,
    GET_AS,
    LOAD,
    FAILING_LOAD,
    RETRIEVE,
    ASYNC_LOAD,
    FAILING_ASYNC_LOAD,
    LOAD_AROUND_EVICT,
    LOAD_AROUND_PUT,
    PUT,
    PUT_IF_ABSENT,
    EVICT,
    EVICT_IF_PRESENT,
    CLEAR,
    INVALIDATE
  }

  enum Caller {
    PLAIN,
    INTERRUPTED,
    EVENT_LOOP
  }

  record Step(Method method, Object key, boolean isNull, Caller caller) {}

  @Provide
  Arbitrary<List<Step>> steps() {
    return Combinators.combine(
            Arbitraries.of(Method.class),
            Arbitraries.of(KEYS),
            Arbitraries.of(false, true),
            Arbitraries.of(Caller.class))
        .as(Step::new)
        .list()
        .ofSize(20);
  }

  @Property(tries = 25)
  void answersAsCaffeine(@ForAll("steps") List<Step> steps) {
    CaffeineCacheManager caffeine = new CaffeineCacheManager();
    // On another thread, Caffeine would drop a failed load only after its caller has gone on.
    caffeine.setCaffeine(Caffeine.newBuilder().executor(Runnable::run));
    caffeine.setAsyncCacheMode(true);
    Cache model = requireNonNull(caffeine.getCache("model"));
    Cache cache = cache("c" + CACHES.incrementAndGet());
    int number = 0;
    for (Step step : steps) {
      @SuppressWarnings("UnnecessaryStringBuilder") // a value without equals
      Object value = step.isNull ? null : new StringBuilder("v" + number++);
      assertThat(as(step.caller, () -> outcome(cache, step, value)))
          .as("%s", step)
          .isEqualTo(outcome(model, step, value));
    }
    KEYS.forEach(key -> assertThat(shown(cache.get(key))).isEqualTo(shown(model.get(key))));
  }

  private static <T> T as(Caller caller, Supplier<T> call) {
    if (caller == Caller.EVENT_LOOP) {
      return CompletableFuture.supplyAsync(call, task -> new FastThreadLocalThread(task).start())
          .join();
    } else if (caller == Caller.INTERRUPTED) {
      Thread.currentThread().interrupt();
    }
    T result = call.get();
    assertThat(Thread.interrupted()).isEqualTo(caller == Caller.INTERRUPTED);
    return result;
  }

  private static String outcome(Cache cache, Step step, @Nullable Object value) {
    Object key = step.key;
    try {
      return shown(
          switch (step.method) {
            case GET -> cache.get(key);
            case GET_AS ->
                step.isNull ? cache.get(key, String.class) : cache.get(key, CharSequence.class);
            case LOAD -> cache.get(key, () -> value);
            case FAILING_LOAD ->
                cache.get(
                    key,
                    () -> {
                      throw new IOException("planted");
                    });
            case RETRIEVE -> cache.retrieve(key);
            case ASYNC_LOAD -> cache.retrieve(key, () -> completedFuture(value));
            case FAILING_ASYNC_LOAD ->
                cache.retrieve(
                    key, () -> CompletableFuture.failedFuture(new IOException("planted")));
            case LOAD_AROUND_EVICT -> loadAround(cache, key, () -> cache.evict(key));
            case LOAD_AROUND_PUT -> loadAround(cache, key, () -> cache.put(key, value));
            case PUT -> run(() -> cache.put(key, value));
            case PUT_IF_ABSENT -> cache.putIfAbsent(key, value);
            case EVICT -> run(() -> cache.evict(key));
            case EVICT_IF_PRESENT -> cache.evictIfPresent(key);
            case CLEAR -> run(cache::clear);
            case INVALIDATE -> run(cache::invalidate);
          });
    } catch (RuntimeException thrown) {
      return thrown.getClass().getName();
    }
  }

  private static String shown(@Nullable Object result) {
    Object value = result instanceof CompletableFuture<?> future ? future.join() : result;
    return value instanceof Cache.ValueWrapper hit ? "hit " + hit.get() : String.valueOf(value);
  }

  private static boolean run(Runnable call) {
    call.run();
    return true;
  }

  private static Object loadAround(Cache cache, Object key, Runnable writer) {
    CompletableFuture<Boolean> began = new CompletableFuture<>();
    CompletableFuture<Object> load = new CompletableFuture<>();
    CompletableFuture<Object> result =
        cache.retrieve(
            key,
            () -> {
              began.complete(true);
              return load;
            });
    CompletableFuture.anyOf(began, result).join();
    writer.run();
    load.complete("old");
    return result.join();
  }

  @Example
  void aLoadNeverUndoesAnotherInstancesEviction() {
    Cache here = cache("raced");
    Cache there = cache("raced");
    for (Consumer<Cache> evict :
        List.<Consumer<Cache>>of(
            each -> each.evict("k"), each -> each.evictIfPresent("k"), Cache::clear)) {
      here.get("k", () -> run(() -> evict.accept(there)));
      assertThat(here.get("k")).isNull();
      loadAround(
          here,
          "k",
          () -> {
            evict.accept(there);
            assertThat(here.retrieve("k", () -> completedFuture("new")))
                .succeedsWithin(PATIENT)
                .isEqualTo("new");
          });
      assertThat(there.get("k", String.class)).isEqualTo("new");
      there.evict("k");
    }
  }

  @Example
  void manyCallersShareOneLoad() {
    Cache cache = cache("once");
    AtomicInteger loads = new AtomicInteger();
    assertThat(
            Stream.generate(
                    () -> cache.retrieve("a", () -> completedFuture(loads.incrementAndGet())))
                .limit(50)
                .toList())
        .allMatch(each -> each.join() == 1);
    assertThat(
            Stream.generate(() ->
                    CompletableFuture.supplyAsync(
                        () -> cache.get("b", loads::incrementAndGet),
                        task -> new Thread(task).start()))
                .limit(50)
                .toList())
        .allMatch(each -> each.join() == 2);
  }

  @Example
  void writesInTheClientsCallbacksKeepTheirOrder() {
    Cache cache = cache("loop");
    Runnable writes =
        () -> {
          for (String key : List.of("a", "b")) {
            cache.put(key, 1);
            cache.clear();
          }
          cache.put("c", 1);
          cache.evict("c");
          cache.evictIfPresent("d");
          cache.put("d", cache.get("e", () -> 2));
        };
    boolean ran = false;
    while (!ran) { // an early answer runs the callback on this thread
      ran = client.async().status().thenApply(status -> !client.mayBlock() && run(writes)).join();
    }
    assertThat(Stream.of("a", "b", "c", "d").map(key -> cache.get(key, Integer.class)))
        .containsExactly(null, null, null, 2);
  }

  @Example
  void aNumberAndItsTextGetTheirOwnValues() {
    Cache cache = cache("number");
    client.put(
        Codec.TEXT.encode("number/7"),
        CairnCacheManager.serialization().encode("of an earlier release"));
    assertThat(cache.get(7)).isNotNull();
    cache.put(7, "int");
    assertThat(cache.get(7L)).isNull();
    assertThat(cache.get("7", () -> "text")).isEqualTo("text");
    assertThat(cache.get(7, () -> "int")).isEqualTo("int");
  }

  @Example
  void keysOfAnyClassHitExactlyIfTheyAreEqual() {
    List<Object> keys = SampleKeys.all();
    keys.forEach(key -> cache("classes").get(key, () -> keys.indexOf(key)));
    for (Object key : SampleKeys.all()) {
      assertThat(cache("classes").get(key, Integer.class))
          .as("%s", key)
          .isEqualTo(keys.indexOf(key));
    }
  }

  @Example
  void aKeyWhoseNoteWouldBeTooLargeIsNotCached() {
    String key = "k".repeat((64 << 10) - "edge/".length());
    cache("edge").put(key, "value");
    cache("edge").evict(key);
    assertThat(store.count("edge/")).isZero();
  }

  @Example
  void aKeyWhoseTextCannotBeStoredIsCachedAndEvicted() {
    record Unprintable(int id) {
      @Override
      public String toString() {
        throw new IllegalStateException("planted");
      }
    }
    Cache cache = cache("text");
    for (Object key :
        List.of(
            List.of("k".repeat(70_000)),
            List.of("k".repeat(5 << 20)),
            "\uD800",
            new Unprintable(1))) {
      cache.put(key, 1);
      assertThat(cache.get(key, Integer.class)).isOne();
      cache.evict(key);
      assertThat(cache.get(key)).isNull();
    }
  }

  @Example
  void anUnreadableEntryIsAMiss() {
    Cache cache = cache("old");
    List.of("old/a", "old/b").forEach(key -> store.put(key, "of another class"));
    assertThat(cache.get("a")).isNull();
    assertThat(cache.get("a", () -> 1)).isOne();
    assertThat(cache.putIfAbsent("b", NullValue.INSTANCE)).isNull();
    assertThat(Stream.of("a", "b").map(key -> shown(cache.get(key))))
        .containsExactly("hit 1", "hit null");
  }

  @Example
  void anArrayIsNotAllocatedIfItsEntryIsTooShortForIt() {
    byte[] bytes = CairnCacheManager.serialization().encode(new long[0]);
    ByteBuffer.wrap(bytes).putInt(bytes.length - Integer.BYTES, Integer.MAX_VALUE);
    assertThatThrownBy(() -> CairnCacheManager.serialization().decode(bytes))
        .hasRootCauseInstanceOf(InvalidClassException.class);
    List<Object> sparse = List.of(new HashMap<>(Map.of(1, 1)), new byte[100_000], new String[999]);
    cache("arrays").put("k", sparse);
    assertThat(cache("arrays").get("k")).isNotNull();
  }

  /** Fails transactions and clears while told to. Gets still reach the node. */
  private static final class WriteOutage implements ClientInterceptor {
    volatile boolean isOn = true;

    CairnClient connect() {
      return CairnClient.builder()
          .channel(() ->
              Grpc.newChannelBuilder(
                      "127.0.0.1:" + node.port(), InsecureChannelCredentials.create())
                  .intercept(this)
                  .build())
          .pipelining(false)
          .maxAttempts(1)
          .build();
    }

    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(
        MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
      if (isOn && method.getFullMethodName().matches(".*/(Txn|Clear)")) {
        return next.newCall(method, options.withDeadlineAfter(Duration.ofSeconds(-1)));
      }
      return next.newCall(method, options);
    }
  }

  @Example
  void aFailedWriteHidesTheOldEntryAndRemovesItLater() {
    for (Consumer<Cache> write :
        List.<Consumer<Cache>>of(
            each -> each.put("k", "new"), each -> each.evict("k"), Cache::clear)) {
      Cache there = cache("failed");
      there.put("k", "stale");
      WriteOutage outage = new WriteOutage();
      try (CairnClient cutOff = outage.connect()) {
        Cache here = cache("failed", cutOff, PATIENT);
        as(Caller.EVENT_LOOP, () -> run(() -> write.accept(here)));
        assertThat(here.get("k")).isNull();
        assertThat(there.get("k")).isNotNull();
        outage.isOn = false;
        await().until(() -> there.get("k") == null);
        here.put("k", "next");
        assertThat(here.get("k", String.class)).isEqualTo("next");
      }
    }
  }

  @Example
  void failedWritesClearTheCacheOnlyIfTheyAreTooManyToRemember() {
    Cache there = cache("many");
    for (int keys : List.of(3, PendingWrites.MAX_FAILED + 1)) {
      there.put("last", "stale");
      there.put("other", "valid");
      WriteOutage outage = new WriteOutage();
      try (CairnClient cutOff = outage.connect()) {
        Cache here = cache("many", cutOff, PATIENT);
        for (int i = 1; i < keys; i++) {
          here.put("k" + i, i);
        }
        as(Caller.EVENT_LOOP, () -> run(() -> here.evict("last")));
        assertThat(here.get("last")).isNull();
        outage.isOn = false;
        await().until(() -> there.get("last") == null);
        assertThat(there.get("other") != null).isEqualTo(keys == 3);
      }
    }
  }

  @Example
  void aWarningQuotesNoKeyOrValue() {
    RuntimeException fromCodec = new IllegalStateException("at secret", new IOException("secret"));
    assertThat(CacheContent.reasonOf(fromCodec)).contains("IOException").doesNotContain("secret");
    assertThat(
            CacheContent.reasonOf(
                catchThrowable(() -> CairnCacheManager.serialization().encode(Optional.empty()))))
        .contains("java.util.Optional");
    assertThat(CacheContent.reasonOf(catchThrowable(() -> CacheKey.of("", new Object()))))
        .contains("java.lang.Object");
  }

  @Example
  void whatCannotBeStoredIsNotCached() {
    Cache cache = cache("large");
    for (Object value : List.of(new byte[2 << 20], new Object())) {
      cache.put("k", "old");
      cache.put("k", value);
      assertThat(cache.putIfAbsent("k", value)).isNull();
      assertThat(cache.get("k", () -> value)).isSameAs(value);
      assertThat(cache.retrieve("k", () -> completedFuture(value)).join()).isSameAs(value);
    }
    for (Object key : List.of("k".repeat(70_000), new SimpleKey(new Object(), 1))) {
      cache.put(key, 1);
      assertThat(cache.get(key, () -> 2)).isEqualTo(2);
      assertThat(cache.evictIfPresent(key)).isFalse();
    }
    assertThat(store.count("large/")).isZero();
  }

  @Example
  void withoutAStoreReadsMissAndEvictionsFail() throws IOException {
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        CairnClient alone = CairnClient.connect("127.0.0.1:" + silent.getLocalPort())) {
      Cache cache = cache("c", alone, Duration.ofMillis(20));
      cache.put("k", 1);
      assertThat(cache.get("k")).isNull();
      assertThat(cache.get("other", () -> 2)).isEqualTo(2);
      assertThat(cache.retrieve("k", () -> completedFuture(3)).join()).isEqualTo(3);
      assertThatThrownBy(() -> cache.evict("k")).hasMessageContaining("cairn.cache.deadline");
      assertThat(as(Caller.EVENT_LOOP, () -> run(cache::clear))).isTrue();
    }
  }
}
