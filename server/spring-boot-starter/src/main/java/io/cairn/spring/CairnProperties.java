package io.cairn.spring;

import io.cairn.client.ConsistencyLevel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The properties {@code cairn.*}. Null leaves the client's default.
 *
 * @param endpoints of the nodes; without them and without a member, 127.0.0.1:7400
 * @param member the settings of a node that runs in the program, as in its configuration file
 * @param consistency of the calls of the {@code CairnClient} that name none
 * @param deadline of a call with all its attempts
 * @param requestTimeout of one attempt
 * @param tls PEM files
 * @param tokenFile has the token of the program's user, for nodes with an access file
 * @param insecure lets the token travel without TLS beyond loopback
 * @param cache Spring's caches
 * @param session Spring Session's sessions
 * @param shedlock ShedLock's locks
 */
@ConfigurationProperties("cairn")
public record CairnProperties(
    @DefaultValue List<String> endpoints,
    @Nullable Map<String, String> member,
    @Nullable ConsistencyLevel consistency,
    @Nullable Duration deadline,
    @Nullable Duration requestTimeout,
    @Nullable Tls tls,
    @Nullable Path tokenFile,
    boolean insecure,
    @DefaultValue Caches cache,
    @DefaultValue Sessions session,
    @DefaultValue Shedlock shedlock) {

  /**
   * Any of these turns TLS on.
   *
   * @param ca the CA of the nodes' certificates; null for those of the JDK
   * @param certificate of the program, if the nodes ask for one
   * @param key of that certificate
   */
  public record Tls(@Nullable Path ca, @Nullable Path certificate, @Nullable Path key) {}

  /**
   * The keys and the expiry of caches.
   *
   * @param prefix of all their keys
   * @param timeToLive of an entry; zero for no expiry
   * @param timesToLive of single caches, by name
   * @param deadline the longest wait for an answer of the store
   * @param trustedPackages whose classes may be deserialized, besides those of the application
   */
  public record Caches(
      @DefaultValue("cache/") String prefix,
      @DefaultValue("1h") Duration timeToLive,
      @Nullable Map<String, Duration> timesToLive,
      @DefaultValue("2s") Duration deadline,
      @DefaultValue List<String> trustedPackages) {}

  /**
   * The repository of Spring Session.
   *
   * @param enabled keeps the application's HTTP sessions in Cairn
   * @param prefix of all their keys
   * @param trustedPackages whose classes attributes may have, besides those of the application
   */
  public record Sessions(
      boolean enabled,
      @DefaultValue("spring-session/") String prefix,
      @DefaultValue List<String> trustedPackages) {}

  /**
   * The keys of ShedLock's locks.
   *
   * @param prefix of all their keys
   */
  public record Shedlock(@DefaultValue("shedlock/") String prefix) {}
}
