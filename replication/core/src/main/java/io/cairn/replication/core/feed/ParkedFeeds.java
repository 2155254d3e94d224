package io.cairn.replication.core.feed;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.position.FeedPosition;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.OperationCursor;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The change feeds of one shard. A feed that has caught up is parked: it stops reading the log
 * itself. Each new record is then read once for all of them, and wakes only the feeds whose keys it
 * changes. The positions of the other feeds advance past the record. So a thousand unaffected feeds
 * cost only one lookup for each write.
 *
 * <p>While a feed is parked, nobody else may use it. The caller's lock protects this object and all
 * parked feeds.
 */
public final class ParkedFeeds {

  private final List<ShardFeed> all = new ArrayList<>();

  /** The feeds of single keys, by key. */
  private final TreeMap<Key, List<ShardFeed>> byKey = new TreeMap<>();

  /** The feeds that watch a key range, indexed by the range's longest common prefix. */
  private final TreeMap<Key, List<ShardFeed>> byPrefix = new TreeMap<>();

  /** The number of prefixes in {@link #byPrefix}, by prefix length. */
  private final TreeMap<Integer, Integer> prefixLengths = new TreeMap<>();

  /** The number of parked feeds. */
  private int parked;

  // Records up to this epoch and offset have been matched against the parked feeds' keys
  private long epoch;
  private long offset;
  private int crc;

  private @Nullable FeedSource source;
  private ReplicaLog.@Nullable Reader reader;
  private final OperationCursor operation = new OperationCursor();

  public void add(ShardFeed feed) {
    all.add(feed);
    for (KeySelection.Range range : feed.keys().ranges()) {
      if (range.isSingleKey()) {
        byKey.computeIfAbsent(range.start(), key -> new ArrayList<>()).add(feed);
      } else {
        byPrefix.computeIfAbsent(commonPrefix(range), this::newPrefix).add(feed);
      }
    }
  }

  private List<ShardFeed> newPrefix(Key prefix) {
    prefixLengths.merge(prefix.length(), 1, Integer::sum);
    return new ArrayList<>();
  }

  public void remove(ShardFeed feed) {
    if (!all.remove(feed)) {
      return;
    }
    for (KeySelection.Range range : feed.keys().ranges()) {
      if (range.isSingleKey()) {
        removeFrom(byKey, range.start(), feed);
      } else {
        Key prefix = commonPrefix(range);
        if (removeFrom(byPrefix, prefix, feed)) {
          prefixLengths.computeIfPresent(
              prefix.length(), (length, count) -> count == 1 ? null : count - 1);
        }
      }
    }
    if (feed.parked) {
      unpark(feed);
    }
  }

  /** Removes the feed from the map. Returns true if no feed is left under the key. */
  private static boolean removeFrom(Map<Key, List<ShardFeed>> map, Key key, ShardFeed feed) {
    List<ShardFeed> feeds = Invariant.checkPresent(map.get(key), "a feed is where it was added");
    feeds.remove(feed);
    return feeds.isEmpty() && map.remove(key) != null;
  }

  /** Returns the longest prefix that all keys of a range have. */
  static Key commonPrefix(KeySelection.Range range) {
    Key start = range.start();
    Key end = range.end();
    int length = 0;
    while (length < start.length()
        && length < end.length()
        && byteAt(start, length) == byteAt(end, length)) {
      length++;
    }
    // The range of all keys with a prefix ends at that prefix with its last byte raised by one.
    if (length == end.length() - 1
        && length < start.length()
        && byteAt(start, length) + 1 == byteAt(end, length)) {
      length++;
    }
    return new Key(start.array(), start.position(), length);
  }

  private static int byteAt(Key key, int index) {
    return key.array()[key.position() + index] & 0xff;
  }

  /** True if a feed is parked, so that {@link #advance} must be called for each new record. */
  public boolean hasParked() {
    return parked > 0;
  }

  /**
   * Parks a feed that has caught up.
   *
   * @param woken receives the feeds that are unparked because their replica was replaced
   * @return false if newer records have arrived, so the feed must advance again
   */
  @SuppressWarnings("ReferenceEquality") // identity is meant
  public boolean park(ShardFeed feed, Consumer<ShardFeed> woken) {
    FeedSource its = Invariant.checkPresent(feed.sourceOrNull(), "a feed that is parked has read");
    if (its != source) {
      wakeAll(woken);
      source = its;
    }
    if (parked == 0) {
      release();
      epoch = feed.epoch();
      offset = feed.offset();
      crc = feed.crc();
    } else if (feed.offset() < offset) {
      return false; // it has not seen the last records that the others were compared with
    }
    feed.parked = true;
    parked++;
    return true;
  }

  /** Returns the place after all changes that the feed has sent or skipped. */
  public FeedPosition place(ShardFeed feed) {
    if (feed.parked) {
      feed.skipTo(epoch, offset, crc);
    }
    return feed.place();
  }

  /**
   * Reads the newly committed records, and wakes the feeds that they affect.
   *
   * @param woken takes the feeds that have to advance
   */
  @SuppressWarnings("ReferenceEquality") // identity is meant
  public void advance(FeedSource replica, Consumer<ShardFeed> woken) {
    if (replica != source) {
      wakeAll(woken);
      return;
    }
    try {
      long end = replica.highWatermark();
      while (parked > 0 && offset < end) {
        LogRecord record = nextRecord(replica);
        compare(record, woken);
        operation.release();
        epoch = record.epoch();
        offset = record.endOffset();
        crc = record.crc();
      }
    } catch (RuntimeException unreadable) {
      wakeAll(woken); // each feed meets the cause when it advances, and tells its client
    }
    if (parked == 0) {
      release();
    }
  }

  private LogRecord nextRecord(FeedSource replica) {
    ReplicaLog.Reader open = reader;
    if (open == null) {
      open = replica.read(offset);
      reader = open;
    }
    LogRecord next =
        Invariant.checkPresent(open.nextOrNull(), "F2: the log has all that is committed");
    Invariant.check(
        next.baseOffset() == offset,
        "F2: parked feeds miss no record; next record, position",
        next.baseOffset(),
        offset);
    return next;
  }

  private void compare(LogRecord record, Consumer<ShardFeed> woken) {
    operation.wrap(record);
    while (parked > 0 && operation.next()) {
      switch (operation.kind()) {
        case PUT, DELETE -> wakeFor(operation.key(), woken);
        case DELETE_RANGE -> wake(all, feed -> feed.keys().isChangedBy(operation), woken);
        case KEEP_RANGE -> {
          KeySelection.Range kept = KeySelection.keptOrNull(record);
          wake(all, feed -> kept != null && !feed.isUntouchedBy(kept), woken);
        }
        case NO_OP, CLOCK, SYSTEM_PUT, SYSTEM_DELETE, IMPORT -> {}
      }
    }
  }

  private void wakeFor(Key key, Consumer<ShardFeed> woken) {
    List<ShardFeed> ofKey = byKey.get(key);
    if (ofKey != null) {
      wake(ofKey, feed -> true, woken);
    }
    for (int length : prefixLengths.keySet()) {
      if (length > key.length()) {
        break;
      }
      List<ShardFeed> ofPrefix = byPrefix.get(new Key(key.array(), key.position(), length));
      if (ofPrefix != null) {
        wake(ofPrefix, feed -> feed.keys().contains(key), woken);
      }
    }
  }

  private void wake(List<ShardFeed> feeds, Predicate<ShardFeed> match, Consumer<ShardFeed> woken) {
    for (ShardFeed feed : feeds) {
      if (feed.parked && operation.offset() >= feed.offset() && match.test(feed)) {
        unpark(feed);
        woken.accept(feed);
      }
    }
  }

  /**
   * Unparks a feed. It continues with the record that {@link #advance} is reading or reads next.
   */
  private void unpark(ShardFeed feed) {
    feed.skipTo(epoch, offset, crc);
    feed.parked = false;
    parked--;
  }

  private void wakeAll(Consumer<ShardFeed> woken) {
    for (ShardFeed feed : all) {
      if (feed.parked) {
        unpark(feed);
        woken.accept(feed);
      }
    }
    release();
  }

  /** Closes the log's file. */
  public void release() {
    ReplicaLog.Reader open = reader;
    reader = null;
    if (open != null) {
      open.close();
    }
  }
}
