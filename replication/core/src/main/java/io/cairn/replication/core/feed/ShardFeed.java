package io.cairn.replication.core.feed;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.FeedPosition;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.OperationCursor;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Sends one shard's committed changes to one subscription. Each change of a subscribed key is sent
 * once, in log order. The feed reads them from the log, so a slow subscriber costs nothing.
 *
 * <p>A feed can begin with the entries of the store. It copies them in slices, in key order. Each
 * slice comes from a snapshot of its own. Before each slice, the feed sends the changes since the
 * previous slice, for the keys that it has already copied. So one position is enough, and no
 * snapshot stays open.
 *
 * <p>Its position, or <i>place</i>, is a {@link FeedPosition}. The feed stops at a split or merge
 * that changes which watched keys the shard has, and {@link FeedResolver} continues from there.
 *
 * <p>Checks invariant F1: it sends only committed changes. Checks invariant F2: its position covers
 * exactly what it has sent, after each call and also after an exception. Not thread-safe.
 */
public final class ShardFeed {

  /** Receives the changes and entries that a feed sends. */
  public interface Sink {

    /** True if the sink cannot take more now. */
    boolean isFull();

    /**
     * True if a sink that is full still takes the rest of a transaction, so that the transaction is
     * not divided. False once it has reached a limit that must hold exactly, such as the number of
     * changes that the client asked for.
     */
    default boolean mayOverfill() {
      return true;
    }

    /**
     * Takes a put, a delete or a range delete.
     *
     * @param change positioned at the operation; valid only during the call
     * @param modifiedMillis milliseconds since 1970 on the leader's clock
     */
    void change(OperationCursor change, long modifiedMillis);

    /**
     * Takes an entry of the store.
     *
     * @param copy positioned at the entry; valid only during the call
     */
    void entry(FeedSource.Copy copy);
  }

  /** The state of a feed after a call of {@link #advance}. */
  public enum Progress {
    /** There is more to send at once. */
    MORE,
    /** The feed has sent everything that is committed, and can be parked: {@link ParkedFeeds}. */
    CAUGHT_UP,
    /** The feed cannot continue on this replica, at least for now: {@link #obstacleOrNull}. */
    STOPPED
  }

  /** The most bytes of the log that one call reads, if it finds little to send. */
  private static final long READ_BYTES = 4 << 20;

  /** All keys of the subscription, also those in other shards. */
  private final KeySelection watched;

  /** The watched keys that lie in this shard. */
  private final KeySelection keys;

  // The feed's position, as in FeedPosition

  private final int shard;

  /** The key range that the position stands for, whether or not all of it is watched. */
  private KeySelection.Range range;

  /** The epoch of the last operation before {@link #offset}. */
  private long epoch;

  /** Every change below this offset has been sent or skipped. */
  private long offset;

  /**
   * The CRC of the record with the last operation before {@link #offset}; 0 if it is unknown. It
   * reveals a log that has other records at the same epochs and offsets, as after a restore.
   */
  private int crc;

  /** The first key that has yet to be copied from the store; null if nothing is left to copy. */
  private @Nullable Key copyFrom;

  /**
   * True if the shard was split exactly at {@link #offset}, and the keys that moved to the new
   * shard already have a position of their own.
   */
  private boolean isBehindSplit;

  /**
   * True while the feed has caught up and {@link ParkedFeeds} reads the log on its behalf. Only
   * that class sets it.
   */
  boolean parked;

  /** The replica whose log was found to match this feed's position; null before that check. */
  private @Nullable FeedSource source;

  /** Why the last call of {@link #advance} has stopped; null if it has not. */
  private @Nullable FeedStopReason obstacle;

  /** The shard's keys after the split or merge at which the feed has stopped. */
  private KeySelection.@Nullable Range kept;

  private ReplicaLog.@Nullable Reader reader;

  /** The size of the largest record that the open reader has returned. */
  private int largestBytes;

  /** The record that is being sent; null between two records. */
  private @Nullable LogRecord record;

  private final OperationCursor operation = new OperationCursor();

  /** True if the cursor is at an operation that was not sent or skipped yet. */
  private boolean isAtOperation;

  /**
   * @param watched all keys of the subscription, also those in other shards
   */
  public ShardFeed(KeySelection watched, FeedPosition from) {
    this.watched = watched;
    keys = from.keysOf(watched);
    shard = from.shard();
    range = from.keys();
    epoch = from.bound().epoch();
    offset = from.bound().offset();
    crc = from.crc();
    copyFrom = from.copyFrom();
    isBehindSplit = from.isBehindSplit();
  }

  public int shard() {
    return shard;
  }

  /** Returns the keys whose changes this feed sends. */
  public KeySelection keys() {
    return keys;
  }

  /** Returns the place after everything that was sent. */
  public FeedPosition place() {
    return new FeedPosition(range, new Bound(shard, epoch, offset), crc, copyFrom, isBehindSplit);
  }

  /**
   * Returns the places of a feed that has stopped, for the last cursor of its stream. At a split
   * there is one for each part that has watched keys.
   */
  public List<FeedPosition> lastPlaces(ClusterMetadata metadata) {
    return kept == null || obstacle != FeedStopReason.SPLIT
        ? List.of(place())
        : new ShardLineage(metadata)
            .split(place(), kept).stream().filter(part -> !part.keysOf(keys).isEmpty()).toList();
  }

  int crc() {
    return crc;
  }

  long epoch() {
    return epoch;
  }

  long offset() {
    return offset;
  }

  @Nullable FeedSource sourceOrNull() {
    return source;
  }

  /** Returns why the last call of {@link #advance} has stopped; null if it has not. */
  public @Nullable FeedStopReason obstacleOrNull() {
    return obstacle;
  }

  /**
   * Returns why the feed must stop where its shard gets this range; null if it need not. A range
   * that only adds watched keys comes from a merge, and one that takes some away from a split.
   */
  @Nullable FeedStopReason obstacleOrNull(KeySelection.Range newRange) {
    KeySelection then = watched.and(KeySelection.of(newRange));
    return then.isSameAs(keys)
        ? null
        : then.containsAll(keys) ? FeedStopReason.MERGED : FeedStopReason.SPLIT;
  }

  /** True if the feed's place stays as it is when the shard gets this range. */
  boolean isUntouchedBy(KeySelection.Range newRange) {
    return range.and(newRange).equals(range) && obstacleOrNull(newRange) == null;
  }

  /** Checks that the replica's log is the one that the feed has read. Returns null if it is. */
  @Nullable FeedStopReason attachOrNull(FeedSource replica) {
    release();
    source = null;
    long highWatermark = replica.highWatermark();
    FeedStopReason found =
        FeedStopReason.atOrNull(place().bound(), replica.epochHistory(), highWatermark);
    if (found != null) {
      return found;
    }
    try (ReplicaLog.Reader check = replica.read(Math.max(replica.startOffset(), offset - 1))) {
      LogRecord near = check.nextOrNull(); // null only if the log is empty
      if (near != null) {
        // If the log begins at the position, its first record has the CRC of the one before it.
        int logged = near.baseOffset() < offset ? near.crc() : near.previousCrc();
        if (crc != 0 && crc != logged) {
          return FeedStopReason.DIVERGED;
        }
        crc = logged;
      }
    } catch (ReplicaLog.OffsetOutOfRangeException trimmedMeanwhile) {
      return FeedStopReason.AHEAD; // the next attempt sees where the log begins now
    }
    source = replica;
    return null;
  }

  /**
   * Sends the next changes or store entries, until the sink is full or none are left.
   *
   * @throws RuntimeException if the log or the store throws it. The position covers whatever the
   *     sink received before the exception.
   */
  @SuppressWarnings("ReferenceEquality") // identity is meant
  public Progress advance(FeedSource replica, Sink sink) {
    obstacle = replica == source ? null : attachOrNull(replica);
    if (obstacle != null) {
      return Progress.STOPPED;
    }
    try {
      return copyFrom == null
          ? follow(replica, replica.highWatermark(), sink)
          : copy(replica, copyFrom, sink);
    } catch (ReplicaLog.OffsetOutOfRangeException gone) {
      release();
      source = null; // the next call finds out why the log lacks what comes next
      return Progress.MORE;
    }
  }

  /** Closes the log reader and drops the current record. The next {@link #advance} reopens it. */
  public void release() {
    operation.release();
    largestBytes = 0;
    record = null;
    isAtOperation = false;
    ReplicaLog.Reader open = reader;
    reader = null;
    if (open != null) {
      open.close();
    }
  }

  /** True if this feed has a log reader open. */
  public boolean isReading() {
    return reader != null;
  }

  /**
   * Returns the most memory that the feed holds until {@link #release}: its largest record, once
   * here and once in the reader's buffer.
   */
  public long heldBytes() {
    return 2L * largestBytes;
  }

  // The log

  /** Sends the changes in the log up to {@code endOffset}. */
  private Progress follow(FeedSource replica, long endOffset, Sink sink) {
    long bytes = 0;
    while (offset < endOffset) {
      LogRecord current = record;
      if (current == null) {
        if (bytes >= READ_BYTES) {
          return Progress.MORE;
        }
        current = nextRecord(replica);
        bytes += current.lengthBytes();
        KeySelection.Range newRange = KeySelection.keptOrNull(current);
        if (newRange != null && !acceptRange(newRange)) {
          release();
          return Progress.STOPPED;
        }
      }
      Invariant.check(
          current.endOffset() <= endOffset,
          "F1: a feed sends only what is committed; record end, committed end",
          current.endOffset(),
          endOffset);
      if (!send(current, sink)) {
        return Progress.MORE;
      }
      record = null;
    }
    release();
    return Progress.CAUGHT_UP;
  }

  /**
   * Handles a record that sets the shard's range, after a split or merge. Returns false, and notes
   * why the feed stops, if the new range adds or removes watched keys. Otherwise the position's
   * range shrinks to fit, but it never grows: the client may have a position for the keys that a
   * merge has added in another of its streams.
   */
  private boolean acceptRange(KeySelection.Range newRange) {
    obstacle = obstacleOrNull(newRange);
    if (obstacle == null) {
      range = range.and(newRange);
    } else {
      kept = newRange;
    }
    return obstacle == null;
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
        next.baseOffset() <= offset && offset < next.endOffset() && epoch <= next.epoch(),
        "F2: a feed continues where it was; position, next record",
        offset,
        next.baseOffset());
    record = next;
    largestBytes = Math.max(largestBytes, next.lengthBytes());
    operation.wrap(next);
    isAtOperation = false;
    return next;
  }

  /**
   * Sends the rest of the record. Returns false if the sink is full before its end. A transaction
   * is sent whole if the sink may be overfilled.
   */
  private boolean send(LogRecord current, Sink sink) {
    boolean inTransaction = false;
    while (isAtOperation || operation.next()) {
      isAtOperation = true;
      if (operation.offset() >= offset) {
        if (concerns(operation)) {
          if (sink.isFull() && !(inTransaction && sink.mayOverfill())) {
            return false;
          }
          sink.change(operation, current.timestampMillis());
        }
        skipTo(current.epoch(), operation.offset() + 1, current.crc());
      }
      inTransaction = operation.isJoined();
      isAtOperation = false;
    }
    return true;
  }

  /**
   * True if the operation changes one of the feed's keys. Keys that are yet to be copied do not
   * count.
   */
  private boolean concerns(OperationCursor change) {
    Key copied = copyFrom;
    return (copied == null || change.key().compareTo(copied) < 0) && keys.isChangedBy(change);
  }

  /**
   * Moves the position forward. The caller has checked that no skipped operation changes the feed's
   * keys.
   */
  void skipTo(long newEpoch, long newOffset, int newCrc) {
    if (newOffset > offset) {
      epoch = newEpoch;
      offset = newOffset;
      crc = newCrc;
      isBehindSplit = false;
    }
  }

  // The store

  /** Sends the changes up to a new snapshot of the store, and then that snapshot's next slice. */
  private Progress copy(FeedSource replica, Key from, Sink sink) {
    KeySelection.Range rest = keys.restFrom(from);
    if (rest == null) {
      copyFrom = null;
      return Progress.MORE;
    }
    try (FeedSource.Copy entries = replica.copy(rest)) {
      long appliedOffset = entries.appliedOffset();
      if (appliedOffset < offset) {
        obstacle =
            FeedStopReason.AHEAD; // the store lacks changes that the feed has, or should have
        return Progress.STOPPED;
      }
      Progress followed = follow(replica, appliedOffset, sink);
      if (followed != Progress.CAUGHT_UP) {
        return followed;
      }
      copy(entries, rest, sink);
    }
    return Progress.MORE;
  }

  /**
   * Sends the snapshot's entries until the sink is full or the range {@code rest} is finished, and
   * moves {@link #copyFrom} past them.
   */
  private void copy(FeedSource.Copy entries, KeySelection.Range rest, Sink sink) {
    byte[] last = null;
    try {
      // A client that has reached its exact limit may stop here, so it must learn whether the copy
      // is complete. The loop then looks for one more entry, without sending it.
      while (!sink.isFull() || !sink.mayOverfill()) {
        if (!entries.next()) {
          last = null;
          copyFrom = rest.end().length() == 0 ? null : nextFrom(rest.end());
          return;
        }
        if (!sink.mayOverfill()) {
          return;
        }
        sink.entry(entries);
        last = entries.key();
      }
    } finally {
      if (last != null) {
        copyFrom = Key.of(Arrays.copyOf(last, last.length + 1)); // the first possible key after it
      }
    }
  }

  private @Nullable Key nextFrom(Key end) {
    KeySelection.Range next = keys.restFrom(end);
    return next == null ? null : next.start();
  }
}
