package io.cairn.spring;

import io.cairn.api.TokenCredentials.ExposedTokenException;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnClientBuilder;
import io.cairn.client.DistributedKVStore;
import io.cairn.client.spi.EmbeddedNode;
import io.cairn.node.CairnMember;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import net.javacrumbs.shedlock.core.LockProvider;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.cache.CacheManager;
import org.springframework.cache.interceptor.CacheAspectSupport;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** Makes Cairn's beans from {@link CairnProperties}. A bean of the program replaces each. */
@AutoConfiguration(
    beforeName = {
      "org.springframework.boot.autoconfigure.cache.CacheAutoConfiguration",
      "org.springframework.boot.cache.autoconfigure.CacheAutoConfiguration"
    })
@EnableConfigurationProperties(CairnProperties.class)
@Import({CairnHealth.Boot3.class, CairnHealth.Boot4.class})
public class CairnAutoConfiguration {

  @Bean
  @ConditionalOnMissingBean
  CairnClient cairnClient(
      CairnProperties properties,
      ObjectProvider<EmbeddedNode> members,
      ObjectProvider<CairnClientCustomizer> customizers) {
    CairnClientBuilder builder = CairnClient.builder();
    EmbeddedNode member = members.getIfAvailable();
    if (member != null && !properties.endpoints().isEmpty()) {
      throw new IllegalStateException("Set cairn.endpoints or cairn.member.*, but not both.");
    } else if (member != null) {
      builder.embedded(member);
    } else if (properties.member() != null) {
      throw new IllegalStateException("cairn.member.* needs io.cairn:cairn-server-node.");
    } else {
      String endpoints = String.join(",", properties.endpoints());
      builder.endpoints(endpoints.isEmpty() ? "127.0.0.1:7400" : endpoints);
    }
    CairnProperties.Tls tls = properties.tls();
    if (tls != null) {
      if ((tls.certificate() == null) != (tls.key() == null)) {
        throw new IllegalStateException(
            "Set both cairn.tls.certificate and cairn.tls.key, or none.");
      }
      builder.tls(tls.ca(), tls.certificate(), tls.key());
    }
    builder.insecure(properties.insecure());
    Optional.ofNullable(properties.tokenFile()).ifPresent(builder::tokenFile);
    Optional.ofNullable(properties.consistency()).ifPresent(builder::defaultConsistency);
    Optional.ofNullable(properties.deadline()).ifPresent(builder::deadline);
    Optional.ofNullable(properties.requestTimeout()).ifPresent(builder::requestTimeout);
    customizers.orderedStream().forEach(customizer -> customizer.customize(builder));
    try {
      return builder.build();
    } catch (ExposedTokenException exposed) {
      throw new IllegalStateException(
          "The token would travel in clear. Set cairn.tls.ca, or cairn.insecure=true on a network"
              + " that you trust.",
          exposed);
    }
  }

  /** The client's own bean closes the client, after all beans that use it. */
  @Bean(destroyMethod = "")
  @ConditionalOnMissingBean
  DistributedKVStore cairnStore(CairnClient client) {
    return DistributedKVStore.over(client);
  }

  @Bean
  @ConditionalOnBean(CacheAspectSupport.class)
  @ConditionalOnMissingBean(value = CacheManager.class, name = "cacheResolver")
  @Conditional(NoOtherCacheCondition.class)
  CairnCacheManager cacheManager(
      CairnClient client, CairnProperties properties, BeanFactory beans) {
    CairnProperties.Caches caches = properties.cache();
    return new CairnCacheManager(
        client,
        caches.prefix(),
        name -> timeToLive(caches, name),
        JavaSerialization.ofCaches(withOwnPackages(caches.trustedPackages(), beans)),
        caches.deadline());
  }

  /** Adds the packages of the application. */
  static List<String> withOwnPackages(List<String> packages, BeanFactory beans) {
    List<String> all = new ArrayList<>(packages);
    if (AutoConfigurationPackages.has(beans)) {
      all.addAll(AutoConfigurationPackages.get(beans));
    }
    return all;
  }

  /** An environment variable can spell a cache's name only without case and dashes. */
  private static Duration timeToLive(CairnProperties.Caches caches, String name) {
    Map<String, Duration> own = Objects.requireNonNullElse(caches.timesToLive(), Map.of());
    String relaxed = name.replace("-", "").toLowerCase(Locale.ROOT);
    return own.getOrDefault(name, own.getOrDefault(relaxed, caches.timeToLive()));
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(CairnMember.class)
  @Conditional(HasMemberSettings.class)
  static class Member {

    /** Starts even if no bean needs it, because the other members do. */
    @Bean
    @Lazy(false)
    @ConditionalOnMissingBean(EmbeddedNode.class)
    CairnMember cairnMember(Environment environment) {
      CairnMember.Builder builder = CairnMember.builder();
      MemberSettings.of(Binder.get(environment)).forEach(builder::set);
      return builder.start();
    }
  }

  static final class HasMemberSettings implements Condition {

    @Override
    public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
      return Binder.get(context.getEnvironment())
          .bind("cairn.member", Bindable.mapOf(String.class, String.class))
          .isBound();
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(LockProvider.class)
  static class Shedlock {

    @Bean
    @ConditionalOnMissingBean(LockProvider.class)
    CairnLockProvider cairnLockProvider(CairnClient client, CairnProperties properties) {
      return new CairnLockProvider(client, properties.shedlock().prefix());
    }
  }
}
