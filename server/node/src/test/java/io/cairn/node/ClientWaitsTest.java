package io.cairn.node;

import static io.cairn.replication.core.Utf8.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.cairn.api.Failure;
import io.cairn.client.CairnException;
import io.cairn.client.Changes;
import io.cairn.client.DistributedKVStore;
import io.cairn.client.InvalidRequestException;
import io.cairn.client.KeptKey;
import io.cairn.client.Lock;
import io.cairn.client.ScanOptions;
import io.cairn.client.UnavailableException;
import io.cairn.client.WatchOptions;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

/** Timeouts, interrupts and callbacks: the manual's table of what ends a wait. */
class ClientWaitsTest extends SharedNodeTest {
  private static final Duration FOREVER = ChronoUnit.FOREVER.getDuration();

  @Test
  void aWaitMayBeZeroNegativeOrHuge() throws Exception {
    DistributedKVStore store = connect();
    Lock held = other.lock("job", LONG);
    try (Changes changes = store.client().watch(WatchOptions.key("key"))) {
      for (Duration none : List.of(Duration.ZERO, Duration.ofSeconds(Long.MIN_VALUE))) {
        assertThat(store.tryLock("job", LONG, none)).isNull();
        await().until(() -> changes.next(none) == null);
      }
      assertThat(changes.next(FOREVER)).isNotNull();
    }
    assertThat(store.tryLock("job", LONG, Duration.ofMillis(100))).isNull();
    awaitWaiters(0);

    Task<Boolean> waiter = new Task<>(() -> store.tryLock("job", LONG, FOREVER) != null);
    awaitWaiters(1);
    held.close();
    assertThat(waiter.get()).isTrue();
  }

  @Test
  void aTimeToLiveThatCannotWorkIsRefused() {
    DistributedKVStore store = connect();
    assertThatThrownBy(() -> store.lock("job", FOREVER))
        .isInstanceOf(InvalidRequestException.class);
    assertThatThrownBy(() -> store.keep("job", "", FOREVER))
        .isInstanceOf(InvalidRequestException.class);
    assertThatThrownBy(() -> store.lock("job", Duration.ZERO))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void aShortWaitEndsBeforeTheDeadlineAndItsLatePutIsUndone() {
    DistributedKVStore store = connect(line.to(node).deadline(LONG).requestTimeout(LONG));
    line.holdAnswersToPuts();

    assertThatThrownBy(() -> store.tryLock("job", LONG, Duration.ZERO))
        .isInstanceOf(UnavailableException.class);

    await().until(() -> other.exists("job"));
    line.release();
    await().until(() -> !other.exists("job"));
  }

  @Test
  void aLongWaitOutlastsTheDeadlineButLockAloneDoesNot() throws Exception {
    DistributedKVStore store = impatient();
    line.holdRequests();
    Task<Boolean> waiter = new Task<>(() -> store.tryLock("job", LONG, LONG) != null);

    for (int i = 0; i < 2; i++) {
      assertThatThrownBy(() -> store.lock("another", LONG))
          .isInstanceOf(UnavailableException.class);
    }

    line.release();
    assertThat(waiter.get()).isTrue();
  }

  @Test
  void aReleaseOutlastsTheDeadline() throws Exception {
    DistributedKVStore store = impatient();
    Lock lock = new Task<>(() -> store.tryLock("job", LONG, LONG)).get();
    int before = line.deletes.get();
    line.holdRequests();

    lock.close();

    await().until(() -> line.deletes.get() > before + 1);
    line.release();
    await().until(() -> !other.exists("job"));
  }

  /** Returns a store whose calls give up soon, and may do so on a busy machine too. */
  private DistributedKVStore impatient() {
    return connect(line.to(node).deadline(Duration.ofMillis(300)));
  }

  @Test
  void anInterruptedWaiterLeavesTheQueue() throws Exception {
    DistributedKVStore store = connect();
    try (Lock held = other.lock("job", LONG)) {
      Task<Boolean> waiter = interruptible(() -> store.lock("job", LONG));
      awaitWaiters(1);
      waiter.thread.interrupt();
      assertThat(waiter.get()).isTrue();
      assertThat(held.isHeld()).isTrue();
    }
    assertThat(connect().tryLock("job", LONG, Duration.ZERO)).isNotNull();
    awaitWaiters(0);
  }

  @Test
  void whatAnInterruptedCallHasWrittenIsUndone() throws Exception {
    DistributedKVStore store = connect(line.to(node));
    for (ThrowingCallable call :
        List.<ThrowingCallable>of(
            () -> store.lock("job", LONG), () -> store.keep("job", "here", LONG))) {
      line.holdAnswersToPuts();
      Task<Boolean> caller = interruptible(call);
      await().until(() -> other.exists("job"));

      caller.thread.interrupt();

      assertThat(caller.get()).isTrue();
      line.release();
      await().until(() -> !other.exists("job"));
    }
  }

  @Test
  void aWatchThatIsInterruptedBeforeItBeginsIsClosed() throws Exception {
    DistributedKVStore store = connect(line.to(node));
    CompletableFuture<Boolean> heard = new CompletableFuture<>();
    line.holdRequests();
    Task<Boolean> caller =
        interruptible(() -> store.client().watch(WatchOptions.all(), all -> heard.complete(true)));
    caller.thread.interrupt();
    assertThat(caller.get()).isTrue();

    line.release();
    try (Changes later = store.client().watch(WatchOptions.all())) {
      other.put("key", "value");
      later.next();
      await().until(() -> TestNodes.metric(node, "cairn_feeds_open") == 1);
    }
    assertThat(heard).isNotDone();
  }

  /** The task returns true if the call was cancelled, and has left the interrupt flag set. */
  private static Task<Boolean> interruptible(ThrowingCallable call) {
    return new Task<>(() ->
        catchThrowable(call) instanceof CairnException failure
            && failure.reason() == Failure.CANCELLED
            && Thread.interrupted());
  }

  @Test
  void aThreadCannotWaitForItself() {
    DistributedKVStore store = connect();
    try (Lock lock = store.lock("job", LONG)) {
      assertThatThrownBy(() -> store.lock("job", LONG))
          .isInstanceOf(IllegalStateException.class)
          .hasMessageContaining("already holds");
      assertThat(lock.isHeld()).isTrue();
    }
    store.lock("job", LONG).close();
  }

  @Test
  void aCallbackOfALostLockMayBlock() {
    DistributedKVStore store = connect(line.to(node));
    store.keep("service", "here", Duration.ofSeconds(1));
    Lock lock = store.lock("job", Duration.ofSeconds(1));
    CountDownLatch goesOn = new CountDownLatch(1);
    CompletableFuture<Void> blocked = lock.whenLost().thenRun(() -> pass(goesOn));
    CompletableFuture<Void> closed = lock.whenLost().thenRun(lock::close);

    line.holdRequests();
    await().until(() -> closed.isDone() && !other.exists("service"));
    line.release();

    await().until(() -> other.exists("service"));
    assertThat(blocked).isNotDone();
    goesOn.countDown();
  }

  @Test
  void inTheCallbackOfACallBlockingCallsThrowAndCloseDoesNotWait() {
    DistributedKVStore store = connect(line.to(node));
    Lock lock = store.lock("job", LONG);
    KeptKey kept = store.keep("service", "here", LONG);
    List<ThrowingCallable> blocking =
        List.of(
            () -> store.put("key", "value"),
            () -> store.lock("key", LONG),
            () -> store.keep("key", "value", LONG),
            () -> store.watch("key", change -> {}),
            () -> store.client().scan(ScanOptions.all()).hasNext());
    line.holdRequests();
    CompletableFuture<Void> callback =
        store
            .client()
            .async()
            .get(bytes("key"))
            .thenRun(() -> {
              blocking.forEach(
                  call -> assertThatThrownBy(call).hasMessageContaining("thenApplyAsync"));
              lock.close();
              kept.close();
              store.close();
            });

    line.release();

    callback.join();
    await().until(() -> other.keys().isEmpty() && store.client().isClosed());
  }

  @Test
  void moreWatchesThanAConnectionCarriesBlockNothing() throws InterruptedException {
    DistributedKVStore store = connect();
    CountDownLatch heard = new CountDownLatch(30);
    for (int i = 0; i < 30; i++) {
      store.watch("key", change -> heard.countDown());
    }

    store.put("key", "value");

    heard.await();
    assertThat(store.keys()).containsExactly("key");
  }

  @Test
  void aClientAtItsLimitOfCallsStillReleasesItsLock() {
    DistributedKVStore store = connect(line.to(node).maxOutstanding(1));
    Lock lock = store.lock("job", LONG);
    line.holdAnswersToPuts();
    CompletableFuture<Long> put = store.client().async().put(bytes("key"), bytes("value"));

    lock.close();

    assertThat(other.exists("job")).isFalse();
    assertThat(put).isNotDone();
  }
}
