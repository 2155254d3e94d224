package io.cairn.node.kv.read;

import io.cairn.node.flow.Limit;
import io.cairn.node.flow.WorkQueue;
import io.cairn.node.thread.Round;
import io.cairn.node.trace.Span;
import io.cairn.node.trace.Stage;
import io.cairn.node.trace.Trace;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads that may wait for the disk. A reader thread performs reads until none is left.
 *
 * <p>While reads are waiting, the threads gather those that are done into one group. The group
 * shares a message to the client, which costs more than a read. A read is held for only a fraction
 * of its time in the queue, so there is no delay without a queue.
 *
 * <p>The queue sheds load as a {@link WorkQueue}. It needs no limit of its own, because each call
 * holds a share of the node's bytes in flight.
 */
public final class DiskReads implements Executor {

  /** A read, done on a reader thread. No method throws. */
  public interface DiskRead {
    void read();

    /** Sends the answer, or passes the call on. Runs in a {@link Round}, on any reader thread. */
    default void finish() {}

    /** By {@link System#nanoTime}; {@link Long#MAX_VALUE} for a read that is never shed. */
    default long deadlineNanos() {
      return Long.MAX_VALUE;
    }

    default Trace trace() {
      return Trace.NONE;
    }

    /** Refuses the call. Runs instead of {@link #read}, on any thread. */
    default void shed(Limit limit) {}

    /** True if the call has ended, and has given its share back. Must not take a lock. */
    default boolean isAbandoned() {
      return false;
    }
  }

  private static final class Waiting extends Span {
    final DiskRead read;
    final long ticket;

    Waiting(DiskRead read, long sinceNanos, long ticket) {
      super(Stage.DISK_READ, sinceNanos);
      this.read = read;
      this.ticket = ticket;
    }

    boolean isLate(long nowNanos) {
      return read.deadlineNanos() != Long.MAX_VALUE && read.deadlineNanos() - nowNanos <= 0;
    }
  }

  /** The most answers that leave together. */
  private static final int GROUP = 64;

  /** A read that is done waits for its group for one part in this many of its time in the queue. */
  private static final int HELD_PARTS = 2;

  /** A shorter queue is not searched for abandoned reads. */
  private static final int FIRST_SWEEP = 1_024;

  private final Executor readers;
  private final int maxReaders;
  private final LongSupplier nanoTime;

  /** For each reader thread, when its current read began; 0 if the slot is free. */
  private final AtomicLongArray began;

  // Guarded by this
  private final Queue<Waiting> waiting = new ArrayDeque<>();
  private final WorkQueue rule = new WorkQueue(Limit.READ_QUEUE);
  private int nextSweep = FIRST_SWEEP;
  private final List<DiskRead> held = new ArrayList<>();
  private long dueNanos;

  /** The number of reader threads that are running or scheduled. Guarded by this. */
  private int atWork;

  /**
   * @param readers has a thread for each of {@code maxReaders} tasks
   */
  DiskReads(Executor readers, int maxReaders, LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.readers = readers;
    this.maxReaders = maxReaders;
    began = new AtomicLongArray(maxReaders);
  }

  /** Returns the age of the oldest read under way. Any thread. */
  public long waitMillis() {
    long longest = 0;
    for (int slot = 0; slot < maxReaders; slot++) {
      long since = began.get(slot);
      longest = Math.max(longest, since == 0 ? 0 : nanoTime.getAsLong() - since);
    }
    return TimeUnit.NANOSECONDS.toMillis(longest);
  }

  /** True if a further read would not queue, and none under way has taken a millisecond. */
  synchronized boolean isQuick() {
    return atWork < maxReaders && waitMillis() == 0;
  }

  @Override
  public void execute(Runnable task) {
    add(task::run);
  }

  /**
   * Adds a read, or sheds it. Any thread.
   *
   * @throws java.util.concurrent.RejectedExecutionException if the readers have been shut down
   */
  public void add(DiskRead read) {
    long nowNanos = nanoTime.getAsLong();
    Limit refusal;
    boolean needsReader = false;
    synchronized (this) {
      refusal = rule.refusalOrNull(1, read.deadlineNanos(), nowNanos);
      if (refusal == null) {
        maybeSweep();
        waiting.add(read.trace().add(new Waiting(read, nowNanos, rule.enter(1))));
        needsReader = atWork < maxReaders;
        atWork += needsReader ? 1 : 0;
      }
    }
    if (refusal != null) {
      read.shed(refusal);
    } else if (needsReader) {
      readers.execute(this::readAll);
    }
  }

  /** Abandoned reads are charged to nobody, and would pile up behind a disk that hangs. */
  private void maybeSweep() {
    int length = waiting.size();
    if (length >= nextSweep) {
      waiting.removeIf(each -> each.read.isAbandoned());
      rule.onDropped(length - waiting.size());
      nextSweep = Math.max(FIRST_SWEEP, 2 * waiting.size());
    }
  }

  private void readAll() {
    do {
      long nowNanos = nanoTime.getAsLong();
      int slot = 0;
      while (!began.compareAndSet(slot, 0, nowNanos | 1)) {
        slot = (slot + 1) % maxReaders;
      }
      for (Waiting next = nextOrNull(nowNanos); next != null; next = nextOrNull(nowNanos)) {
        began.lazySet(slot, nowNanos | 1);
        long patienceNanos = (nowNanos - next.beganNanos()) / HELD_PARTS;
        if (next.isLate(nowNanos)) {
          next.read.shed(Limit.DEADLINE);
        } else {
          next.read.read();
        }
        nowNanos = nanoTime.getAsLong();
        next.end(nowNanos);
        if (hold(next.read, nowNanos, patienceNanos)) {
          finishHeld();
          nowNanos = nanoTime.getAsLong();
        }
      }
      finishHeld();
      began.set(slot, 0);
    } while (!mayRest());
  }

  /** Adds a read to the group. Returns true if the group is due. */
  private synchronized boolean hold(DiskRead read, long nowNanos, long patienceNanos) {
    if (held.isEmpty() || nowNanos + patienceNanos - dueNanos < 0) {
      dueNanos = nowNanos + patienceNanos;
    }
    held.add(read);
    return held.size() >= GROUP || nowNanos - dueNanos >= 0;
  }

  private void finishHeld() {
    List<DiskRead> group;
    synchronized (this) {
      if (held.isEmpty()) {
        return;
      }
      group = List.copyOf(held);
      held.clear();
    }
    Round.run(() -> group.forEach(DiskRead::finish));
  }

  private synchronized @Nullable Waiting nextOrNull(long nowNanos) {
    Waiting next = waiting.poll();
    if (next == null) {
      return null;
    }
    if (next.isLate(nowNanos) || next.read.isAbandoned()) {
      rule.onDropped(1);
    } else {
      rule.onServed(1, next.ticket, Math.max(0, nowNanos - next.beganNanos()), nowNanos);
    }
    return next;
  }

  /** Ends the work of a reader thread, unless a read has arrived with its last answers. */
  private synchronized boolean mayRest() {
    if (!waiting.isEmpty()) {
      return false;
    }
    atWork--;
    nextSweep = FIRST_SWEEP;
    return true;
  }
}
