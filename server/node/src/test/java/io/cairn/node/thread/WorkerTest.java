package io.cairn.node.thread;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class WorkerTest {
  private static final Duration LIMIT = Duration.ofSeconds(30);

  private final AtomicReference<FailStop.Failure> failure = new AtomicReference<>();
  private final FailStop failStop = new FailStop(failure::set);

  /** Records its work. This needs no lock, because only one thread works at a time. */
  private class Recorder extends Worker<Integer> {
    final List<Integer> done = new ArrayList<>();
    final AtomicInteger inside = new AtomicInteger();
    final AtomicInteger doneByOthers = new AtomicInteger();
    final String name;
    private volatile int doneCount;

    Recorder() {
      this(TimeUnit.SECONDS.toNanos(10));
    }

    Recorder(long patienceNanos) {
      this("recorder " + UUID.randomUUID(), null, patienceNanos);
    }

    Recorder(String name, @Nullable Executor helpers, long patienceNanos) {
      super(name, failStop, helpers, patienceNanos);
      this.name = name;
    }

    @Override
    protected void work(List<Integer> items) {
      assertThat(inside.incrementAndGet()).isEqualTo(1);
      done.addAll(items);
      doneCount = done.size();
      if (!Thread.currentThread().getName().equals(name)) {
        doneByOthers.addAndGet(items.size());
      }
      inside.decrementAndGet();
    }
  }

  @Test
  void whoBringsSomethingDoesItWhenNobodyElseDoes() {
    Recorder worker = new Recorder();
    worker.start();
    worker.put(1);
    worker.workOrWake();
    await().atMost(LIMIT).until(() -> worker.doneCount == 1);
    worker.stop();
    worker.join();
    assertThat(worker.done).containsExactly(1);
  }

  /** A node opens hundreds of replicas at once, and most never need a thread of their own. */
  @Test
  void noThreadStartsUntilItIsWoken() {
    Recorder worker = new Recorder();
    worker.start();
    worker.put(1);
    worker.workOrWake();
    assertThat(worker.doneByOthers).hasValue(1);
    assertThat(Thread.getAllStackTraces().keySet())
        .extracting(Thread::getName)
        .doesNotContain(worker.name);
    worker.stop();
    worker.join();
  }

  /** An ended worker must not leak: replicas come and go, and each has megabytes of buffers. */
  @Test
  void nobodyHoldsOnToAWorkerThatHasEnded() {
    WeakReference<Recorder> ended = new WeakReference<>(ended());
    await()
        .atMost(LIMIT)
        .until(() -> {
          System.gc();
          return ended.get() == null;
        });
  }

  private Recorder ended() {
    Recorder worker = new Recorder();
    worker.start();
    worker.stop();
    worker.join();
    return worker;
  }

  @Test
  void beforeItIsStartedNothingIsDone() {
    Recorder worker = new Recorder();
    worker.put(1);
    worker.workOrWake();
    assertThat(worker.done).isEmpty();
    worker.start();
    await().atMost(LIMIT).until(() -> worker.doneCount == 1);
    worker.stop();
    worker.join();
  }

  @Test
  void ofManyWhoBringSomethingOneAtATimeWorksAndNothingIsLeftOut() throws InterruptedException {
    bringMuch(new Recorder());
  }

  @Test
  void nothingIsLeftOutWhileThreadsEndForARest() throws InterruptedException {
    bringMuch(new Recorder(0));
  }

  @Test
  void helpersLeaveNothingOut() throws InterruptedException {
    ExecutorService helpers = Executors.newFixedThreadPool(2);
    try {
      bringMuch(new Recorder("helped", helpers, Long.MAX_VALUE));
    } finally {
      helpers.shutdown();
    }
  }

  @Test
  void aWorkerWithHelpersAsksForOneAtATimeAndStartsNoThread() {
    List<Runnable> asked = new ArrayList<>();
    Recorder worker = new Recorder("helped once", asked::add, Long.MAX_VALUE);
    worker.start();
    for (int item = 0; item < 3; item++) {
      worker.put(item);
      worker.wake();
    }
    assertThat(asked).hasSize(1);
    asked.getFirst().run();
    assertThat(worker.doneByOthers).hasValue(3);
    worker.stop();
    worker.join();
  }

  private void bringMuch(Recorder worker) throws InterruptedException {
    int producers = 4;
    int each = 20_000;
    worker.start();
    CountDownLatch ready = new CountDownLatch(producers);
    List<Thread> threads = new ArrayList<>();
    for (int p = 0; p < producers; p++) {
      int producer = p;
      Thread thread =
          new Thread(() -> {
            ready.countDown();
            for (int i = 0; i < each; i++) {
              worker.put(producer * each + i);
              if (producer % 2 == 0) {
                worker.workOrWake();
              } else {
                worker.wake();
              }
            }
          });
      threads.add(thread);
      thread.start();
    }
    for (Thread thread : threads) {
      thread.join();
    }
    await().atMost(LIMIT).until(() -> worker.doneCount == producers * each);
    worker.stop();
    worker.join();
    assertThat(failure).hasNullValue();
    assertThat(worker.doneByOthers).hasPositiveValue();
    for (int p = 0; p < producers; p++) {
      int producer = p;
      assertThat(worker.done.stream().filter(item -> item / each == producer).toList())
          .isEqualTo(IntStream.range(p * each, (p + 1) * each).boxed().toList());
    }
  }

  @Test
  void aFailureOfWhoeverWorksStopsTheNode() {
    AtomicInteger ends = new AtomicInteger();
    Worker<Integer> worker =
        new Worker<>("failing", failStop) {
          @Override
          protected void work(List<Integer> items) {
            throw new IllegalStateException("planted");
          }

          @Override
          protected void end(List<Integer> undone) {
            ends.incrementAndGet();
          }
        };
    worker.start();
    worker.put(1);
    worker.workOrWake();
    worker.join();
    FailStop.Failure found = failure.get();
    assertThat(found).isNotNull();
    assertThat(found.reason()).isEqualTo("failing failed: planted");
    assertThat(ends).hasValue(0);
  }

  @Test
  void whatIsPutAfterTheEndIsEndedByWhoPutsIt() {
    List<Integer> late = new ArrayList<>();
    Worker<Integer> worker =
        new Worker<>("ending", failStop) {
          @Override
          protected void work(List<Integer> items) {}

          @Override
          protected void end(List<Integer> undone) {
            late.addAll(undone);
          }
        };
    worker.start();
    worker.stop();
    worker.join();
    worker.put(7);
    worker.workOrWake();
    assertThat(late).containsExactly(7);
  }
}
