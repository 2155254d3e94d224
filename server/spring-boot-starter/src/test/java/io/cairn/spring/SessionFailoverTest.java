package io.cairn.spring;

import static io.cairn.spring.SessionApplication.LOGGED_IN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.spring.SessionApplication.Browser;
import io.cairn.test.CairnCluster;
import io.cairn.test.CairnTest;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.ConfigurableApplicationContext;

/** Visitors log in, change their ids and log out while one node after the other is killed. */
@Tag("cluster")
@Tag("soak")
@CairnTest(nodes = 3, settings = "split-keys=spring-session/8,spring-session/users")
class SessionFailoverTest {

  private final AtomicInteger rounds = new AtomicInteger();
  private final AtomicBoolean stopped = new AtomicBoolean();

  @Test
  void sessionsAndLogoutsSurviveTheLossOfEachNode(CairnCluster cluster) {
    try (ConfigurableApplicationContext application =
        SessionApplication.start(
            "cairn.session.enabled=true",
            "cairn.deadline=2m",
            "cairn.endpoints=" + cluster.endpoints())) {
      List<CompletableFuture<Void>> visitors =
          IntStream.range(0, 4)
              .mapToObj(i ->
                  CompletableFuture.runAsync(
                      () -> visit(application, "user" + i), Thread::startVirtualThread))
              .toList();
      try {
        for (var node : cluster.nodes()) {
          awaitProgress(visitors);
          node.kill();
          awaitProgress(visitors);
          node.start();
          cluster.awaitInSync();
        }
      } finally {
        stopped.set(true);
      }
      visitors.forEach(CompletableFuture::join);
      assertThat(cluster.store().keys())
          .as("a session and an index entry for each visitor")
          .filteredOn(key -> !key.endsWith("/ended"))
          .hasSize(2 * visitors.size());
    }
  }

  private void visit(ConfigurableApplicationContext application, String user) {
    CairnSessionRepository sessions = application.getBean(CairnSessionRepository.class);
    Browser steady = new Browser(application);
    steady.visit("/login:" + user);
    for (int round = 0; !stopped.get(); round++, rounds.incrementAndGet()) {
      steady.visit("/changeId/set:" + round);
      assertThat(steady.visit("/").split(", ", -1)).hasSize(round + 2);

      Browser leaving = new Browser(application);
      leaving.visit("/login:" + user);
      Supplier<String> slow = leaving.begin(round % 2 == 0 ? "/set:a/pause" : "/changeId/pause");
      assertThat(sessions.findByPrincipalName(user)).hasSize(2);
      leaving.visit("/logout");
      assertThat(slow.get()).contains(LOGGED_IN);
      assertThat(sessions.findByPrincipalName(user)).hasSize(1);
    }
  }

  private void awaitProgress(List<CompletableFuture<Void>> visitors) {
    int goal = rounds.get() + 20;
    await()
        .atMost(Duration.ofMinutes(2))
        .until(() -> rounds.get() > goal || visitors.stream().anyMatch(CompletableFuture::isDone));
  }
}
