package io.cairn.backup;

import io.cairn.backup.files.StoredChange;
import io.cairn.client.CairnClient;
import io.cairn.client.CloseableIterator;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.KeyValue;
import io.cairn.client.ScanOptions;
import io.cairn.client.VersionedValue;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Finds the writes that an interrupted restore still has to make in one range. It compares the
 * cut's keys with the cluster's, and deletes those that the cut lacks. A stored checkpoint could
 * not tell whether somebody has changed the restored keys since. Only one thread may use it.
 */
final class RemainingWrites {
  private static final long PAGE_BYTES = 1 << 20;

  /** The approximate memory of an entry besides its key and value. */
  private static final long ENTRY_BYTES = 150;

  /** A time to live is relative, so the delays of its write and its read shift its end. */
  private static final long EXPIRY_TOLERANCE_MILLIS = 2000;

  private final CairnClient client;
  private final RestoreWriter restoreWriter;
  private final KeySelection replaced;
  private final long leastVersion;
  private final Deque<StoredChange> page = new ArrayDeque<>();
  private @Nullable ScanOptions unread;
  private long pageKeys = 16;

  /**
   * @param replaced the keys that are deleted if the cut lacks them
   * @param leastVersion a key with a lower version is written again
   */
  RemainingWrites(
      CairnClient client,
      RestoreWriter restoreWriter,
      Range keys,
      KeySelection replaced,
      long leastVersion) {
    this.client = client;
    this.restoreWriter = restoreWriter;
    this.replaced = replaced;
    this.leastVersion = leastVersion;
    unread = ScanOptions.in(Destination.of(keys)).at(ConsistencyLevel.STRONG);
  }

  /** Takes the cut's next key. Returns true if the cluster has it already. */
  boolean has(StoredChange put) throws InterruptedException {
    while (hasNext() && Arrays.compareUnsigned(page.element().key(), put.key()) <= 0) {
      StoredChange live = page.remove();
      if (Arrays.equals(live.key(), put.key())) {
        return live.version() >= leastVersion
            && Arrays.equals(live.value(), put.value())
            && Math.abs(live.expiresMillis() - put.expiresMillis()) <= EXPIRY_TOLERANCE_MILLIS;
      }
      delete(live);
    }
    return false;
  }

  /** Deletes the cluster's keys after the last key of the cut. */
  void finish() throws InterruptedException {
    while (hasNext()) {
      delete(page.remove());
    }
  }

  private void delete(StoredChange live) throws InterruptedException {
    if (replaced.contains(Key.of(live.key()))) {
      restoreWriter.add(new StoredChange(StoredChange.Kind.DELETE, live.key(), new byte[0], 0, 0));
    }
  }

  private boolean hasNext() throws InterruptedException {
    ScanOptions rest = unread;
    if (page.isEmpty() && rest != null) {
      restoreWriter.read(() -> readPage(rest));
    }
    return !page.isEmpty();
  }

  /** Each page is a scan of its own, because hours of writing may lie between two pages. */
  private void readPage(ScanOptions rest) {
    page.clear();
    long bytes = 0;
    try (CloseableIterator<KeyValue> scan = client.scan(rest.limit(pageKeys))) {
      while (page.size() < pageKeys && bytes < 2 * PAGE_BYTES) {
        if (!scan.hasNext()) {
          unread = null;
          return;
        }
        KeyValue entry = scan.next();
        VersionedValue live = entry.value();
        long expiresMillis =
            live.ttlMillis() == 0 ? 0 : restoreWriter.nowMillis() + live.ttlMillis();
        page.add(StoredChange.entry(entry.key(), live.value(), live.version(), expiresMillis));
        bytes += ENTRY_BYTES + page.getLast().bytes();
      }
    }
    unread = rest.after(page.getLast().key());
    pageKeys = Math.max(1, page.size() * PAGE_BYTES / bytes);
  }
}
