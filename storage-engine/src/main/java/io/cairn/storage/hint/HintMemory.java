package io.cairn.storage.hint;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The native memory in which the hints of all stores of a node keep parts of table files. What does
 * not fit is read through the file cache for each hint. Thread-safe.
 */
public final class HintMemory {

  /** The reasons to keep something. A weaker one leaves memory for the stronger ones. */
  enum Need {
    /** The table file gives no hints without it. */
    REQUIRED(8),
    /** Most gets of the store would read it, whichever file has their key. */
    OFTEN(7),
    /** It saves one system call for each hint. */
    SOMETIMES(4);

    /** How full the memory may be afterwards. */
    private final int eighths;

    Need(int eighths) {
      this.eighths = eighths;
    }
  }

  private final long limitBytes;
  private final AtomicLong usedBytes = new AtomicLong();
  private final Queue<TableReader> idleReaders = new ConcurrentLinkedQueue<>();

  public HintMemory(long limitBytes) {
    this.limitBytes = limitBytes;
  }

  public long usedBytes() {
    return usedBytes.get();
  }

  /** Returns a reader for the calling thread, which must {@link #giveBack} it. */
  TableReader borrowReader() {
    TableReader idle = idleReaders.poll();
    TableReader reader = idle == null ? new TableReader() : idle;
    reader.begin();
    return reader;
  }

  void giveBack(TableReader reader) {
    reader.end();
    idleReaders.add(reader);
  }

  /**
   * The memory of one table file. A thread that still reads it after {@link #close} gets an {@link
   * IllegalStateException}.
   */
  final class Allocation implements AutoCloseable {
    private final Arena arena = Arena.ofShared();
    private long bytes;

    @Nullable MemorySegment allocateOrNull(long length, Need need) {
      if (usedBytes.addAndGet(length) > limitBytes / 8 * need.eighths) {
        usedBytes.addAndGet(-length);
        return null;
      }
      bytes += length;
      return arena.allocate(length, Long.BYTES);
    }

    MemorySegment allocate(long length, Need need) {
      MemorySegment memory = allocateOrNull(length, need);
      if (memory == null) {
        throw new NoHintException("the memory for hints is full");
      }
      return memory;
    }

    @Override
    public void close() {
      arena.close();
      usedBytes.addAndGet(-bytes);
    }
  }
}
