package io.cairn.compare.client;

import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Puts of one key, each of which ends when all watchers of that key have reported it. */
public final class Watchers {
  public static final String KEY = "watched";
  private static final int MANY = 1_000;
  private static final int PATIENCE_SECONDS = 30;

  /** Writes a value under {@link #KEY}. */
  public interface Put {
    void put(byte[] value) throws Exception;
  }

  private final int count;
  private final AtomicLong puts = new AtomicLong(System.nanoTime());
  private final Map<ByteBuffer, CountDownLatch> unreported = new ConcurrentHashMap<>();

  /** The feature is "watch" for one watcher, or "watchers" for a thousand. */
  public Watchers(String feature) {
    this.count = feature.equals("watch") ? 1 : MANY;
  }

  public int count() {
    return count;
  }

  public Feature feature(Put store) {
    return _ -> {
      ByteBuffer value = ByteBuffer.allocate(Long.BYTES).putLong(0, puts.incrementAndGet());
      CountDownLatch reports = new CountDownLatch(count);
      unreported.put(value, reports);
      try {
        store.put(value.array());
        return reports.await(PATIENCE_SECONDS, TimeUnit.SECONDS);
      } finally {
        unreported.remove(value);
      }
    };
  }

  /** One watcher reports this value. */
  public void onChange(byte @Nullable [] value) {
    CountDownLatch reports = value == null ? null : unreported.get(ByteBuffer.wrap(value));
    if (reports != null) {
      reports.countDown();
    }
  }
}
