package io.cairn.backup.files;

import io.cairn.backup.files.StoredChange.Kind;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection.Range;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Records where each shard's changes are in a backup, so that a restore can read one shard without
 * the others. A <i>run</i> (a full backup and the changes after it) is stored in numbered files
 * called <i>parts</i>, in which the changes of all shards are mixed. Each location is an {@link
 * Extent}, a sequence of compressed blocks in one part. The index itself is kept in a scratch file,
 * the {@code ExtentLog}.
 *
 * <p>An extent is <i>ordered</i> if it has only puts, each with a key above all keys that the
 * shard's earlier changes concern. That is typical of the full copy at the start of a run. A
 * restore can read the ordered extents as they are, and has to sort only the others.
 *
 * <p>The index is built while the parts are checked, so it also serves runs of earlier releases,
 * and shards that were split or merged during the run. One thread adds the parts; afterwards any
 * may read.
 */
public final class RunIndex implements AutoCloseable {
  /** A smaller extent is not worth a read of its own, and is copied to the scratch file instead. */
  private static final int SMALL_EXTENT_BYTES = 32 << 10;

  /** An extent is read at once, so it ends at this size. */
  private static final int LARGE_EXTENT_BYTES = 1 << 20;

  /**
   * The limit of <i>turns</i> in a row. A turn ends an extent early because the shard's changes
   * switch from ordered to unordered, or back, and so keeps the ordered ones out of the sort. Two
   * suffice for a sorted run, where a shard's other changes come before or after its full copy.
   * More would cause many short reads.
   */
  private static final int MAX_TURNS = 2;

  private final RunReader reader;
  private final Predicate<StoredChange> isSelected;
  private final List<Shard> shards = new ArrayList<>();
  private final NavigableMap<Key, Shard> byStart = new TreeMap<>();
  private final ExtentLog log;

  /**
   * @param ranges the keys of the shards, in order and without a gap
   * @param isSelected true only for changes that concern one of the ranges
   */
  public RunIndex(
      RunReader reader, List<Range> ranges, Predicate<StoredChange> isSelected, Path scratch) {
    this.reader = reader;
    this.isSelected = isSelected;
    log = new ExtentLog(scratch, ranges.size());
    for (Range keys : ranges) {
      Shard shard = new Shard(shards.size(), keys);
      byStart.put(shards.isEmpty() ? Key.EMPTY : keys.start(), shard);
      shards.add(shard);
    }
  }

  /** Adds the run's next part, and passes its selected changes on. */
  public void add(RunReader.Part part, Consumer<StoredChange> onChange) throws IOException {
    BlockInput in = part.input();
    for (long left = part.changes(); left > 0; left--) {
      int start = in.blockStart();
      int skippedBytes = in.positionInBlock();
      StoredChange change = in.readChange();
      if (isSelected.test(change)) {
        onChange.accept(change);
        int first = byStart.floorEntry(Key.of(change.key())).getValue().number;
        for (int i = first; i < shards.size() && change.concerns(shards.get(i).keys); i++) {
          shards.get(i).add(part, change, start, skippedBytes, in.blockEnd());
        }
      }
    }
    for (Shard shard : shards) {
      shard.endExtent(part);
      shard.turns = 0;
    }
  }

  /** A shard, and its extent that is still growing. */
  private final class Shard {
    final int number;
    final Range keys;

    /** The number of extents in a row that a turn has ended. See {@code MAX_TURNS}. */
    int turns;

    /** No change so far concerns a key above this one. Null after a range delete without an end. */
    private byte @Nullable [] highest = {};

    // The growing extent. It has this many of the shard's changes, which take this many bytes
    // uncompressed. Its blocks lie between start and end in the part's file, and its first change
    // begins skippedBytes into the first decompressed block. firstChanges holds the changes
    // themselves, but only while the extent is small enough to be copied to the scratch file.
    private final List<StoredChange> firstChanges = new ArrayList<>();
    private int changes;
    private long bytes;
    private int start;
    private int skippedBytes;
    private int end;
    private boolean isOrdered;

    Shard(int number, Range keys) {
      this.number = number;
      this.keys = keys;
    }

    void add(
        RunReader.Part part,
        StoredChange change,
        int blockStart,
        int positionInBlock,
        int blockEnd) {
      boolean isInOrder = raiseHighest(change) && change.kind() == Kind.PUT;
      // An extent ends before a block without changes of this shard, when it is large, or at a
      // turn.
      if (blockStart > end || end - start >= LARGE_EXTENT_BYTES) {
        endExtent(part);
        turns = 0;
      } else if (isInOrder != isOrdered && !isSmall() && turns < MAX_TURNS) {
        turns++;
        endExtent(part);
      }
      if (changes++ == 0) {
        start = blockStart;
        skippedBytes = positionInBlock;
        isOrdered = true;
      }
      end = blockEnd;
      isOrdered &= isInOrder;
      bytes += change.encodedBytes();
      if (isSmall()) {
        firstChanges.add(change);
      } else {
        firstChanges.clear();
      }
    }

    /**
     * Updates {@code highest}. Returns true if the change concerns a key above all that the shard's
     * earlier changes concern.
     */
    private boolean raiseHighest(StoredChange change) {
      byte[] last = change.kind() == Kind.RANGE_DELETE ? change.value() : change.key();
      if (last.length == 0) {
        highest = null;
      }
      if (highest == null || Arrays.compareUnsigned(last, highest) <= 0) {
        return false;
      }
      highest = last;
      return true;
    }

    private boolean isSmall() {
      return bytes < SMALL_EXTENT_BYTES;
    }

    void endExtent(RunReader.Part part) {
      if (changes == 0) {
        return;
      }
      if (isSmall() && log.takesCopies()) {
        ByteBuffer encoded = ByteBuffer.allocate((int) bytes);
        firstChanges.forEach(change -> change.write(encoded));
        log.addCopy(number, encoded.array(), changes, isOrdered);
      } else {
        int crc = Extent.crcOf(part.file(), start, end - start);
        log.add(
            number,
            new Extent(part.number(), start, end - start, crc, skippedBytes, changes, isOrdered));
      }
      firstChanges.clear();
      changes = 0;
      bytes = 0;
    }
  }

  List<Extent> extents(int shard) throws IOException {
    return log.extents(shard);
  }

  /**
   * Reads the shard's selected changes from these extents, and skips the other changes in their
   * blocks.
   *
   * @param view is applied to each change before it is returned, and may replace the value of a put
   */
  SortedChanges.Cursor cursor(int shard, List<Extent> extents, UnaryOperator<StoredChange> view) {
    Range keys = shards.get(shard).keys;
    Iterator<Extent> unread = extents.iterator();
    return new SortedChanges.Cursor() {
      private @Nullable BlockInput in;
      private @Nullable StoredChange change;
      private int left;

      @Override
      public byte @Nullable [] nextKeyOrNull() throws IOException {
        if (in == null || left == 0) {
          if (!unread.hasNext()) {
            return null;
          }
          Extent extent = unread.next();
          in =
              new BlockInput(
                  extent.part() == Extent.IN_LOG ? log.blocks(extent) : reader.blocks(extent), 0);
          in.skipNBytes(extent.skippedBytes());
          left = extent.changes();
        }
        do {
          change = in.readChange();
        } while (!change.concerns(keys) || !isSelected.test(change));
        left--;
        return change.key();
      }

      @Override
      public StoredChange change() {
        return view.apply(Objects.requireNonNull(change));
      }
    };
  }

  /** Frees the scratch file. */
  @Override
  public void close() {
    log.close();
  }
}
