package io.cairn.node.shard;

import io.cairn.files.DurableFiles;
import io.cairn.replication.core.replica.CommitMark;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saves a <i>commit mark</i> for each shard of the node: the epoch and the end offset up to which
 * its log is known to be committed. Thread-safe. The marks have three uses:
 *
 * <p>After a crash, they tell acknowledged writes from those that a new leader may cut off, so that
 * a leader on an old copy of its disk is noticed. At startup, the records below a mark are replayed
 * into the store, instead of waiting in the heap until a leader confirms that they are committed.
 * And if a log is lost, its mark tells a repair to which epoch the store's offset belongs.
 *
 * <p>Two files are overwritten in turn and in place, which takes one fsync and no free space. An
 * entry has shard (4 bytes), epoch (8), end offset (8) and CRC32C (4), big-endian. Each intact
 * entry is true, however old.
 *
 * <p>New marks are written several times a second, which is enough if only the process crashes.
 * They are fsynced once a second, and whenever the node has applied some megabytes.
 */
public final class CommitMarks {
  private static final Logger LOG = LoggerFactory.getLogger(CommitMarks.class);
  private static final int CHECKED_BYTES = 20;
  private static final int ENTRY_BYTES = CHECKED_BYTES + Integer.BYTES;
  private static final long FSYNC_PERIOD_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Path directory;

  /** The marks are fsynced whenever the stores have applied this many bytes. */
  private final long stepBytes;

  private final Map<Integer, CommitMark> marks = new ConcurrentHashMap<>();

  /** The heap size of the records that were applied since the last fsync. */
  private final AtomicLong unsavedBytes = new AtomicLong();

  /** True if a mark has changed since the last write. */
  private volatile boolean isDirty;

  // Guarded by this
  private long fsyncs; // its parity selects the file that is written next
  private boolean isFsynced = true;
  private long fsyncedAtNanos = System.nanoTime();
  private boolean hasWarned;

  /** Reads the marks of these shards. */
  public CommitMarks(Path directory, List<Integer> shards, long stepBytes) {
    this.directory = directory;
    this.stepBytes = stepBytes;
    read(file(0));
    read(file(1));
    marks.keySet().retainAll(Set.copyOf(shards));
  }

  private Path file(long number) {
    return directory.resolve("committed." + number % 2);
  }

  private void read(Path file) {
    try {
      ByteBuffer bytes = ByteBuffer.wrap(DurableFiles.readSmall(file));
      while (bytes.remaining() >= ENTRY_BYTES) {
        int shard = bytes.getInt();
        CommitMark mark = new CommitMark(bytes.getLong(), bytes.getLong());
        if (crcBeforePosition(bytes) == bytes.getInt()) {
          marks.merge(shard, mark, CommitMark::newer);
        }
      }
    } catch (NoSuchFileException none) {
      // The node has applied little so far.
    } catch (IOException failed) {
      LOG.warn("{} cannot be read, so this start may need more heap: {}", file, failed.toString());
    }
  }

  private static int crcBeforePosition(ByteBuffer bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes.slice(bytes.position() - CHECKED_BYTES, CHECKED_BYTES));
    return (int) crc.getValue();
  }

  public CommitMark of(int shard) {
    return marks.getOrDefault(shard, CommitMark.NONE);
  }

  public void forget(int shard) {
    marks.remove(shard);
  }

  /** Notes the high watermarks of the replicas that run, for the next {@link #save}. */
  public void noteAll(Collection<Shard> shards) {
    for (Shard shard : shards) {
      RunningReplica own = shard.slot().runningOrNull();
      if (own != null && own.replica.status().highWatermark() != of(shard.number()).endOffset()) {
        note(shard.number(), own.committed());
      }
    }
  }

  /**
   * Updates the mark in memory. A mark of another epoch replaces the known one even if it is older,
   * because a snapshot may have replaced the log.
   */
  private void note(int shard, CommitMark mark) {
    CommitMark known = of(shard);
    if (mark.endOffset() > 0
        && (mark.epoch() != known.epoch() || mark.endOffset() > known.endOffset())) {
      marks.put(shard, mark);
      isDirty = true;
    }
  }

  /**
   * Records the mark of a batch that a store has applied. Blocks for an fsync if {@code stepBytes}
   * have been applied since the last one.
   */
  public void onApplied(int shard, CommitMark mark, long memoryBytes) {
    note(shard, mark);
    if (unsavedBytes.addAndGet(memoryBytes) >= stepBytes) {
      maybeSave();
    }
  }

  private synchronized void maybeSave() {
    if (unsavedBytes.get() < stepBytes) {
      return; // another thread has saved them
    }
    write(true);
  }

  /**
   * Writes the marks if they have changed.
   *
   * @param isLast true to fsync them even if the last fsync was a moment ago
   */
  public synchronized void save(boolean isLast) {
    boolean mustFsync = isLast || System.nanoTime() - fsyncedAtNanos >= FSYNC_PERIOD_NANOS;
    if (isDirty || (mustFsync && !isFsynced)) {
      write(mustFsync);
    }
  }

  /** Turns to the other file only after an fsync, so that a power cut cannot tear both. */
  private void write(boolean mustFsync) {
    isDirty = false;
    if (mustFsync) {
      unsavedBytes.set(0);
    }
    Path file = file(fsyncs);
    try (FileChannel channel =
        DurableFiles.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      ByteBuffer bytes = encode(new TreeMap<>(marks));
      while (bytes.hasRemaining()) {
        channel.write(bytes);
      }
      if (mustFsync) {
        channel.force(false);
        if (fsyncs < 2) {
          DurableFiles.fsyncDirectory(directory);
        }
      }
      hasWarned = false;
    } catch (IOException failed) {
      if (!hasWarned) {
        LOG.warn(
            "{} cannot be written, so a start may need more heap: {}", file, failed.toString());
      }
      hasWarned = true;
    }
    isFsynced = mustFsync;
    if (mustFsync) {
      fsyncs++;
      fsyncedAtNanos = System.nanoTime();
    }
  }

  private static ByteBuffer encode(Map<Integer, CommitMark> marks) {
    ByteBuffer bytes = ByteBuffer.allocate(marks.size() * ENTRY_BYTES);
    marks.forEach((shard, mark) -> {
      bytes.putInt(shard).putLong(mark.epoch()).putLong(mark.endOffset());
      bytes.putInt(crcBeforePosition(bytes));
    });
    return bytes.flip();
  }
}
