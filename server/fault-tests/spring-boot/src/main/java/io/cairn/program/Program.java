package io.cairn.program;

import io.cairn.client.DistributedKVStore;
import io.micrometer.core.instrument.Metrics;
import jakarta.annotation.PreDestroy;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.context.ApplicationContext;

/**
 * Uses Cairn as a user's program does. It has an embedded store and one that it reaches over the
 * network, made by the starter. It calls both from threads of several kinds, and writes a last time
 * when Spring destroys its beans. The second run checks the data that the first run wrote.
 */
@SpringBootApplication
@EnableCaching
public class Program implements ApplicationRunner {

  private static final int KEYS = 200;

  private List<DistributedKVStore> stores = List.of();
  private final DistributedKVStore connected;
  private final ApplicationContext context;

  Program(DistributedKVStore connected, ApplicationContext context) {
    this.connected = connected;
    this.context = context;
  }

  /** The script {@code run} has the arguments. */
  public static void main(String[] arguments) {
    SpringApplication.run(Program.class, arguments)
        .getBeanProvider(Login.class)
        .ifAvailable(Login::check);
  }

  @Override
  public void run(ApplicationArguments arguments) throws ReflectiveOperationException {
    if (!arguments.containsOption("run")) {
      return;
    }
    check(!context.containsBean("cairnSessionRepository"), "sessions were not asked for");
    // The common pool's threads do not have the program's class loader as context loader.
    DistributedKVStore embedded =
        CompletableFuture.supplyAsync(
                () -> DistributedKVStore.open(Path.of(value(arguments, "data"))))
            .join();
    stores = List.of(embedded, connected);
    boolean first = value(arguments, "run").equals("first");
    for (DistributedKVStore store : stores) {
      if (!first) {
        check(keys("last").allMatch(store::exists), "what was written at the end is lost");
      }
      keys("key").parallel().forEach(key -> store.put(key, "value of " + key));
      check(
          keys("key").parallel().allMatch(key -> ("value of " + key).equals(store.get(key))),
          "a value is not what was written");
      check(store.keys().size() == (first ? KEYS : 2 * KEYS), "the keys are not what was written");
    }
    useStarter();
    System.out.println("All is well.");
  }

  private void useStarter() throws ReflectiveOperationException {
    Cache cache = context.getBean(CacheManager.class).getCache("prices");
    cache.put("tea", 3);
    check(connected.exists("cache/prices/tea"), "the cache is not in the store");
    // These keys are read with the help of Spring's internals.
    record Item(String name) {}
    cache.put(new SimpleKey(new Item("tea"), 1), 4);
    check(cache.get(new SimpleKey(new Item("tea"), 1)) != null, "a key of parts is not cached");
    cache.clear();
    // The indicator's type depends on the version of Spring Boot.
    Object indicator = context.getBean("cairnHealthIndicator");
    Object health = indicator.getClass().getInterfaces()[0].getMethod("health").invoke(indicator);
    check(health.toString().startsWith("UP"), "the health is " + health);
    check(Metrics.globalRegistry.get("cairn.client.calls").timer() != null, "no call was measured");
  }

  /** In a shutdown hook. */
  @PreDestroy
  void writeALastTime() {
    stores.forEach(store -> keys("last").forEach(key -> store.put(key, "")));
  }

  private static Stream<String> keys(String prefix) {
    return IntStream.range(0, KEYS).mapToObj(i -> prefix + i);
  }

  private static String value(ApplicationArguments arguments, String name) {
    return arguments.getOptionValues(name).get(0);
  }

  static void check(boolean holds, String otherwise) {
    if (!holds) {
      throw new IllegalStateException(otherwise);
    }
  }
}
