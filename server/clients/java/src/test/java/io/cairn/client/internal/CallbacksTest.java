package io.cairn.client.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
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
      callbacks.execute(() -> listener.complete(Thread.currentThread()));
      assertThat(listener.join().isVirtual()).isFalse();
    }
  }
}
