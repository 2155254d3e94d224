package io.cairn.spring;

import static java.time.temporal.ChronoUnit.SECONDS;

import io.cairn.client.CairnClient;
import java.time.Duration;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;
import org.springframework.session.MapSession;
import org.springframework.session.SessionIdGenerator;
import org.springframework.session.SessionRepository;
import org.springframework.session.UuidSessionIdGenerator;
import org.springframework.session.config.annotation.web.http.EnableSpringHttpSession;
import org.springframework.util.ClassUtils;

/** Keeps HTTP sessions in Cairn, if {@code cairn.session.enabled} asks for it. */
@AutoConfiguration(
    beforeName = {
      CairnSessionAutoConfiguration.OF_BOOT_3,
      CairnSessionAutoConfiguration.OF_BOOT_4,
      "org.springframework.boot.session.data.redis.autoconfigure.SessionDataRedisAutoConfiguration",
      "org.springframework.boot.session.jdbc.autoconfigure.JdbcSessionAutoConfiguration"
    })
@ConditionalOnBooleanProperty("cairn.session.enabled")
@Lazy(false)
public class CairnSessionAutoConfiguration {

  // Spring Boot's own, which applies the settings of the cookie and the filter.
  static final String OF_BOOT_3 =
      "org.springframework.boot.autoconfigure.session.SessionAutoConfiguration";
  static final String OF_BOOT_4 =
      "org.springframework.boot.session.autoconfigure.SessionAutoConfiguration";

  /** Without this check, the application would silently keep its sessions in memory. */
  CairnSessionAutoConfiguration(ApplicationContext context) {
    ClassLoader loader = context.getClassLoader();
    if (!ClassUtils.isPresent("org.springframework.session.Session", loader)
        || !(ClassUtils.isPresent(OF_BOOT_3, loader) || ClassUtils.isPresent(OF_BOOT_4, loader))) {
      throw new IllegalStateException(
          "cairn.session.enabled needs org.springframework.boot:spring-boot-session, or in Spring"
              + " Boot 3 org.springframework.session:spring-session-core.");
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(SessionRepository.class)
  static class Repository {

    @Bean
    @ConditionalOnMissingBean(SessionRepository.class)
    CairnSessionRepository cairnSessionRepository(
        CairnClient client,
        CairnProperties properties,
        Environment environment,
        BeanFactory beans,
        ObjectProvider<SessionIdGenerator> ids) {
      CairnProperties.Sessions sessions = properties.session();
      return new CairnSessionRepository(
          client,
          sessions.prefix(),
          timeout(Binder.get(environment)),
          JavaSerialization.ofSessions(
              CairnAutoConfiguration.withOwnPackages(sessions.trustedPackages(), beans)),
          ids.getIfAvailable(UuidSessionIdGenerator::getInstance));
    }

    /** Reads the properties itself, because their classes differ between Spring Boot 3 and 4. */
    private static Duration timeout(Binder binder) {
      return binder
          .bind("spring.session.timeout", String.class)
          .map(Repository::parse)
          .orElseGet(() ->
              binder
                  .bind("server.servlet.session.timeout", String.class)
                  .map(Repository::parse)
                  .orElse(MapSession.DEFAULT_MAX_INACTIVE_INTERVAL));
    }

    private static Duration parse(String timeout) {
      return DurationStyle.detectAndParse(timeout, SECONDS);
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(SessionRepository.class)
  @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
  @EnableSpringHttpSession
  static class Servlet {}

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
  @Lazy(false)
  static class Reactive {

    Reactive() {
      throw new IllegalStateException("cairn.session.enabled supports servlets, but not WebFlux.");
    }
  }
}
