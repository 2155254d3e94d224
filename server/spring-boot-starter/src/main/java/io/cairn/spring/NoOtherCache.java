package io.cairn.spring;

import java.util.List;
import java.util.Objects;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.util.ClassUtils;

/**
 * Holds unless the program has chosen or configured another cache. A library on the class path is
 * no choice, because other libraries often bring it along.
 */
final class NoOtherCache implements Condition {

  private static final List<String> KINDS =
      List.of("caffeine", "couchbase", "infinispan", "jcache", "redis");

  private static final List<String> BEANS =
      List.of(
          "com.github.benmanes.caffeine.cache.Caffeine",
          "com.github.benmanes.caffeine.cache.CaffeineSpec",
          "com.github.benmanes.caffeine.cache.CacheLoader",
          "javax.cache.CacheManager",
          "org.springframework.cache.Cache",
          "org.springframework.data.redis.cache.RedisCacheConfiguration");

  @Override
  public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
    String chosen = context.getEnvironment().getProperty("spring.cache.type");
    if (chosen != null) {
      return chosen.equalsIgnoreCase("cairn");
    }
    return KINDS.stream().noneMatch(kind -> hasProperties(context, "spring.cache." + kind))
        && BEANS.stream().noneMatch(type -> hasBean(context, type));
  }

  private static boolean hasProperties(ConditionContext context, String prefix) {
    return Binder.get(context.getEnvironment())
        .bind(prefix, Bindable.mapOf(String.class, String.class))
        .isBound();
  }

  private static boolean hasBean(ConditionContext context, String typeName) {
    ClassLoader loader = context.getClassLoader();
    if (!ClassUtils.isPresent(typeName, loader)) {
      return false;
    }
    Class<?> type = ClassUtils.resolveClassName(typeName, loader);
    return Objects.requireNonNull(context.getBeanFactory())
            .getBeanNamesForType(type, true, false)
            .length
        > 0;
  }
}
