package io.cairn.replication.journal;

import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A thread that may end when it has nothing to do, and is restarted when work arrives. A sleeping
 * thread costs a tenth of a megabyte, and a node may hold hundreds of quiet shards.
 *
 * <p>Any thread may call its methods, except {@link #rest}.
 */
public final class OnDemandThread {
  private final String name;
  private final Runnable task;
  private final Object lock = new Object();
  private volatile boolean started;

  /**
   * The current thread; null before the first {@link #wake} and during a {@link #rest}. After the
   * task has ended for good, the last thread that ran it.
   */
  private volatile @Nullable Thread thread; // written under lock

  /**
   * @param name of the thread
   * @param task runs on a new thread at first and after each rest. It must sleep by parking.
   */
  public OnDemandThread(String name, Runnable task) {
    this.name = name;
    this.task = task;
  }

  /** Lets {@link #wake} start the thread from now on. */
  public void start() {
    started = true;
  }

  private Thread startIfAway() {
    synchronized (lock) {
      Thread own = thread;
      if (own == null) {
        own = new Thread(task, name);
        own.setContextClassLoader(OnDemandThread.class.getClassLoader());
        own.setDaemon(true);
        thread = own;
        own.start();
      }
      return own;
    }
  }

  /** Unparks the thread, or starts one if there is none. Does nothing before {@link #start}. */
  public void wake() {
    Thread own = thread;
    if (own != null) {
      LockSupport.unpark(own);
    } else if (started) {
      startIfAway();
    }
  }

  /** True if there is no thread: before the first {@link #wake}, and during a {@link #rest}. */
  public boolean isAway() {
    return thread == null;
  }

  /**
   * Lets the thread end until the next {@link #wake}. Only the thread itself calls this, and its
   * task returns afterwards.
   *
   * @param isNeeded true if there is work after all; then a new thread starts at once. This catches
   *     work that arrived just before the rest, when {@link #wake} did not start a thread.
   */
  public void rest(BooleanSupplier isNeeded) {
    synchronized (lock) {
      thread = null;
    }
    if (isNeeded.getAsBoolean()) {
      startIfAway();
    }
  }

  /**
   * Waits until the task has ended for good. It must have been told to end, and been {@linkplain
   * #wake woken}. Returns at once if the thread itself calls this.
   */
  public void join() {
    Thread joined = null;
    while (started && joined != thread) { // if it only rested, join its successor too
      joined = startIfAway();
      if (joined == Thread.currentThread()) {
        return;
      }
      join(joined);
    }
  }

  /**
   * Waits for a thread to end, even if the caller is interrupted. Otherwise the caller would close
   * files that the thread still uses.
   */
  public static void join(Thread thread) {
    boolean interrupted = false;
    while (true) {
      try {
        thread.join();
        break;
      } catch (InterruptedException noted) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
