package io.cairn.node.kv.read;

import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Reads that may wait for the disk. A reader thread performs reads until none is left, and sends
 * their answers in groups. One wake-up per read and one message per answer would cost more than a
 * read from the system's file cache.
 */
public final class DiskReads implements Executor {

  /** A read, done on a reader thread. Neither method throws. */
  public interface DiskRead {
    void read();

    /** Sends the answer. */
    default void flush() {}
  }

  /** The most answers that leave together. */
  private static final int GROUP = 32;

  /** A group of answers is sent once its reads have taken this long, even if it is not full. */
  private static final long GROUP_NANOS = 200_000;

  /** The average time of a read follows about so many of the last ones. */
  private static final int AVERAGED_READS = 64;

  private final Executor readers;
  private final int maxReaders;
  private final int maxReads;
  private final Queue<DiskRead> waiting = new ConcurrentLinkedQueue<>();

  /** Reads that are not done yet. */
  private final AtomicInteger reads = new AtomicInteger();

  /** The number of reader threads that are running or scheduled. */
  private final AtomicInteger atWork = new AtomicInteger();

  /** For each reader thread, when its group of reads began; 0 if the slot is free. */
  private final AtomicLongArray began;

  /** Threads may overwrite each other's updates, which only makes the average slower. */
  private volatile long readNanos;

  /**
   * @param readers has a thread for each of {@code maxReaders} tasks
   * @param maxReads reads that may be under way or wait; more are refused
   */
  DiskReads(Executor readers, int maxReaders, int maxReads) {
    this.readers = readers;
    this.maxReaders = maxReaders;
    this.maxReads = maxReads;
    began = new AtomicLongArray(maxReaders);
  }

  /** Returns the age of the oldest read under way. Any thread. */
  public long waitMillis() {
    long longest = 0;
    for (int slot = 0; slot < maxReaders; slot++) {
      long since = began.get(slot);
      longest = Math.max(longest, since == 0 ? 0 : System.nanoTime() - since);
    }
    return TimeUnit.NANOSECONDS.toMillis(longest);
  }

  @Override
  public void execute(Runnable task) {
    add(task::run);
  }

  /**
   * Like {@link #add(DiskRead)}, but also refuses a read that would wait for more than half of its
   * remaining time. In a longer queue, every read would be done just too late.
   *
   * @param deadlineNanos by {@link System#nanoTime}; {@link Long#MAX_VALUE} for none
   */
  public void add(DiskRead read, long deadlineNanos) {
    long rounds = reads.get() / maxReaders;
    if (deadlineNanos != Long.MAX_VALUE
        && rounds > 0
        && rounds * readNanos > (deadlineNanos - System.nanoTime()) / 2) {
      throw new RejectedExecutionException("the read would wait too long for the disk");
    }
    add(read);
  }

  /**
   * Adds a read. Any thread.
   *
   * @throws RejectedExecutionException if too many reads wait
   */
  public void add(DiskRead read) {
    if (reads.incrementAndGet() > maxReads) {
      reads.decrementAndGet();
      throw new RejectedExecutionException("too many reads wait for the disk");
    }
    waiting.add(read);
    if (mayBegin()) {
      readers.execute(this::readAll);
    }
  }

  /**
   * Increments the count of reader threads if there is work for another thread. Returns true if it
   * did.
   */
  private boolean mayBegin() {
    int now = atWork.get();
    while (now < Math.min(maxReaders, reads.get())) {
      if (atWork.compareAndSet(now, now + 1)) {
        return true;
      }
      now = atWork.get();
    }
    return false;
  }

  private void readAll() {
    List<DiskRead> done = new ArrayList<>(GROUP);
    do {
      long beganNanos = System.nanoTime();
      long lastNanos = beganNanos;
      int slot = 0;
      while (!began.compareAndSet(slot, 0, beganNanos | 1)) {
        slot = (slot + 1) % maxReaders;
      }
      for (DiskRead read = waiting.poll(); read != null; read = waiting.poll()) {
        read.read();
        reads.decrementAndGet();
        done.add(read);
        long nowNanos = System.nanoTime();
        long average = readNanos;
        readNanos = average + (nowNanos - lastNanos - average) / AVERAGED_READS;
        lastNanos = nowNanos;
        if (done.size() == GROUP || nowNanos - beganNanos > GROUP_NANOS) {
          flush(done);
          beganNanos = System.nanoTime();
          began.lazySet(slot, beganNanos | 1);
        }
      }
      flush(done);
      began.set(slot, 0);
      atWork.decrementAndGet();
      // Check the queue again: a read added just before the decrement may not have started a reader
      // thread.
    } while (!waiting.isEmpty() && mayBegin());
  }

  private static void flush(List<DiskRead> done) {
    done.forEach(DiskRead::flush);
    done.clear();
  }
}
