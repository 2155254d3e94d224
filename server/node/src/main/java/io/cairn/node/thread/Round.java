package io.cairn.node.thread;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Batches wake-ups. A <i>round</i> is a stretch of one thread's work, during which the thread does
 * not wake other threads, but collects the wake-ups ({@link #atEnd}) and runs each once at the end.
 * For example, an event loop that has read writes for ten shards first runs all ten replicas. The
 * log thread is then woken once, and finds the records of all shards. The threads that send
 * messages to other nodes and responses to clients are woken once too.
 *
 * <p>A round is either one call of {@link #run}, or one pass of an event loop ({@link
 * #eachPassOf}).
 *
 * <p>Within a round, a thread must not wait for anything: the thread that it waits for may not have
 * been woken yet.
 */
public final class Round {

  private static final ThreadLocal<@Nullable Round> CURRENT = new ThreadLocal<>();

  private final List<Runnable> wakeUps = new ArrayList<>();

  /**
   * Queues the end of the round on the thread's event loop. Called at a round's first wake-up. Does
   * nothing within {@link #run}, which ends its round by itself.
   */
  private Runnable scheduleEnd = () -> {};

  private Round() {}

  /** Does the work as one round, or as a part of the round that this thread is in. */
  public static void run(Runnable work) {
    if (CURRENT.get() != null) {
      work.run();
      return;
    }
    CURRENT.set(new Round());
    try {
      work.run();
    } finally {
      leave();
    }
  }

  /**
   * Makes each pass of an event loop, or of another single thread with a queue, a round. In a pass,
   * the loop reads its connections and then runs its queued tasks.
   *
   * <p>The first wake-up of a pass queues a task, which only queues a second task, and that one
   * ends the round. The loop may queue more work behind the first task while it goes on reading.
   * The detour puts the end behind that work too, so that its wake-ups join the same round.
   */
  public static void eachPassOf(Executor loop, FailStop failStop) {
    Round round = new Round();
    Runnable end =
        () -> {
          try {
            round.end();
          } catch (RuntimeException | Error failed) { // the loop would only log it
            failStop.fail(Thread.currentThread().getName() + " failed", failed);
          }
        };
    Runnable queueEnd = () -> loop.execute(end);
    round.scheduleEnd = () -> loop.execute(queueEnd);
    loop.execute(() -> CURRENT.set(round));
  }

  /**
   * Runs the wake-up at the end of this thread's round, or at once if there is none.
   *
   * @param wakeUp runs once, however often this same object is given
   */
  public static void atEnd(Runnable wakeUp) {
    Round round = CURRENT.get();
    if (round == null) {
      wakeUp.run();
    } else if (!round.wakeUps.contains(wakeUp)) {
      round.wakeUps.add(wakeUp);
      if (round.wakeUps.size() == 1) {
        round.scheduleEnd.run();
      }
    }
  }

  /**
   * Runs this thread's deferred wake-ups, and makes later ones run at once. A thread that uses
   * {@link #eachPassOf} must call it before its queue begins to drop tasks, as at a shutdown,
   * because the task that ends the round would be dropped too.
   */
  public static void leave() {
    Round round = CURRENT.get();
    CURRENT.set(null);
    if (round != null) {
      round.end();
    }
  }

  private void end() {
    while (!wakeUps.isEmpty()) {
      try {
        wakeUps.remove(0).run();
      } catch (RuntimeException | Error failed) {
        end(); // a node that fails must still close its logs and answer its calls
        throw failed;
      }
    }
  }
}
