package io.cairn.node.kv.read;

import io.cairn.node.flow.Limit;
import io.cairn.node.flow.WorkQueue;
import io.cairn.node.kv.read.WaitingReads.Waiting;
import io.cairn.node.thread.Round;
import io.cairn.node.trace.Trace;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The queue of reads that may have to wait for the disk, and the reader threads that work it off. A
 * reader performs reads until none is left.
 *
 * <p>A reader first <i>announces</i> the keys of the next few dozen reads to their stores ({@link
 * HintBatch}). The stores pass the blocks of those keys to the kernel as <i>hints</i>, so that the
 * disk fetches them in parallel. A hinted read seldom <i>sleeps</i>, that is, blocks its thread on
 * the disk, and one thread does such reads faster than many. A further thread therefore starts only
 * if the queue is long, or if a read may sleep: it has no hint, or the disk is slow in spite of the
 * hints.
 *
 * <p>Sending a message to the client costs more than a read. So while further reads are waiting,
 * those that are done are <i>held</i>, and then finished as one <i>group</i>, whose answers can
 * share a message. A read is held for only a fraction of the time that it spent in the queue, so
 * there is no delay without a queue.
 *
 * <p>Under overload, a {@link WorkQueue} <i>sheds</i> (refuses) the reads that would be served too
 * late for their deadlines. The queue needs no limit on its length, because admission control
 * charges each call to the node's memory budget.
 */
public final class DiskReads implements Executor {

  /** A read, done on a reader thread. No method throws. */
  public interface DiskRead {
    void read();

    /** Returns the number of keys that {@link #announce} adds. */
    default int keyCount() {
      return 0;
    }

    /** Adds the keys that {@link #read} will get. */
    default void announce(HintBatch batch) {}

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

  /** The most answers that leave together. */
  private static final int GROUP = 64;

  /**
   * A finished read waits for its group for at most its time in the queue divided by this number.
   */
  private static final int HELD_PARTS = 2;

  /** The waiting reads that one thread keeps up with, if they do not sleep. */
  private static final int READS_PER_READER = 128;

  /** A read that takes this long for each key shows that the disk is behind the hints. */
  private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  /**
   * The queue length at which the queue is first <i>swept</i>: searched for abandoned reads, whose
   * calls have ended.
   */
  private static final int FIRST_SWEEP = 1_024;

  private final Executor readers;
  private final int maxReaders;
  private final LongSupplier nanoTime;
  private final Predicate<HintBatch> prefetch;

  /**
   * One slot for each reader at work, with the time at which its current read began; 0 if the slot
   * is free. The lowest bit of a time is set, so that it is never 0.
   */
  private final AtomicLongArray began;

  private final Runnable startReaderIfNeeded = this::startReaderIfNeeded;

  // Guarded by this
  private final WaitingReads waiting = new WaitingReads();

  /** Decides which reads to shed, from the waits of those that were served. */
  private final WorkQueue rule = new WorkQueue(Limit.READ_QUEUE);

  /** The queue length at which the next sweep is due. */
  private int nextSweep = FIRST_SWEEP;

  /** The group: the reads that are done, but not finished yet. */
  private final List<DiskRead> held = new ArrayList<>();

  /** When the group must be finished, which is the earliest limit of any read in it. */
  private long dueNanos;

  private boolean isClosed;

  /** The number of reader threads that are running or scheduled. Guarded by this. */
  private int atWork;

  /** True if the last batch of hints has started reads of the disk. Guarded by this. */
  private boolean hintsWork;

  /** True if the read that began last may sleep. Guarded by this. */
  private boolean maySleep = true;

  /** Counts the reads that wait or are under way. Guarded by this. */
  private final Occupancy occupancy;

  /**
   * @param readers has a thread for each of {@code maxReaders} tasks
   */
  DiskReads(Executor readers, int maxReaders, LongSupplier nanoTime) {
    this(readers, maxReaders, nanoTime, HintBatch::prefetch);
  }

  /**
   * @param prefetch does what {@link HintBatch#prefetch} does
   */
  DiskReads(
      Executor readers, int maxReaders, LongSupplier nanoTime, Predicate<HintBatch> prefetch) {
    this.prefetch = prefetch;
    this.nanoTime = nanoTime;
    this.readers = readers;
    this.maxReaders = maxReaders;
    began = new AtomicLongArray(maxReaders);
    occupancy = new Occupancy(maxReaders);
  }

  /** Returns the age of the oldest read under way. May be called from any thread. */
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
    return !occupancy.isFull() && waitMillis() == 0;
  }

  /** See {@link Occupancy#busyNanos}. May be called from any thread. */
  synchronized long busyNanos() {
    return occupancy.busyNanos(nanoTime.getAsLong());
  }

  /** Refuses further reads. */
  synchronized void close() {
    isClosed = true;
  }

  @Override
  public void execute(Runnable task) {
    add(task::run);
  }

  /**
   * Adds a read, or sheds it. May be called from any thread.
   *
   * @throws RejectedExecutionException after {@link #close}
   */
  public void add(DiskRead read) {
    long nowNanos = nanoTime.getAsLong();
    Limit refusal;
    synchronized (this) {
      if (isClosed) {
        throw new RejectedExecutionException("the node is stopping");
      }
      refusal = rule.refusalOrNull(1, read.deadlineNanos(), nowNanos);
      if (refusal == null) {
        maybeSweep(nowNanos);
        waiting.add(read.trace().add(new Waiting(read, nowNanos, rule.enter(1))));
        occupancy.add(1, nowNanos);
      }
    }
    if (refusal != null) {
      read.shed(refusal);
    } else {
      Round.atEnd(startReaderIfNeeded); // it then finds all reads of this round
    }
  }

  /**
   * Removes the abandoned reads if the queue has grown enough. Their calls have returned their
   * bytes to the memory budget, so nothing else would keep them from piling up behind a disk that
   * hangs.
   */
  private void maybeSweep(long nowNanos) {
    if (waiting.size() >= nextSweep) {
      int removed = waiting.removeAbandoned();
      rule.onDropped(removed);
      occupancy.add(-removed, nowNanos);
      nextSweep = Math.max(FIRST_SWEEP, 2 * waiting.size());
    }
  }

  /**
   * Starts another reader if the queue needs one. It must also be called periodically, for the
   * reads that wait behind one that hangs. May be called from any thread.
   */
  void startReaderIfNeeded() {
    if (addsReader(waitMillis() > 0)) {
      startReader();
    }
  }

  /**
   * Returns true if the caller must start a reader, which is counted in {@link #atWork} from now
   * on. If reads may sleep, any waiting read justifies another reader. Otherwise only a queue that
   * is too long for the present readers does.
   *
   * @param isStalled true if a read under way has already taken a millisecond
   */
  private synchronized boolean addsReader(boolean isStalled) {
    int readsInHand = maySleep || isStalled ? 0 : atWork * READS_PER_READER;
    boolean isNeeded = atWork < maxReaders && waiting.size() > readsInHand;
    atWork += isNeeded ? 1 : 0;
    return isNeeded;
  }

  /** True if the other readers are quick, and enough for the queue. */
  private synchronized boolean hasSpareReader() {
    return atWork > 1
        && !maySleep
        && waiting.size() <= (atWork - 1) * READS_PER_READER
        && waitMillis() == 0;
  }

  private void startReader() {
    try {
      readers.execute(this::readAll);
    } catch (RejectedExecutionException stopping) {
      readAll(); // the reads were added just before close, and must still end
    }
  }

  /**
   * The task of a reader thread. It runs until the queue is empty, or the other readers suffice.
   */
  private void readAll() {
    do {
      long nowNanos = nanoTime.getAsLong();
      int slot = 0;
      while (!began.compareAndSet(slot, 0, nowNanos | 1)) {
        slot = (slot + 1) % maxReaders;
      }
      boolean wasSlow = false;
      while (true) {
        began.lazySet(slot, nowNanos | 1);
        if (!wasSlow && hasSpareReader()) {
          break;
        }
        if (announce(nowNanos)) {
          nowNanos = nanoTime.getAsLong();
        }
        Waiting next = nextOrNull(nowNanos, wasSlow);
        if (next == null) {
          break;
        }
        if (addsReader(false)) {
          startReader();
        }
        long readNanos = nowNanos;
        if (next.isLate(nowNanos)) {
          next.read.shed(Limit.DEADLINE);
        } else {
          next.read.read();
        }
        nowNanos = nanoTime.getAsLong();
        wasSlow = nowNanos - readNanos >= SLOW_NANOS * Math.max(1, next.keys);
        next.end(nowNanos);
        if (hold(next.read, nowNanos, (readNanos - next.beganNanos()) / HELD_PARTS)) {
          finishHeld();
          nowNanos = nanoTime.getAsLong();
        }
      }
      finishHeld();
      began.set(slot, 0);
    } while (!mayRest());
  }

  /** Gives the stores the keys of further reads, if few are announced. Returns true if it has. */
  private boolean announce(long nowNanos) {
    List<Waiting> reads;
    synchronized (this) {
      reads = waiting.nextToAnnounce();
    }
    if (reads.isEmpty()) {
      return false;
    }
    HintBatch batch = new HintBatch();
    for (Waiting each : reads) {
      if (!each.isUseless(nowNanos)) {
        each.read.announce(batch);
      }
    }
    boolean readsDisk = prefetch.test(batch);
    synchronized (this) {
      hintsWork = readsDisk;
      waiting.onAnnounced(reads);
    }
    return true;
  }

  /**
   * Adds a read that is done to the group. Returns true if the group must be finished now.
   *
   * @param patienceNanos the longest time for which this read may be held
   */
  private synchronized boolean hold(DiskRead read, long nowNanos, long patienceNanos) {
    if (held.isEmpty() || nowNanos + patienceNanos - dueNanos < 0) {
      dueNanos = nowNanos + patienceNanos;
    }
    held.add(read);
    occupancy.add(-1, nowNanos);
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

  private synchronized @Nullable Waiting nextOrNull(long nowNanos, boolean wasSlow) {
    Waiting next = waiting.pollOrNull();
    if (next == null) {
      return null;
    }
    maySleep = wasSlow || !next.isHinted() || !hintsWork;
    if (next.isUseless(nowNanos)) {
      rule.onDropped(1);
    } else {
      rule.onServed(1, next.ticket, Math.max(0, nowNanos - next.beganNanos()), nowNanos);
    }
    return next;
  }

  /**
   * Ends the work of a reader thread, unless it is needed for the reads that have arrived since.
   */
  private synchronized boolean mayRest() {
    if (waiting.size() > 0 && !hasSpareReader()) {
      return false;
    }
    atWork--;
    nextSweep = FIRST_SWEEP;
    return true;
  }
}
