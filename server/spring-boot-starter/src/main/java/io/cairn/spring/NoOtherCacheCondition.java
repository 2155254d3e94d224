package io.cairn.spring;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.ResolvableType;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.util.ClassUtils;

/**
 * A condition that holds unless the program has chosen or configured another cache. A library on
 * the class path does not count as a choice, because other libraries often bring it along.
 */
final class NoOtherCacheCondition implements Condition {

  private static final Logger LOG = LoggerFactory.getLogger(CairnCacheManager.class);

  /** The kinds that have properties, each with a class without which Spring Boot ignores them. */
  private static final Map<String, String> KINDS =
      Map.of(
          "caffeine", "com.github.benmanes.caffeine.cache.Caffeine",
          "couchbase", "com.couchbase.client.java.Cluster",
          "infinispan", "org.infinispan.spring.embedded.provider.SpringEmbeddedCacheManager",
          "jcache", "javax.cache.Caching",
          "redis", "org.springframework.data.redis.connection.RedisConnectionFactory");

  private static final List<String> BEANS =
      List.of(
          "com.github.benmanes.caffeine.cache.Caffeine",
          "com.github.benmanes.caffeine.cache.CaffeineSpec",
          "com.github.benmanes.caffeine.cache.CacheLoader",
          "javax.cache.CacheManager",
          "org.springframework.cache.Cache",
          "org.springframework.data.redis.cache.RedisCacheConfiguration");

  /** The packages of the customizers in Spring Boot 3 and 4. */
  private static final List<String> BOOT_PACKAGES =
      List.of(
          "org.springframework.boot.autoconfigure.cache.",
          "org.springframework.boot.cache.autoconfigure.");

  /** Spring Boot applies these only to a cache manager that it makes itself. */
  private static final List<String> CUSTOMIZERS =
      List.of(
          "Cache2kBuilderCustomizer",
          "CouchbaseCacheManagerBuilderCustomizer",
          "JCacheManagerCustomizer",
          "RedisCacheManagerBuilderCustomizer");

  @Override
  public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
    String chosen = context.getEnvironment().getProperty("spring.cache.type");
    if (chosen != null) {
      return chosen.equalsIgnoreCase("cairn");
    }
    boolean hasOther =
        KINDS.keySet().stream().anyMatch(kind -> hasProperties(context, kind))
            || BEANS.stream().anyMatch(type -> hasBean(context, type))
            || BOOT_PACKAGES.stream().anyMatch(name -> hasCustomizer(context, name));
    if (hasOther) {
      LOG.warn(
          "The program has configured another cache, so its caches are not in Cairn. Set"
              + " spring.cache.type to cairn to share them through Cairn, or to the other kind.");
    }
    return !hasOther;
  }

  private static boolean hasProperties(ConditionContext context, String kind) {
    return ClassUtils.isPresent(Objects.requireNonNull(KINDS.get(kind)), context.getClassLoader())
        && Binder.get(context.getEnvironment())
            .bind("spring.cache." + kind, Bindable.mapOf(String.class, String.class))
            .isBound();
  }

  private static boolean hasCustomizer(ConditionContext context, String bootPackage) {
    String caffeine = "org.springframework.cache.caffeine.CaffeineCacheManager";
    return hasBean(context, bootPackage + "CacheManagerCustomizer", caffeine)
        || CUSTOMIZERS.stream().anyMatch(name -> hasBean(context, bootPackage + name));
  }

  private static boolean hasBean(ConditionContext context, String typeName, String... generics) {
    ResolvableType type;
    try {
      Class<?> raw = ClassUtils.forName(typeName, context.getClassLoader());
      Class<?>[] arguments = new Class<?>[generics.length];
      for (int i = 0; i < generics.length; i++) {
        arguments[i] = ClassUtils.forName(generics[i], context.getClassLoader());
      }
      type =
          generics.length == 0
              ? ResolvableType.forRawClass(raw)
              : ResolvableType.forClassWithGenerics(raw, arguments);
    } catch (ClassNotFoundException | LinkageError absent) {
      return false;
    }
    return Objects.requireNonNull(context.getBeanFactory())
            .getBeanNamesForType(type, true, false)
            .length
        > 0;
  }
}
