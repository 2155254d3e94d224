package io.cairn.compare.spring;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.cairn.client.CairnClient;
import io.cairn.compare.cairn.CairnTarget;
import io.cairn.compare.client.Call;
import io.cairn.compare.client.Client;
import io.cairn.compare.client.Entries;
import io.cairn.compare.client.Entry;
import io.cairn.compare.client.Feature;
import io.cairn.compare.client.Operation;
import io.cairn.compare.client.Target;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.RedisTemplate;
import org.springframework.data.redis.serializer.RedisSerializer;
import org.springframework.session.Session;
import org.springframework.session.SessionRepository;
import org.springframework.session.data.redis.RedisSessionRepository;

/** A cache and a session repository, from the beans of Cairn's starter or of Spring Data Redis. */
public final class SpringTarget implements Target {
  /** The entries that the cache and the sessions hold. Each takes a call to set up. */
  private static final int ENTRIES = 200;

  private static final String ATTRIBUTE = "user";

  private final ConfigurableApplicationContext beans;
  private final Cache cache;
  private final SessionRepository<?> sessions;
  private final Map<Entry, String> sessionIds = new HashMap<>();

  @EnableAutoConfiguration
  @EnableCaching
  static class WithCairn {}

  static class WithValkey {
    @Bean
    LettuceConnectionFactory connections(Environment environment) {
      String url = "redis://" + environment.getRequiredProperty("cairn.endpoints");
      return new LettuceConnectionFactory(LettuceConnectionFactory.createRedisConfiguration(url));
    }

    /** The repository of {@code @EnableRedisHttpSession}, which would need a web server. */
    @Bean
    RedisSessionRepository sessions(RedisConnectionFactory connections) {
      RedisTemplate<String, Object> template = new RedisTemplate<>();
      template.setKeySerializer(RedisSerializer.string());
      template.setHashKeySerializer(RedisSerializer.string());
      template.setConnectionFactory(connections);
      template.afterPropertiesSet();
      return new RedisSessionRepository(template);
    }

    /** Like Cairn's, its entries expire, and a put waits for its answer. */
    @Bean
    CacheManager caches(RedisConnectionFactory connections) {
      return RedisCacheManager.builder(
              RedisCacheWriter.create(connections, writer -> writer.immediateWrites()))
          .cacheDefaults(RedisCacheConfiguration.defaultCacheConfig().entryTtl(Duration.ofHours(1)))
          .build();
    }
  }

  private SpringTarget(List<String> endpoints, String variant) {
    this.beans =
        new SpringApplicationBuilder(variant.equals("cairn") ? WithCairn.class : WithValkey.class)
            .properties("cairn.endpoints=" + endpoints.getFirst(), "cairn.session.enabled=true")
            .run();
    this.cache = Objects.requireNonNull(beans.getBean(CacheManager.class).getCache("compare"));
    this.sessions = beans.getBean(SessionRepository.class);
  }

  /** Runs the client's process. */
  public static void main(String[] args) throws Exception {
    Client.run(args, SpringTarget::new);
  }

  @Override
  public Feature open(String feature, int threads, Entries all) {
    Entries entries = new Entries(all.all().subList(0, ENTRIES));
    for (Entry entry : entries.all()) {
      sessionIds.computeIfAbsent(entry, _ -> store(sessions, entry));
    }
    return switch (feature) {
      case "cache-get" ->
          _ -> {
            Entry entry = entries.any();
            return Arrays.equals(cache.get(name(entry), byte[].class), entry.value());
          };
      case "cache-put" -> new CachePuts(cache, entries.any().value());
      case "session-read" ->
          _ -> {
            Entry entry = entries.any();
            Session found = sessions.findById(Objects.requireNonNull(sessionIds.get(entry)));
            return found != null && Arrays.equals(found.getAttribute(ATTRIBUTE), entry.value());
          };
      default -> {
        CairnClient client = beans.getBean(CairnClient.class);
        yield new CairnTarget(1, client, () -> client).open(feature, threads, entries);
      }
    };
  }

  /** Stores an entry in the cache and in a new session, and returns the session's id. */
  private <S extends Session> String store(SessionRepository<S> repository, Entry entry) {
    cache.put(name(entry), entry.value());
    S session = repository.createSession();
    session.setAttribute(ATTRIBUTE, entry.value());
    repository.save(session);
    return session.getId();
  }

  private static String name(Entry entry) {
    return new String(entry.key(), US_ASCII);
  }

  /** A cache hides a put that has failed, so the last one is read back. For one thread. */
  private static final class CachePuts implements Feature {
    private final Cache cache;
    private final byte[] value;

    CachePuts(Cache cache, byte[] value) {
      this.cache = cache;
      this.value = value.clone();
    }

    @Override
    public boolean call(int thread) {
      ByteBuffer.wrap(value).putLong(System.nanoTime());
      cache.put("written", value);
      return true;
    }

    @Override
    public void close() {
      if (!Arrays.equals(cache.get("written", byte[].class), value)) {
        throw new IllegalStateException("the last put has not arrived");
      }
    }
  }

  @Override
  public Call call(Operation operation) {
    throw new IllegalArgumentException("there is no call for " + operation);
  }

  @Override
  public String version() {
    return "Spring Boot %s, Spring Data Redis %s, Spring Session %s"
        .formatted(
            SpringBootVersion.getVersion(),
            Target.jarVersion(RedisCacheManager.class),
            Target.jarVersion(Session.class));
  }

  @Override
  public boolean isReady() {
    return true;
  }

  @Override
  public void close() {
    beans.close();
  }
}
