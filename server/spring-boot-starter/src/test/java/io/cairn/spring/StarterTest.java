package io.cairn.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.common.primitives.ImmutableIntArray;
import io.cairn.api.Tokens;
import io.cairn.client.CairnClient;
import io.cairn.client.DistributedKVStore;
import io.cairn.node.CairnMember;
import io.cairn.node.config.Settings;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.ShardDescription;
import java.io.Serializable;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.cache.autoconfigure.CacheManagerCustomizer;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.caffeine.CaffeineCacheManager;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.data.domain.Sort;
import org.springframework.util.SerializationUtils;

/** Two real applications: one with a member, and one that is a client of it. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@SuppressWarnings("NullAway.Init")
class StarterTest {

  private static final Duration HOUR = Duration.ofHours(1);
  private static final AtomicInteger LOADS = new AtomicInteger();

  private ConfigurableApplicationContext member;
  private ConfigurableApplicationContext caller;

  @EnableAutoConfiguration
  @EnableCaching
  @Import(Prices.class)
  static class Application {}

  static class Prices {

    @Cacheable("prices")
    public @Nullable String of(String item) {
      int load = LOADS.incrementAndGet();
      return item.isEmpty() ? null : item + load;
    }

    @Cacheable("prices")
    public CompletableFuture<String> later(String item) {
      return CompletableFuture.completedFuture(item + LOADS.incrementAndGet());
    }

    @Cacheable(value = "prices", sync = true)
    public CompletableFuture<String> laterOnce(String item) {
      return later(item);
    }

    @Cacheable(value = "prices", sync = true)
    public String once(String item) {
      return item + LOADS.incrementAndGet();
    }

    @Cacheable(value = "prices", key = "#p0")
    public String from(String item, Supplier<String> load) {
      return load.get();
    }

    @Cacheable(value = "prices", key = "#p0", cacheManager = "cacheManager")
    public CompletableFuture<String> laterFrom(
        String item, Supplier<CompletableFuture<String>> load) {
      return load.get();
    }

    @CachePut(value = "prices", key = "#p0")
    public String change(String item, String price) {
      return price;
    }

    @CacheEvict("prices")
    public void forget(String item) {}
  }

  private static ConfigurableApplicationContext start(String... properties) {
    SpringApplication application = new SpringApplication(Application.class);
    application.setRegisterShutdownHook(false);
    application.setWebApplicationType(WebApplicationType.NONE);
    return application.run(Stream.of(properties).map(each -> "--" + each).toArray(String[]::new));
  }

  @BeforeAll
  void startBoth(@TempDir Path directory) {
    member =
        start(
            "spring.main.lazy-initialization=true",
            "cairn.cache.deadline=1m",
            "cairn.member.dataDir=" + directory,
            "cairn.member.listen=127.0.0.1:0",
            "cairn.member.split-keys[0]=cache/prices/m",
            "cairn.member.log.disk-reserve=64MiB",
            "cairn.member.log.segment-size=8MiB",
            "cairn.member.log.max-record=1280KiB",
            "cairn.member.limits.max-unapplied=4MiB");
    assertThat(directory).as("a member is never lazy").isNotEmptyDirectory();
    caller =
        start(
            "cairn.endpoints=127.0.0.1:" + member.getBean(CairnMember.class).port(),
            "cairn.consistency=eventual",
            "cairn.cache.deadline=1m",
            "cairn.cache.time-to-live=5h",
            "cairn.cache.trusted-packages=org.springframework.data",
            "cairn.cache.times-to-live.brief=1ms",
            "cairn.cache.times-to-live.lasting=0");
  }

  @AfterAll
  void stopBoth() {
    CairnClient client = caller.getBean(CairnClient.class);
    caller.close();
    member.close();
    assertThat(client.isClosed()).isTrue();
  }

  private long ttlMillis(String key) {
    return requireNonNull(member.getBean(CairnClient.class).get(key.getBytes(UTF_8))).ttlMillis();
  }

  private Cache cache(String name) {
    return requireNonNull(caller.getBean(CacheManager.class).getCache(name));
  }

  @Test
  void bothUseTheSameStore() {
    member.getBean(DistributedKVStore.class).put("greeting", "hello");
    assertThat(caller.getBean(DistributedKVStore.class).get("greeting")).isEqualTo("hello");
    assertThat(caller.getBeanNamesForType(CairnMember.class)).isEmpty();
  }

  @Test
  void oneProgramFindsWhatTheOtherHasCached() {
    Prices here = member.getBean(Prices.class);
    Prices there = caller.getBean(Prices.class);
    String tea = there.of("tea");
    assertThat(here.of("tea")).isEqualTo(tea);
    assertThat(here.later("tea").join()).isEqualTo(tea);
    assertThat(ttlMillis("cache/prices/tea")).isGreaterThan(HOUR.toMillis());
    here.forget("tea");
    assertThat(there.of("tea")).isNotEqualTo(tea);

    assertThat(here.once("ale")).isEqualTo(there.once("ale"));
    assertThat(here.laterOnce("gin").join()).isEqualTo(there.laterOnce("gin").join());
    assertThat(here.later("rum").join()).isEqualTo(there.of("rum"));

    assertThat(here.of("")).isNull();
    int loads = LOADS.get();
    assertThat(there.of("")).isNull();
    assertThat(LOADS).as("a null is cached too").hasValue(loads);
  }

  @Test
  void aSlowLoadWithoutSyncUndoesNoEvictionOrPut() {
    Prices here = member.getBean(Prices.class);
    for (Prices writer : List.of(here, caller.getBean(Prices.class))) {
      Map<String, Runnable> writes =
          Map.of(
              "reloaded", () -> writer.forget("oat"),
              "cleared", cache("prices")::clear,
              "changed", () -> writer.change("oat", "changed"));
      writes.forEach((expected, write) -> {
        Supplier<String> slowLoad =
            () -> {
              write.run();
              return "stale";
            };
        here.forget("oat");
        assertThat(here.from("oat", slowLoad)).isEqualTo("stale");
        assertThat(here.from("oat", () -> expected.equals("changed") ? "lost" : expected))
            .isEqualTo(expected);

        here.forget("oat");
        here.laterFrom("oat", () -> CompletableFuture.supplyAsync(slowLoad)).join();
        assertThat(here.from("oat", () -> expected)).isEqualTo(expected);
      });
    }
  }

  @Test
  void aLateLoadLeavesTheValueOfAnEarlierOne() {
    Prices here = member.getBean(Prices.class);
    Prices there = caller.getBean(Prices.class);
    here.from("rye", () -> there.from("rye", () -> "first") + ", but late");
    assertThat(there.from("rye", () -> "missed")).isEqualTo("first");
  }

  @Test
  void aPutThroughAKeptCacheIsNoLoad() {
    Cache kept = cache("prices");
    assertThat(kept.get("jam")).isNull();
    member.getBean(Prices.class).from("jam", () -> "old");
    kept.put("jam", "new");
    assertThat(kept.get("jam", String.class)).isEqualTo("new");
  }

  record Price(int cents) implements Serializable {}

  /** The values are written as by another process, so this one has never encoded their classes. */
  @Test
  void onlyTrustedClassesAreDeserialized() {
    Map<String, Object> trusted =
        Map.of(
            "own", new Price[] {new Price(1)},
            "jdk", Map.of(LocalDate.EPOCH, new ArrayList<>(List.of(BigDecimal.ONE))),
            "named", Sort.by("a"));
    CairnClient client = caller.getBean(CairnClient.class);
    BiConsumer<String, Object> plant =
        (key, value) ->
            client.put(
                ("cache/trust/" + key).getBytes(UTF_8),
                requireNonNull(SerializationUtils.serialize(value)));
    trusted.forEach(plant);
    trusted.forEach(
        (key, value) -> assertThat(cache("trust").get(key, () -> (Object) 0)).isEqualTo(value));

    Object foreign = List.of(ImmutableIntArray.of(1));
    plant.accept("foreign", foreign);
    assertThat(cache("trust").get("foreign")).isNull();
    cache("trust").put("foreign", foreign);
    assertThat(cache("trust").get("foreign", Object.class)).isEqualTo(foreign);
  }

  @Test
  void eachCacheHasItsOwnKeysAndExpiry() {
    cache("lasting").put("x", 1);
    cache("lasting/x").put("y", 2);
    cache("brief").put("x", 3);
    assertThat(ttlMillis("cache/lasting/x")).isZero();
    await().until(() -> cache("brief").get("x") == null);
    assertThat(requireNonNull(cache("lasting").putIfAbsent("x", 4)).get()).isEqualTo(1);
    cache("lasting").clear();
    assertThat(cache("lasting").putIfAbsent("x", 4)).isNull();
    assertThat(cache("lasting/x").get("y", Integer.class)).isEqualTo(2);
  }

  private static Optional<SimpleLock> lock(
      ConfigurableApplicationContext program, String name, Duration atMost, Duration atLeast) {
    return program
        .getBean(LockProvider.class)
        .lock(new LockConfiguration(Instant.now(), name, atMost, atLeast));
  }

  @Test
  void oneProgramAtATimeHasAShedLock() {
    SimpleLock first = lock(member, "job", HOUR, Duration.ZERO).orElseThrow();
    assertThat(lock(caller, "job", HOUR, Duration.ZERO)).isEmpty();
    SimpleLock longer = first.extend(HOUR.multipliedBy(3), Duration.ZERO).orElseThrow();
    assertThat(ttlMillis("shedlock/job")).isGreaterThan(HOUR.toMillis());
    assertThat(member.getBean(CairnClient.class).lockHolderOrNull("shedlock/job".getBytes(UTF_8)))
        .isNotNull();
    longer.unlock();

    lock(caller, "job", HOUR.multipliedBy(3), HOUR).orElseThrow().unlock();
    assertThat(ttlMillis("shedlock/job")).isBetween(1L, HOUR.toMillis() + 1);
  }

  @Test
  void aLateHolderLeavesTheNextOneAlone() {
    SimpleLock late = lock(member, "late", Duration.ofMillis(1), Duration.ZERO).orElseThrow();
    await().until(() -> lock(caller, "late", HOUR, Duration.ZERO).isPresent());
    late.unlock();
    assertThat(lock(member, "late", HOUR, Duration.ZERO)).isEmpty();
  }

  @Test
  void anInterruptLeavesNoLockBehind() {
    Thread.currentThread().interrupt();
    try {
      for (int i = 0; i < 20; i++) {
        lock(caller, "stop", HOUR, Duration.ZERO)
            .orElseThrow()
            .extend(HOUR, Duration.ZERO)
            .orElseThrow()
            .unlock();
      }
    } finally {
      assertThat(Thread.interrupted()).isTrue();
    }
  }

  @Test
  void aCallbackOfTheClientMayUnlock() {
    SimpleLock held = lock(caller, "async", HOUR, Duration.ZERO).orElseThrow();
    caller.getBean(CairnClient.class).async().status().thenRun(held::unlock).join();
    await().until(() -> lock(member, "async", HOUR, Duration.ZERO).isPresent());
  }

  @Test
  void memberSettingsBindInEverySpelling() {
    StandardEnvironment environment = new StandardEnvironment();
    environment
        .getPropertySources()
        .addFirst(
            new SystemEnvironmentPropertySource(
                "systemEnvironment",
                Map.of(
                    "CAIRN_MEMBER_DATADIR",
                    "first",
                    "CAIRN_MEMBER_NODE_ID",
                    "2",
                    "CAIRN_MEMBER_SPLITKEYS_0",
                    "a",
                    "CAIRN_MEMBER_SPLITKEYS_1",
                    "b")));
    environment
        .getPropertySources()
        .addLast(
            new MapPropertySource(
                "file",
                Map.of(
                    "cairn.member.data-dir",
                    "second",
                    "cairn.member.limits.maxValue",
                    "2MiB",
                    "cairn.member.cluster.members[0]",
                    "1=a",
                    "cairn.member.cluster.members[1]",
                    "2=b")));
    assertThat(MemberSettings.of(Binder.get(environment)))
        .isEqualTo(
            Map.of(
                "data-dir",
                "first",
                "node-id",
                "2",
                "split-keys",
                "a,b",
                "limits.max-value",
                "2MiB",
                "cluster.members",
                "1=a,2=b"));
  }

  @Test
  void editorsKnowEveryPropertyAndOnlyRealSettings() throws Exception {
    String metadata =
        Files.readString(Path.of("src/main/resources/META-INF/spring-configuration-metadata.json"));
    assertThat(metadata).contains(quotedProperties("cairn", CairnProperties.class).toList());
    assertThat(
            Pattern.compile("\"value\": \"(.*)\"")
                .matcher(metadata)
                .results()
                .map(each -> each.group(1)))
        .isSubsetOf(Settings.ALL.stream().map(each -> each.key()).toList());
  }

  private static Stream<String> quotedProperties(String name, Class<?> type) {
    return type.isRecord()
        ? Stream.of(type.getRecordComponents())
            .flatMap(each ->
                quotedProperties(
                    name + "." + DataObjectPropertyName.toDashedForm(each.getName()),
                    each.getType()))
        : Stream.of('"' + name + '"');
  }

  @Test
  void aConfiguredCaffeineStays() {
    String spec = "spring.cache.caffeine.spec";
    assertThat(choosesCairn(Map.of(spec, "maximumSize=1"))).isFalse();
    assertThat(choosesCairn(Map.of(), Caffeine.newBuilder())).isFalse();
    assertThat(choosesCairn(Map.of(), new Customizer<CaffeineCacheManager>() {})).isFalse();
    assertThat(choosesCairn(Map.of(), new Customizer<CairnCacheManager>() {})).isTrue();
    assertThat(
            choosesCairn(
                Map.of(spec, "maximumSize=1", "spring.cache.type", "cairn"), Caffeine.newBuilder()))
        .isTrue();
  }

  @Test
  void propertiesOfAnAbsentCacheLibraryChooseNothing() {
    assertThat(choosesCairn(Map.of("spring.cache.redis.time-to-live", "1h"))).isTrue();
  }

  abstract static class Customizer<T extends CacheManager> implements CacheManagerCustomizer<T> {
    @Override
    public void customize(T caches) {}
  }

  @Conditional(NoOtherCacheCondition.class)
  static class Chosen {}

  private static boolean choosesCairn(Map<String, Object> properties, Object... beans) {
    try (AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext()) {
      context
          .getEnvironment()
          .getPropertySources()
          .addFirst(new MapPropertySource("test", properties));
      for (Object bean : beans) {
        context.getBeanFactory().registerSingleton(bean.getClass().getName(), bean);
      }
      context.registerBean("chosen", Chosen.class);
      return context.containsBeanDefinition("chosen");
    }
  }

  @Test
  void healthFollowsTheStore() {
    HealthIndicator health = caller.getBean("cairnHealthIndicator", HealthIndicator.class);
    await().until(() -> requireNonNull(health.health()).getStatus().equals(Status.UP));

    CairnClient closed =
        CairnClient.connect("127.0.0.1:" + member.getBean(CairnMember.class).port());
    closed.close();
    assertThat(CairnHealth.of(closed).status()).isEqualTo("DOWN");
    ShardDescription.Builder alone =
        ShardDescription.newBuilder().setLeader(1).addInSyncReplicas(1).setNeededInSync(2);
    assertThat(CairnHealth.of(DescribeResponse.newBuilder().addShards(alone).build()).status())
        .isEqualTo("DOWN");
  }

  @Test
  void theTokenFileNamesTheUser(@TempDir Path folder) throws Exception {
    Path token = Files.writeString(folder.resolve("token"), "secret\n");
    Path access =
        Files.writeString(
            folder.resolve("access.yaml"),
            "users: {shop: {roles: admin, tokens: '" + Tokens.hash("secret") + "'}}");
    try (CairnMember node =
            CairnMember.builder()
                .dataDir(folder.resolve("data"))
                .listen("127.0.0.1:0")
                .set("access.file", access.toString())
                .start();
        ConfigurableApplicationContext program =
            start("cairn.endpoints=127.0.0.1:" + node.port(), "cairn.token-file=" + token)) {
      assertThat(program.getBean(CairnClient.class).status().getSecurity().getAccessDigest())
          .isNotEmpty();
    }
  }

  @Test
  void aTokenLeavesLoopbackInClearOnlyIfTheUserAsks(@TempDir Path folder) throws Exception {
    String token = "cairn.token-file=" + Files.writeString(folder.resolve("token"), "secret");
    // This name stands for another machine. The JDK resolves it to 127.0.0.1, without DNS.
    String remote = "cairn.endpoints=2130706433:" + member.getBean(CairnMember.class).port();
    assertThatThrownBy(() -> start(remote, token)).hasMessageContaining("cairn.insecure");
    try (ConfigurableApplicationContext program = start(remote, token, "cairn.insecure=true")) {
      assertThat(program.getBean(DistributedKVStore.class).exists("absent")).isFalse();
    }
  }

  @Test
  void badPropertiesStopTheStartWithTheirName() {
    assertThatThrownBy(() -> start("cairn.tls.key=key.pem"))
        .hasRootCauseMessage("Set both cairn.tls.certificate and cairn.tls.key, or none.");
    assertThatThrownBy(() -> start("cairn.member.dta-dir=x"))
        .rootCause()
        .hasMessageContaining("dta-dir");
  }
}
