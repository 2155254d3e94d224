package io.cairn.node.upkeep;

import io.cairn.storage.KeyValueStore;
import io.cairn.storage.OpenCursor;
import io.cairn.storage.StoreClosedException;
import io.cairn.storage.StoreException;
import io.cairn.storage.StoreStatistics;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits what slow readers hold in the stores, whether they are scans, snapshot reads or digests.
 * Used by one thread.
 *
 * <p>Each check unpins all cursors, so none keeps a write buffer or a compacted file for longer. A
 * cursor then holds only its snapshot, which keeps overwritten values on disk: at most one more
 * copy of its store. The oldest cursor of a store may have that copy while the disk has room.
 * Further copies have a limit, so that the disk follows the live data. Beyond either limit, the
 * cursors that have gone unread the longest lose their snapshots.
 */
final class SlowCursors {
  private static final Logger LOG = LoggerFactory.getLogger(SlowCursors.class);

  static final long CHECK_MILLIS = 200;

  /** A cursor counts as slow once it has been open for so many checks. */
  static final int SLOW_CHECKS = 5;

  /** Further copies may take so many times the size of their stores. */
  private static final int MOST_COPIES = 2;

  /** However small the stores are, they may take this much. */
  private static final long ALLOWED_BYTES = 256 << 20;

  /** Stores may have grown since their readers came, so a copy counts as at least this part. */
  private static final int ALLOWED_PARTS = 8;

  /** On a full disk, ending a reader that makes progress must free at least this part. */
  private static final int NEGLIGIBLE_PARTS = 32;

  private static final class Reader {
    private final OpenCursor cursor;
    private final long firstCheck;
    private long lastReadCheck;

    /** The size of its store before slow readers made it grow. */
    private long baseBytes;

    Reader(OpenCursor cursor, long check, long baseBytes) {
      this.cursor = cursor;
      this.baseBytes = baseBytes;
      firstCheck = check;
      lastReadCheck = check;
    }
  }

  private final long allowedBytes;
  private Map<OpenCursor, Reader> readers = new HashMap<>();
  private long checks;

  SlowCursors() {
    this(ALLOWED_BYTES);
  }

  SlowCursors(long allowedBytes) {
    this.allowedBytes = allowedBytes;
  }

  /**
   * @param roomBytes the disk space that is left before puts are refused; may be negative
   */
  void check(List<KeyValueStore> stores, long roomBytes) {
    checks++;
    Map<OpenCursor, Reader> open = new HashMap<>();
    List<Holding> holdings = new ArrayList<>();
    for (KeyValueStore store : stores) {
      try {
        List<OpenCursor> cursors = store.openCursors();
        if (!cursors.isEmpty()) {
          holdings.add(unpin(cursors, store.statistics(), open));
        }
      } catch (StoreClosedException | StoreException failed) {
        LOG.debug("The cursors of a store are not checked: {}", failed.getMessage());
      }
    }
    readers = open;
    revokeBeyondLimits(holdings, roomBytes);
  }

  private Holding unpin(
      List<OpenCursor> cursors, StoreStatistics store, Map<OpenCursor, Reader> open) {
    Holding holding = new Holding(store.diskBytes() + store.memoryBytes());
    for (OpenCursor cursor : cursors) {
      Reader known = readers.get(cursor);
      Reader reader = known == null ? new Reader(cursor, checks, holding.storeBytes) : known;
      open.put(cursor, reader);
      if (cursor.unpin()) {
        reader.lastReadCheck = checks;
      }
      if (checks - reader.firstCheck >= SLOW_CHECKS) {
        holding.slow.add(reader);
      }
    }
    holding.estimate();
    return holding;
  }

  private void revokeBeyondLimits(List<Holding> holdings, long roomBytes) {
    long baseBytes = holdings.stream().mapToLong(holding -> holding.baseBytes).sum();
    long mostFurtherBytes = Math.max(allowedBytes, MOST_COPIES * baseBytes);
    long furtherBytes = holdings.stream().mapToLong(holding -> holding.furtherBytes).sum();
    long firstBytes = holdings.stream().mapToLong(holding -> holding.firstBytes).sum();
    List<Map.Entry<Reader, Holding>> candidates = new ArrayList<>();
    holdings.forEach(each -> each.slow.forEach(reader -> candidates.add(Map.entry(reader, each))));
    candidates.sort(
        Map.Entry.comparingByKey(
            Comparator.<Reader>comparingLong(reader -> reader.lastReadCheck)
                .thenComparingLong(reader -> reader.firstCheck)));
    int revoked = 0;
    for (Map.Entry<Reader, Holding> candidate : candidates) {
      Holding holding = candidate.getValue();
      boolean isRead = checks - candidate.getKey().lastReadCheck < SLOW_CHECKS;
      long mostBytes = isRead ? Math.max(roomBytes, allowedBytes / NEGLIGIBLE_PARTS) : roomBytes;
      boolean isInTheWay =
          (furtherBytes > mostFurtherBytes && holding.furtherBytes > 0)
              || (firstBytes + furtherBytes > mostBytes && holding.firstBytes > 0);
      if (isInTheWay) {
        if (!candidate.getKey().cursor.revoke()) {
          break; // its turn comes again, and nobody else need go in its place
        }
        revoked++;
        furtherBytes -= holding.furtherBytes;
        firstBytes -= holding.firstBytes;
        holding.remove(candidate.getKey());
        furtherBytes += holding.furtherBytes;
        firstBytes += holding.firstBytes;
      }
    }
    if (revoked > 0) {
      LOG.info("Slow reads kept too much overwritten data on disk, so {} were ended", revoked);
    }
  }

  /** The disk space that the slow readers of one store may be holding. */
  private final class Holding {
    private final long storeBytes;
    private final List<Reader> slow = new ArrayList<>();
    private long baseBytes;

    /** The values that the oldest snapshot keeps. */
    private long firstBytes;

    /** The values that only later snapshots keep. */
    private long furtherBytes;

    Holding(long storeBytes) {
      this.storeBytes = storeBytes;
    }

    /** A revoked reader's values stay for a while, and must not pass for live data meanwhile. */
    void remove(Reader revoked) {
      slow.remove(revoked);
      for (Reader other : slow) {
        other.baseBytes = Math.min(other.baseBytes, revoked.baseBytes);
      }
      estimate();
    }

    /**
     * RocksDB does not tell what snapshots keep, so this takes the least of three bounds. The store
     * has grown by these values, they were written between the first and the last snapshot, and
     * each snapshot keeps at most one copy.
     */
    void estimate() {
      if (slow.isEmpty()) {
        firstBytes = 0;
        furtherBytes = 0;
        return;
      }
      LongSummaryStatistics written =
          slow.stream().mapToLong(reader -> reader.cursor.writtenSinceBytes()).summaryStatistics();
      baseBytes = slow.stream().mapToLong(reader -> reader.baseBytes).min().orElseThrow();
      long copiesBytes = (slow.size() - 1) * Math.max(baseBytes, allowedBytes / ALLOWED_PARTS);
      long grownBytes = Math.max(0, storeBytes - baseBytes);
      firstBytes = Math.min(written.getMax(), baseBytes);
      furtherBytes =
          Math.min(grownBytes, Math.min(written.getMax() - written.getMin(), copiesBytes));
    }
  }
}
