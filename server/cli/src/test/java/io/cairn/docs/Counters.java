package io.cairn.docs;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.awaitility.Awaitility.await;

import io.cairn.client.CairnClient;
import io.cairn.client.Txn;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicLong;

/**
 * An application that keeps incrementing the keys "a" and "z" in one transaction, until a call
 * fails. The values reveal a write that was lost, repeated or applied in part.
 */
final class Counters implements AutoCloseable {
  private static final Duration DEADLINE = Duration.ofMinutes(1);

  private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
  private final AtomicLong acknowledged = new AtomicLong();
  private final CairnClient client;
  private final Future<?> counting;

  Counters(String endpoints, Path ca) {
    client = CairnClient.builder().endpoints(endpoints).tls(ca).deadline(DEADLINE).build();
    counting = thread.scheduleWithFixedDelay(this::count, 0, 50, MILLISECONDS);
  }

  private void count() {
    client.txn(new Txn().increment("a", 1).increment("z", 1));
    acknowledged.incrementAndGet();
  }

  /** Waits for further acknowledgements, and throws the failure of any call so far. */
  void assertCounting() throws ExecutionException, InterruptedException {
    long goal = acknowledged.get() + 10;
    await().atMost(DEADLINE).until(() -> acknowledged.get() >= goal || counting.isDone());
    if (counting.isDone()) {
      counting.get();
    }
  }

  /** After {@link #close}, one more transaction may have been applied without an answer. */
  long acknowledged() {
    return acknowledged.get();
  }

  @Override
  public void close() {
    thread.shutdownNow();
    client.close();
    await().atMost(DEADLINE).until(thread::isTerminated);
  }
}
