package io.cairn.node;

import static io.cairn.node.SharedNodeTest.pass;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.cairn.client.DistributedKVStore;
import io.cairn.client.Election;
import io.cairn.client.InvalidRequestException;
import io.cairn.client.KeptKey;
import io.cairn.client.KeyRange;
import io.cairn.client.Lock;
import io.cairn.client.ScanOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Locks and elections of several clients on one node. */
class LockTest extends OwnNodeTest {
  private static final Duration TTL = Duration.ofSeconds(2);
  private static final Duration LONG = Duration.ofMinutes(10);
  private static final Duration SHORT = Duration.ofSeconds(1);

  @BeforeEach
  void startNode() {
    start();
  }

  @Test
  void oneAtATimeHoldsTheLock() {
    try (DistributedKVStore other = DistributedKVStore.connect(TestNodes.address(node))) {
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
    try (Lock lock = store.lock("job", SHORT)) {
      assertThat(store.tryLock("job", SHORT, SHORT.multipliedBy(2))).isNull();
      assertThat(lock.isHeld()).isTrue();
    }
    try (Lock next = store.tryLock("job", SHORT, Duration.ZERO)) {
      assertThat(next).isNotNull();
    }
  }

  @Test
  void theLockOfADeadHolderIsFreeAfterItsTimeToLive() {
    Line line = new Line();
    DistributedKVStore dead = DistributedKVStore.over(line.to(node).build());
    Lock lost = dead.lock("job", SHORT);
    line.holdRequests();
    try (Lock next = store.lock("job", TTL)) {
      assertThat(next.token()).isGreaterThan(lost.token());
      assertThat(lost.isHeld()).isFalse();
    } finally {
      line.release();
      dead.close();
    }
  }

  @Test
  void aHolderHearsThatItHasLostTheLock() {
    try (Lock lock = store.lock("job", SHORT)) {
      store.delete("job"); // as if the lock had expired during a pause
      lock.whenLost().join();
      assertThat(lock.isHeld()).isFalse();
    }
  }

  @Test
  void anElectedLeaderLeadsUntilItReturns() throws InterruptedException {
    CountDownLatch resigns = new CountDownLatch(1);
    List<String> leaders = new CopyOnWriteArrayList<>();
    Election ann =
        store.election(
            "leader",
            "ann",
            TTL,
            lock -> {
              leaders.add("ann");
              pass(resigns);
            });
    await().until(ann::isLeader);
    Election bob =
        store.election(
            "leader",
            "bob",
            TTL,
            lock -> {
              leaders.add("bob");
              pass(new CountDownLatch(1));
            });
    assertThat(bob.leaderOrNull()).isEqualTo("ann");
    assertThat(String.valueOf(store.lockHolderOrNull("leader")))
        .matches("process " + ProcessHandle.current().pid() + " on .+ since .+ candidate ann");
    assertThat(bob.isLeader()).isFalse();
    ann.close();
    await().until(bob::isLeader);
    assertThat(leaders).containsExactly("ann", "bob");
    bob.close();
    assertThat(bob.leaderOrNull()).isNull();
  }

  @Test
  void aLeaderThatReturnsLetsAWaitingCandidateGoFirst() {
    CountDownLatch resigns = new CountDownLatch(1);
    List<String> leaders = new CopyOnWriteArrayList<>();
    Consumer<Lock> annLeads =
        lock -> {
          leaders.add("ann");
          pass(resigns);
        };
    try (Election ann = store.election("leader", "ann", LONG, annLeads)) {
      await().until(ann::isLeader);
      try (Election bob = store.election("leader", "bob", LONG, lock -> leaders.add("bob"))) {
        await().until(() -> Lock.waiters(client, "leader".getBytes(UTF_8)) == 1);
        assertThat(bob.isLeader()).isFalse();
        resigns.countDown();
        await().until(() -> leaders.size() > 1);
        assertThat(leaders.get(1)).isEqualTo("bob");
      }
    }
  }

  @Test
  void anElectionReportsWhatItsFunctionThrows() {
    List<Throwable> reported = new CopyOnWriteArrayList<>();
    Election election =
        reportingTo(reported, () -> store.election("leader", "ann", LONG, lock -> store.get("")));
    await().until(() -> reported.size() >= 2); // it is elected again
    election.close();
    assertThat(reported).allMatch(InvalidRequestException.class::isInstance);
  }

  @Test
  void anElectionWithAnInvalidNameIsRefused() {
    assertThatThrownBy(() -> store.election("", "ann", LONG, lock -> {}))
        .isInstanceOf(InvalidRequestException.class);

    List<Throwable> reported = new CopyOnWriteArrayList<>();
    Election election =
        reportingTo(reported, () -> store.election("x".repeat(70_000), "ann", LONG, lock -> {}));
    await().until(() -> !reported.isEmpty());
    election.close();
    assertThat(reported).singleElement().isInstanceOf(InvalidRequestException.class);
  }

  /** Begins the election in a thread group, whose handler the election's thread inherits. */
  private static Election reportingTo(List<Throwable> reported, Supplier<Election> begin) {
    ThreadGroup group =
        new ThreadGroup("candidates") {
          @Override
          public void uncaughtException(Thread thread, Throwable failure) {
            reported.add(failure);
          }
        };
    return CompletableFuture.supplyAsync(begin, task -> new Thread(group, task).start()).join();
  }

  @Test
  void theCallerMayReuseItsArrays() {
    byte[] key = {'a'};
    Lock lock = client.lock(key, LONG);
    key[0] = 'b';
    try (Election election =
        client.election(key, "ann", LONG, won -> pass(new CountDownLatch(1)))) {
      await().until(election::isLeader);
      ScanOptions after = ScanOptions.all().after(key);
      key[0] = 'c';
      client.transact(tx -> {
        tx.put(key, new byte[] {'1'});
        Objects.requireNonNull(tx.get(key))[0] = '2';
        tx.scan(KeyRange.prefix(key)).values().forEach(value -> value[0] = '3');
        return true;
      });
      lock.close();

      SoftAssertions.assertSoftly(softly -> {
        softly.assertThat(store.exists("a")).isFalse();
        softly.assertThat(election.leaderOrNull()).isEqualTo("ann");
        softly.assertThat(after.after()).containsExactly('b');
        softly.assertThat(store.get("c")).isEqualTo("1");
      });
    }
  }

  @Test
  void aKeptKeyStaysUntilItIsClosedOrTheProgramDies() {
    Line line = new Line();
    DistributedKVStore other = DistributedKVStore.over(line.to(node).build());
    KeptKey kept = other.keep("service/1", "here", SHORT);
    KeptKey closed = other.keep("service/2", "here", SHORT);
    closed.close();
    assertThat(store.keys()).containsExactly("service/1");
    store.delete("service/1");
    await().until(() -> store.exists("service/1"));
    line.holdRequests();
    await().until(() -> !store.exists("service/1"));
    line.release();
    kept.close();
    other.close();
  }

  @Test
  void aKeyWithAnotherUseIsRefused() {
    store.put("data", "1");
    assertThatThrownBy(() -> store.lock("data", TTL))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("it is not a lock");
  }
}
