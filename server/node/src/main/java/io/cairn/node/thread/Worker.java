package io.cairn.node.thread;

import io.cairn.replication.journal.OnDemandThread;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * A queue whose items are processed in batches, by one thread at a time. A subclass, such as {@code
 * ReplicaDriver}, implements {@link #work}. Whichever thread holds the <i>turn</i> does the work,
 * so the worker's state needs no lock. The queue has no limit of its own; each subclass explains
 * what bounds it.
 *
 * <p>Waking a thread costs more than most of the work. So {@link #put} and {@link #wake} are two
 * calls, and a caller that puts several items wakes the thread only once. The calling thread may
 * also do the work itself ({@link #workOrWake}).
 *
 * <p>The first {@link #wake} starts the worker's own thread. It ends after ten seconds with nothing
 * to do. A worker that was given <i>helpers</i>, a pool that many workers share, wakes one of those
 * instead, and needs its own thread only to start and to end.
 *
 * <p>Any exception stops the node: a worker never continues after a failure. Nothing interrupts the
 * thread, because an interrupt would close the file channel during an fsync.
 */
public abstract class Worker<T> {
  /** How often the worker's own thread tries to get the turn when it is about to end. */
  private static final long TURN_POLL_NANOS = 100_000L;

  private static final long DEFAULT_IDLE_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** The most times that one call of {@link #workOrWake} processes the queue. */
  private static final int MAX_TURNS = 3;

  private final ConcurrentLinkedQueue<T> queue = new ConcurrentLinkedQueue<>();
  private final String name;
  private final FailStop failStop;
  private final long idleNanos;

  /**
   * The worker's own thread. It is <i>away</i> while it does not exist: before it is first woken,
   * and after it has <i>rested</i>, that is, ended for lack of work. Waking it then starts a new
   * one.
   */
  private final OnDemandThread thread;

  /** Wakes the thread when the node fails, so that it calls {@link #end}. */
  private final Runnable wakeUp;

  private final @Nullable Executor helpers;

  /** True while a task waits in the queue of the helpers, so that no second one is added. */
  private final AtomicBoolean isHelpAsked = new AtomicBoolean();

  /** Held by the thread that does the work. */
  private final AtomicBoolean turn = new AtomicBoolean();

  private final List<T> items = new ArrayList<>(); // guarded by turn

  /** True if {@link #work} has thrown within {@link #workOrWake}. {@link #end} is then skipped. */
  private boolean broken; // guarded by turn

  private volatile boolean started;

  /** True while the worker's own thread is parked, or is about to park. */
  private volatile boolean sleeping;

  /** Set by {@link #stop}: the thread is to process what is queued, and then end for good. */
  private volatile boolean stopping;

  /** True once {@link #end} has been called. No item is processed from then on. */
  private volatile boolean ended;

  protected Worker(String name, FailStop failStop) {
    this(name, failStop, null, DEFAULT_IDLE_NANOS);
  }

  protected Worker(String name, FailStop failStop, Executor helpers) {
    this(name, failStop, helpers, DEFAULT_IDLE_NANOS);
  }

  /**
   * @param helpers threads that many workers share, or null
   * @param idleNanos the idle time after which the thread ends
   */
  @SuppressWarnings("this-escape") // the callbacks run only later
  protected Worker(String name, FailStop failStop, @Nullable Executor helpers, long idleNanos) {
    this.helpers = helpers;
    this.name = name;
    this.failStop = failStop;
    this.idleNanos = idleNanos;
    thread = new OnDemandThread(name, this::loop);
    wakeUp = thread::wake;
    failStop.onFailureWake(wakeUp);
  }

  /**
   * Processes the items in their order. Called by any thread, but by one at a time. The list is
   * reused.
   */
  protected abstract void work(List<T> items);

  /**
   * Called when the worker ends for good, after {@link #stop} or a failure of the node, unless this
   * worker's own work failed. A thread that only rests does not call it. Called again for items
   * that are put into the queue later, by the thread that puts them.
   *
   * @param undone items that nobody will process; in the first call there are none unless the node
   *     has failed
   */
  protected void end(List<T> undone) {}

  public final void start() {
    started = true;
    thread.start();
    if (isNeeded()) {
      thread.wake();
    }
  }

  /** Adds an item. Any thread may do so, and calls {@link #wake} after the last one. */
  public final void put(T item) {
    queue.add(item);
  }

  /**
   * Has another thread process the queue, unless it is empty: a helper if there are helpers and the
   * worker's own thread is away, and otherwise that thread. After the worker has ended, passes the
   * items to {@link #end} instead.
   */
  public final void wake() {
    if (ended) {
      endAgain();
    } else if (helpers != null && thread.isAway() && started && !failStop.hasFailed()) {
      if (!queue.isEmpty() && isHelpAsked.compareAndSet(false, true)) {
        helpers.execute(this::help);
      }
    } else if ((sleeping || thread.isAway()) && !queue.isEmpty()) {
      sleeping = false;
      thread.wake();
    }
  }

  private void help() {
    isHelpAsked.set(false);
    workOrWake();
  }

  /**
   * Processes the queue on the calling thread. If another thread is already doing so, that one also
   * processes the new items. The caller must hold no lock, and must have time for the work.
   */
  public final void workOrWake() {
    for (int i = 0; i < MAX_TURNS && takesTurn(); i++) {
      try {
        workOnce();
      } catch (Throwable failure) {
        broken = true;
        failStop.fail(name + " failed", failure);
      } finally {
        turn.set(false);
      }
    }
    if (ended || !turn.get()) {
      wake();
    } // else the thread that has the turn checks the queue again
  }

  private boolean takesTurn() {
    return started
        && !ended
        && !failStop.hasFailed()
        && !queue.isEmpty()
        && turn.compareAndSet(false, true);
  }

  /** Returns false if there was nothing to do. */
  private boolean workOnce() {
    drainTo(items);
    if (items.isEmpty()) {
      return false;
    }
    work(items);
    items.clear();
    return true;
  }

  /** Passes the items that were queued after the end to {@link #end}. */
  private synchronized void endAgain() {
    List<T> late = new ArrayList<>();
    drainTo(late);
    if (!late.isEmpty()) {
      end(late);
    }
  }

  /** Lets the thread end when its queue is empty. Does not wait for it. */
  public final void stop() {
    stopping = true;
    thread.wake();
  }

  /**
   * Waits for the thread to end. Returns at once if called by the thread itself, which happens when
   * it reports a failure.
   */
  public final void join() {
    thread.join();
  }

  /**
   * The body of the worker's own thread. Works and sleeps until it rests, is stopped, or the node
   * fails. In the last two cases it takes the turn for good, and calls {@link #end}.
   */
  private void loop() {
    try {
      while (!failStop.hasFailed()) {
        // Read before the queue, so that all items that were put before stop() are processed.
        boolean wasStopping = stopping;
        if (turn.compareAndSet(false, true)) {
          boolean worked;
          try {
            worked = workOnce();
          } finally {
            turn.set(false);
          }
          if (!worked && wasStopping) {
            break;
          } else if (worked) {
            continue;
          }
        }
        if (!sleep()) {
          return;
        }
      }
      while (!turn.compareAndSet(false, true)) {
        LockSupport.parkNanos(this, TURN_POLL_NANOS);
      }
      if (broken) {
        return;
      }
      synchronized (this) { // keeps the turn, so that no thread works from now on
        items.clear();
        drainTo(items);
        end(items);
        ended = true;
      }
      failStop.forget(wakeUp);
      endAgain();
    } catch (Throwable failure) {
      failStop.fail(name + " failed", failure);
    }
  }

  private void drainTo(List<T> items) {
    for (T item = queue.poll(); item != null; item = queue.poll()) {
      items.add(item);
    }
  }

  /** Returns false if the thread is to end, because it has been idle for too long. */
  private boolean sleep() {
    long since = System.nanoTime();
    sleeping = true;
    if (!isNeeded()) {
      LockSupport.parkNanos(this, idleNanos);
    }
    boolean rests = System.nanoTime() - since >= idleNanos && !isNeeded();
    sleeping = false;
    if (rests) {
      thread.rest(this::isNeeded);
    }
    return !rests;
  }

  /** True if the worker's own thread has something to do, and so must not sleep or rest. */
  private boolean isNeeded() {
    // The thread that is doing the work wakes this one afterwards.
    boolean isDue = !queue.isEmpty() && !turn.get();
    return isDue || stopping || failStop.hasFailed();
  }
}
