package io.cairn.node;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.client.CairnClientBuilder;
import io.cairn.client.CairnException;
import io.cairn.client.DistributedKVStore;
import io.cairn.client.Lock;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The base of tests in which several clients use one node, which is emptied after each test. */
@Timeout(120)
@SuppressWarnings("NullAway.Init")
abstract class SharedNodeTest {
  /** Longer than any test: a lock with this time to live is free only if it was released. */
  static final Duration LONG = Duration.ofMinutes(10);

  static CairnNode node;

  /** Another program, which looks at what the tested client has done. */
  static DistributedKVStore other;

  final Line line = new Line();
  private final List<DistributedKVStore> stores = new ArrayList<>();

  @BeforeAll
  static void start(@TempDir Path directory) {
    node = TestNodes.start(directory, Map.of("limits.max-calls-per-connection", "10"));
    other = DistributedKVStore.connect(TestNodes.address(node));
  }

  @AfterEach
  void clean() {
    line.release();
    stores.forEach(DistributedKVStore::close);
    other.clear();
  }

  @AfterAll
  static void stop() {
    other.close();
    node.close();
  }

  DistributedKVStore connect() {
    return connect(TestNodes.clientOf(node));
  }

  DistributedKVStore connect(CairnClientBuilder builder) {
    DistributedKVStore store = DistributedKVStore.over(builder.build());
    stores.add(store);
    // Its deadline may be short.
    await()
        .ignoreExceptionsMatching(
            thrown -> thrown instanceof CairnException call && call.reason().isRetryable())
        .until(() -> !store.exists("absent"));
    return store;
  }

  static ConditionFactory await() {
    return Awaitility.await().pollInterval(Duration.ofMillis(5));
  }

  /** Waits until this many are in the queue of the lock "job". */
  static void awaitWaiters(int count) {
    await().until(() -> Lock.waiters(other.client(), "job".getBytes(UTF_8)) == count);
  }

  /** Returns when the latch is open, or with the flag set when the thread is interrupted. */
  static void pass(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** Work on a thread of its own. */
  static final class Task<T> extends FutureTask<T> {
    final Thread thread = new Thread(this);

    Task(Callable<T> work) {
      super(work);
      thread.start();
    }
  }
}
