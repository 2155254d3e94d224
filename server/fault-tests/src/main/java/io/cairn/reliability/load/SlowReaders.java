package io.cairn.reliability.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.util.concurrent.Uninterruptibles;
import io.cairn.client.CairnClient;
import io.cairn.client.ChangeBatch;
import io.cairn.client.Changes;
import io.cairn.client.CloseableIterator;
import io.cairn.client.KeyRange;
import io.cairn.client.KeyValue;
import io.cairn.client.ScanOptions;
import io.cairn.client.WatchOptions;
import io.cairn.reliability.bed.Keys;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Scans of large values and watches of the hot shard, whose programs take their time. */
public final class SlowReaders {
  /** The default of {@code limits.max-scans}. */
  private static final int SCANS = 64;

  private static final int WATCHES = 4;

  private final CairnClient client;
  private final List<Thread> threads = new ArrayList<>();
  private final Queue<String> failures = new ConcurrentLinkedQueue<>();
  private final CountDownLatch stopped = new CountDownLatch(1);

  public SlowReaders(CairnClient client) {
    this.client = client;
  }

  public void start() {
    for (int i = 0; i < SCANS + WATCHES; i++) {
      Thread thread =
          new Thread(i < SCANS ? this::scan : this::watch, i < SCANS ? "a scan" : "a watch");
      thread.setDaemon(true);
      thread.setUncaughtExceptionHandler(
          (own, failed) -> failures.add(own.getName() + " failed: " + failed));
      threads.add(thread);
      thread.start();
    }
  }

  private void scan() {
    byte[] prefix = (Keys.documents(DailyLoad.LARGE_PREFIX) + "large/").getBytes(UTF_8);
    while (goesOnAfter(40)) {
      try (CloseableIterator<KeyValue> entries =
          client.scan(ScanOptions.in(KeyRange.prefix(prefix)))) {
        while (entries.hasNext() && goesOnAfter(10)) {
          entries.next();
        }
      }
    }
  }

  /** Falls behind for half a minute, and then catches up. */
  private void watch() {
    try (Changes changes =
        client.watch(
            WatchOptions.prefix(Keys.documents(DailyLoad.HOT_PREFIX) + "hot/100000000")
                .snapshotFirst())) {
      while (goesOnAfter(30)) {
        long now = System.currentTimeMillis();
        ChangeBatch batch;
        do {
          batch = changes.next(Duration.ofSeconds(5));
        } while (batch != null
            && batch.changes().stream().allMatch(change -> change.modifiedMillis() < now)
            && goesOnAfter(0));
      }
    }
  }

  private boolean goesOnAfter(int seconds) {
    return !Uninterruptibles.awaitUninterruptibly(stopped, seconds, TimeUnit.SECONDS);
  }

  public List<String> failures() {
    return failures.stream().distinct().toList();
  }

  public void finish() throws InterruptedException {
    stopped.countDown();
    for (Thread thread : threads) {
      thread.join();
    }
  }
}
