package io.cairn.spring;

import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.v1.DescribeResponse;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** The store is up if a node answers, and every shard has a leader and can confirm a write. */
record CairnHealth(String status, Map<String, Object> details) {

  /** Probes do not wait for the client's deadline. */
  private static final int ANSWER_SECONDS = 3;

  private static final String ENABLED = "management.health.cairn.enabled";
  private static final String BEAN = "cairnHealthIndicator";

  static CairnHealth of(CairnClient client) {
    CompletableFuture<DescribeResponse> call = client.async().describe();
    try {
      return of(call.copy().orTimeout(ANSWER_SECONDS, TimeUnit.SECONDS).join());
    } catch (CompletionException failed) {
      call.cancel(true);
      String error =
          failed.getCause() instanceof CairnException known
              ? known.toString()
              : "No node answered within " + ANSWER_SECONDS + " s.";
      return new CairnHealth("DOWN", Map.of("error", error));
    }
  }

  static CairnHealth of(DescribeResponse cluster) {
    long unavailable =
        cluster.getShardsList().stream()
            .filter(shard ->
                shard.getLeader() == 0 || shard.getInSyncReplicasCount() < shard.getNeededInSync())
            .count();
    return new CairnHealth(
        unavailable == 0 && cluster.getShardsCount() > 0 ? "UP" : "DOWN",
        Map.of(
            "nodes", cluster.getNodesCount(),
            "shards", cluster.getShardsCount(),
            "unavailableShards", unavailable));
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(HealthIndicator.class)
  @ConditionalOnProperty(name = ENABLED, matchIfMissing = true)
  static class Boot4 {

    @Bean(BEAN)
    @ConditionalOnMissingBean(name = BEAN)
    HealthIndicator indicator(CairnClient client) {
      return () -> {
        CairnHealth health = of(client);
        return Health.status(health.status).withDetails(health.details).build();
      };
    }
  }

  /** Spring Boot 3 has the same types in another package. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(org.springframework.boot.actuate.health.HealthIndicator.class)
  @ConditionalOnMissingClass("org.springframework.boot.health.contributor.HealthIndicator")
  @ConditionalOnProperty(name = ENABLED, matchIfMissing = true)
  static class Boot3 {

    @Bean(BEAN)
    @ConditionalOnMissingBean(name = BEAN)
    org.springframework.boot.actuate.health.HealthIndicator indicator(CairnClient client) {
      return () -> {
        CairnHealth health = of(client);
        return org.springframework.boot.actuate.health.Health.status(health.status)
            .withDetails(health.details)
            .build();
      };
    }
  }
}
