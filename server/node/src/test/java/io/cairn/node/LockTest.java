package io.cairn.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.cairn.client.DistributedKVStore;
import io.cairn.client.Election;
import io.cairn.client.KeptKey;
import io.cairn.client.Lock;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Locks and elections of several clients on one node. */
class LockTest {
  private static final Duration TTL = Duration.ofSeconds(2);
  private static final Duration SHORT = Duration.ofSeconds(1);

  @TempDir Path directory;

  private static DistributedKVStore connect(CairnNode node) {
    return DistributedKVStore.connect("127.0.0.1:" + node.ports().client());
  }

  @Test
  void oneAtATimeHoldsTheLock() {
    try (CairnNode node = TestNodes.start(directory);
        DistributedKVStore store = connect(node);
        DistributedKVStore other = connect(node)) {
      AtomicInteger holders = new AtomicInteger();
      List<Long> tokens = new CopyOnWriteArrayList<>();
      List<CompletableFuture<Void>> turns = new ArrayList<>();
      for (int i = 0; i < 12; i++) {
        DistributedKVStore mine = i % 2 == 0 ? store : other;
        turns.add(
            CompletableFuture.runAsync(
                () -> {
                  try (Lock lock = mine.lock("job", TTL)) {
                    assertThat(holders.incrementAndGet()).isEqualTo(1);
                    assertThat(lock.isHeld()).isTrue();
                    tokens.add(lock.token());
                    holders.decrementAndGet();
                  }
                },
                task -> new Thread(task).start()));
      }
      turns.forEach(CompletableFuture::join);
      assertThat(tokens).hasSize(12).isSorted().doesNotHaveDuplicates();
      assertThat(store.exists("job")).isFalse();
    }
  }

  @Test
  void aHolderKeepsTheLockForLongerThanItsTimeToLive() {
    try (CairnNode node = TestNodes.start(directory);
        DistributedKVStore store = connect(node)) {
      try (Lock lock = store.lock("job", SHORT)) {
        assertThat(store.tryLock("job", SHORT, SHORT.multipliedBy(2))).isNull();
        assertThat(lock.isHeld()).isTrue();
      }
      try (Lock next = store.tryLock("job", SHORT, Duration.ZERO)) {
        assertThat(next).isNotNull();
      }
    }
  }

  @Test
  void theLockOfADeadHolderIsFreeAfterItsTimeToLive() {
    try (CairnNode node = TestNodes.start(directory);
        DistributedKVStore store = connect(node)) {
      DistributedKVStore dead = connect(node);
      Lock lost = dead.lock("job", SHORT);
      dead.close();
      try (Lock next = store.lock("job", TTL)) {
        assertThat(next.token()).isGreaterThan(lost.token());
        await().until(() -> !lost.isHeld());
      }
    }
  }

  @Test
  void aHolderHearsThatItHasLostTheLock() {
    try (CairnNode node = TestNodes.start(directory);
        DistributedKVStore store = connect(node);
        Lock lock = store.lock("job", SHORT)) {
      store.delete("job"); // as if the lock had expired during a pause
      lock.whenLost().join();
      assertThat(lock.isHeld()).isFalse();
    }
  }

  @Test
  void anElectedLeaderLeadsUntilItReturns() throws InterruptedException {
    try (CairnNode node = TestNodes.start(directory);
        DistributedKVStore store = connect(node)) {
      CountDownLatch resigns = new CountDownLatch(1);
      List<String> leaders = new CopyOnWriteArrayList<>();
      Election ann =
          store.election(
              "leader",
              "ann",
              TTL,
              lock -> {
                leaders.add("ann");
                awaitQuietly(resigns);
              });
      await().until(ann::isLeader);
      Election bob =
          store.election(
              "leader",
              "bob",
              TTL,
              lock -> {
                leaders.add("bob");
                awaitQuietly(new CountDownLatch(1));
              });
      assertThat(bob.leaderOrNull()).isEqualTo("ann");
      assertThat(bob.isLeader()).isFalse();
      ann.close();
      await().until(bob::isLeader);
      assertThat(leaders).containsExactly("ann", "bob");
      bob.close();
      assertThat(bob.leaderOrNull()).isNull();
    }
  }

  @Test
  void aKeptKeyStaysUntilItIsClosedOrTheProgramDies() {
    try (CairnNode node = TestNodes.start(directory);
        DistributedKVStore store = connect(node)) {
      DistributedKVStore other = connect(node);
      KeptKey kept = other.keep("service/1", "here", SHORT);
      KeptKey closed = other.keep("service/2", "here", SHORT);
      closed.close();
      assertThat(store.keys()).containsExactly("service/1");
      store.delete("service/1");
      await().until(() -> store.exists("service/1"));
      other.close();
      await().until(() -> !store.exists("service/1"));
      kept.close();
    }
  }

  private static void awaitQuietly(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException leadLost) {
      Thread.currentThread().interrupt();
    }
  }

  @Test
  void aKeyWithAnotherUseIsRefused() {
    try (CairnNode node = TestNodes.start(directory);
        DistributedKVStore store = connect(node)) {
      store.put("data", "1");
      assertThatThrownBy(() -> store.lock("data", TTL))
          .isInstanceOf(IllegalStateException.class)
          .hasMessageContaining("it is not a lock");
    }
  }
}
