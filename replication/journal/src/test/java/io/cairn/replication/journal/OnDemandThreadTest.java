package io.cairn.replication.journal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;

class OnDemandThreadTest {
  private final AtomicInteger brought = new AtomicInteger();
  private final AtomicInteger done = new AtomicInteger();
  private volatile boolean ending;
  private final OnDemandThread thread = new OnDemandThread("test", this::work);

  private boolean isNeeded() {
    return ending || done.get() < brought.get();
  }

  /** Rests whenever there is nothing to do. */
  private void work() {
    while (true) {
      done.set(brought.get());
      if (ending) {
        return;
      }
      if (!isNeeded()) {
        thread.rest(this::isNeeded);
        return;
      }
    }
  }

  private void awaitDone() {
    while (done.get() < brought.get()) {
      LockSupport.parkNanos(1);
    }
  }

  @Test
  void nothingThatIsBroughtWhileItGoesToRestIsLeftUndone() {
    thread.start();
    for (int i = 0; i < 5_000; i++) {
      brought.incrementAndGet();
      thread.wake();
      awaitDone(); // hangs if no thread picks up the work
    }
    while (!thread.isAway()) {
      LockSupport.parkNanos(1);
    }
    ending = true;
    thread.wake();
    thread.join();
    assertThat(thread.isAway()).as("the end is the work of a thread").isFalse();
  }

  @Test
  void beforeTheStartNothingHappens() {
    brought.incrementAndGet();
    thread.wake();
    thread.join();
    assertThat(thread.isAway()).isTrue();
    assertThat(done).hasValue(0);
  }
}
