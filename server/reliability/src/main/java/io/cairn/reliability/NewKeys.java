package io.cairn.reliability;

import io.cairn.client.CairnClient;
import io.cairn.client.CloseableIterator;
import io.cairn.client.ScanOptions;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Writes new keys, each once, and remembers which of them were confirmed. One thread writes, any
 * thread may read the counts.
 */
final class NewKeys {
  private final int valueBytes;
  private final int maxUnderWay;
  private final Semaphore free;

  // Guarded by this
  private final BitSet confirmed = new BitSet();
  private long lastConfirmedNanos = System.nanoTime();
  private @Nullable Throwable lastFailure;
  private int failed;
  private int sent;

  /**
   * @param maxUnderWay the maximum number of unanswered writes
   */
  NewKeys(int valueBytes, int maxUnderWay) {
    this.valueBytes = valueBytes;
    this.maxUnderWay = maxUnderWay;
    free = new Semaphore(maxUnderWay);
  }

  /** Writes the next key. Waits while too many are under way. */
  void write(CairnClient client) throws InterruptedException {
    free.acquire();
    int number = next();
    byte[] value = new byte[valueBytes];
    new Random(number).nextBytes(value); // cannot be compressed
    var unused =
        client
            .async()
            .put(key(number), value)
            .whenComplete(
                (version, failure) -> {
                  onAnswer(number, failure);
                  free.release();
                });
  }

  void awaitAnswers() throws InterruptedException {
    if (!free.tryAcquire(maxUnderWay, 1, TimeUnit.MINUTES)) {
      throw new IllegalStateException("writes are not answered");
    }
    free.release(maxUnderWay);
  }

  private synchronized int next() {
    return sent++;
  }

  private synchronized void onAnswer(int number, @Nullable Throwable failure) {
    if (failure == null) {
      confirmed.set(number);
      lastConfirmedNanos = System.nanoTime();
    } else {
      failed++;
      lastFailure = failure;
    }
  }

  synchronized int confirmed() {
    return confirmed.cardinality();
  }

  synchronized int failed() {
    return failed;
  }

  synchronized long nanosSinceConfirmed() {
    return System.nanoTime() - lastConfirmedNanos;
  }

  synchronized @Nullable Throwable lastFailure() {
    return lastFailure;
  }

  /** Returns the key with this number. Its bits are reversed to spread writes over all shards. */
  private static byte[] key(int number) {
    return hex(Integer.reverse(number)).getBytes(StandardCharsets.US_ASCII);
  }

  private static String hex(int number) {
    return String.format(Locale.ROOT, "%08x", number);
  }

  /** Returns comma-separated split keys that divide the written keys into equal parts. */
  static String splitKeys(int parts) {
    StringBuilder keys = new StringBuilder();
    for (int part = 1; part < parts; part++) {
      keys.append(part == 1 ? "" : ",").append(hex((int) ((part * (1L << 32)) / parts)));
    }
    return keys.toString();
  }

  /** Returns how many confirmed keys the store does not have. */
  synchronized int missing(CairnClient client) {
    BitSet left = (BitSet) confirmed.clone();
    try (CloseableIterator<byte[]> keys = client.keys(ScanOptions.all())) {
      while (keys.hasNext()) {
        String key = new String(keys.next(), StandardCharsets.US_ASCII);
        left.clear(Integer.reverse(Integer.parseUnsignedInt(key, 16)));
      }
    }
    return left.cardinality();
  }
}
