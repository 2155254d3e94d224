package io.cairn.node.thread;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Batches wake-ups: within a <i>round</i>, a thread defers waking other threads until it has
 * stepped all replicas that it has work for. The log thread, each link and each lane are then woken
 * once, and find the work of all shards.
 *
 * <p>Within a round, a thread must not wait for anything.
 */
public final class Round {

  private static final ThreadLocal<@Nullable Round> CURRENT = new ThreadLocal<>();

  private final List<Runnable> wakeUps = new ArrayList<>();
  private Runnable planEnd = () -> {};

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
   * Makes each pass of an event loop, or of another single thread with a queue, a round. Its end
   * takes two tasks, and so comes after all tasks that were queued while the loop read its
   * connections.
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
    round.planEnd = () -> loop.execute(queueEnd);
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
        round.planEnd.run();
      }
    }
  }

  /** Ends the rounds of this thread's passes. Call it before its queue begins to drop tasks. */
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
