package io.cairn.client.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class CallbacksTest {

  /**
   * Virtual threads are not preempted. If the program's own kept all carriers busy, it would not
   * hear that it has lost a lock, and its mirrors would be stale.
   */
  @Test
  void listenersDoNotDependOnTheSchedulerOfVirtualThreads() {
    CompletableFuture<Thread> listener = new CompletableFuture<>();
    try (Callbacks callbacks = new Callbacks()) {
      callbacks.executeListener(() -> listener.complete(Thread.currentThread()));
      assertThat(listener.join().isVirtual()).isFalse();
    }
  }

  @Test
  void listenersThatBlockDoNotHoldUpTheOthers() throws InterruptedException {
    CompletableFuture<Boolean> end = new CompletableFuture<>();
    CountDownLatch called = new CountDownLatch(201);
    try (Callbacks callbacks = new Callbacks()) {
      for (int i = 0; i < 200; i++) {
        callbacks.executeListener(() -> {
          called.countDown();
          end.join();
        });
      }
      callbacks.executeListener(called::countDown);
      called.await();
    } finally {
      end.complete(true);
    }
  }

  @Test
  void aThousandListenersShareOneThread() {
    List<Runnable> threads = new ArrayList<>();
    ListenerPool pool = new ListenerPool(threads::add);
    AtomicInteger undisturbed = new AtomicInteger();
    for (int i = 0; i < 1000; i++) {
      pool.execute(() -> {
        undisturbed.addAndGet(Thread.currentThread().isInterrupted() ? 0 : 1);
        Thread.currentThread().interrupt();
      });
    }

    assertThat(threads).as("a worker and its supervisor").hasSize(2);
    threads.getFirst().run();
    assertThat(undisturbed).hasValue(1000);
  }
}
