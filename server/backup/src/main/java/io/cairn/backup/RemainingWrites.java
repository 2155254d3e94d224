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
 * Finds the writes that an interrupted restore still has to make in one key range, when it is
 * repeated. It compares the keys of the restore point (<i>cut</i>) with those that the cluster has
 * now (the <i>live</i> keys). A stored checkpoint of the progress would not do, because it could
 * not tell whether somebody has changed the restored keys since.
 *
 * <p>The caller passes the cut's keys to {@link #has} in key order, and writes those for which it
 * returns false. This class scans the live keys alongside, and deletes those that the cut lacks.
 * Only one thread may use it.
 */
final class RemainingWrites {
  private static final long PAGE_BYTES = 1 << 20;

  /** The approximate memory of an entry besides its key and value. */
  private static final long ENTRY_BYTES = 150;

  /**
   * Two expiry times that differ by no more than this count as equal. The cluster takes and returns
   * a time to live, not a point in time, so the delays of the write and of the read shift the
   * result.
   */
  private static final long EXPIRY_TOLERANCE_MILLIS = 2000;

  private final CairnClient client;
  private final RestoreWriter restoreWriter;
  private final KeySelection replaced;
  private final long leastVersion;

  /** The live keys that were scanned but not yet compared, in key order. */
  private final Deque<StoredChange> page = new ArrayDeque<>();

  /**
   * The scan of the live keys after {@link #page}; null once the range has been read to its end.
   */
  private @Nullable ScanOptions unread;

  /** The number of keys in the next page, adjusted so that a page has about {@link #PAGE_BYTES}. */
  private long pageKeys = 16;

  /**
   * @param restoreWriter makes the deletes, and retries the scans while the cluster refuses them
   * @param replaced the ranges in which a live key is deleted if the cut lacks it. They leave out
   *     those for which the backup is known to be missing keys.
   * @param leastVersion a live key with a lower version is written again even if its value is
   *     right, so that no key ends with a lower version than it had in the backup; 0 to accept any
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

  /**
   * Takes the cut's next key, and deletes the live keys between the previous key and this one.
   * Returns true if the cluster already has this key with the same value and expiry, and a high
   * enough version.
   */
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
