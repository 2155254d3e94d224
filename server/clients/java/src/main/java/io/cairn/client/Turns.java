package io.cairn.client;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.client.ReadSet.Subject;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes the transactions of one client take turns on a <i>subject</i>, a key or a scanned range
 * that they read and write, so that they do not make each other run again. Each passes the value
 * that it wrote to the next, which then needs only one request. This is only an optimisation: the
 * node still checks each read. Thread-safe.
 *
 * <p>A subject is <i>busy</i> while a transaction has its turn. A transaction takes the turn when
 * it is known to need it: before its first run if it has a single key, while it commits a change to
 * something that it has read, and after a conflict. A function that reads a busy subject joins the
 * line as a <i>guest</i>, because it is not yet known to write there. Once a turn ends without a
 * write, or lasts too long, all guests leave the line, so that a key which many read and few write
 * does not become a bottleneck.
 *
 * <p>Turns cannot deadlock. A transaction never waits while it has a turn, and one that is called
 * from another's function does not wait if anybody waits for its caller. A function may also wait
 * for other threads, which cannot be seen here, so a turn that lasts too long is taken away.
 */
final class Turns {

  /** The transaction whose function this thread runs. */
  private static final ScopedValue<Place> RUNNING = ScopedValue.newInstance();

  /** Guards all lines and places. */
  private final ReentrantLock lock = new ReentrantLock();

  /** The busy subjects. Reads look here without the lock. */
  private final Map<Subject, Line> lines = new ConcurrentHashMap<>();

  private final long longestTurnNanos;

  /**
   * @param longestTurnNanos the time after which the next in line takes the turn away
   */
  Turns(long longestTurnNanos) {
    this.longestTurnNanos = longestTurnNanos;
  }

  /** Returns the place of a transaction that begins on this thread. The caller must close it. */
  Place enter() {
    return new Place(RUNNING.isBound() ? RUNNING.get() : null);
  }

  /** The transaction that has a subject's turn, and those that wait for it. */
  private final class Line {
    final Subject subject;
    final SequencedSet<Place> waiting = new LinkedHashSet<>();

    /** Those of the waiting that are guests. */
    final SequencedSet<Place> guests = new LinkedHashSet<>();

    Place holder;
    long heldSinceNanos = System.nanoTime();

    /** The writes of the preceding turn, kept until the holder commits; null if unknown. */
    ReadSet.@Nullable Found inherited;

    Line(Subject subject, Place holder) {
      this.subject = subject;
      this.holder = holder;
      holder.held.add(this);
      lines.put(subject, this);
    }

    /**
     * Ends the holder's turn.
     *
     * @param written the state in which the holder has left the key; null if unknown
     */
    void pass(ReadSet.@Nullable Found written) {
      holder.held.remove(this);
      if (waiting.isEmpty()) {
        lines.remove(subject);
        return;
      }
      holder = waiting.getFirst();
      holder.held.add(this);
      inherited = written;
      heldSinceNanos = System.nanoTime();
      remove(holder);
    }

    void passWithoutGuests() {
      List.copyOf(guests).forEach(this::remove);
      pass(null);
    }

    /** Ends a wait, and wakes whoever is first now, because the first times the holder's turn. */
    void remove(Place place) {
      boolean wasFirst = waiting.getFirst().equals(place);
      waiting.remove(place);
      guests.remove(place);
      place.awaited = null;
      place.wake.signal();
      if (wasFirst && !waiting.isEmpty()) {
        waiting.getFirst().wake.signal();
      }
    }
  }

  /** The turns of one transaction, over all its runs. */
  final class Place implements AutoCloseable {

    /** The transaction from whose function this one was called. */
    private final @Nullable Place caller;

    private final Condition wake = lock.newCondition();

    /** The lines in which it has the turn: one at most, except while it commits. */
    private final SequencedSet<Line> held = new LinkedHashSet<>();

    private @Nullable Line awaited;
    private boolean isClosed;

    private Place(@Nullable Place caller) {
      this.caller = caller;
    }

    /** Runs the transaction's function, so that transactions which it calls know their caller. */
    <T extends @Nullable Object> T run(Supplier<T> function) {
      return ScopedValue.where(RUNNING, this).call(function::get);
    }

    /**
     * Waits as a guest if a subject that the function reads is busy, unless the transaction has a
     * turn already. Returns true if it has waited.
     */
    boolean awaitIfBusy(Subject subject, long patienceNanos) {
      if (!lines.containsKey(subject)) {
        return false;
      }
      lock.lock();
      try {
        Line line = lines.get(subject);
        return line != null
            && held.isEmpty()
            && awaited == null
            && !isClosed
            && await(line, true, patienceNanos);
      } finally {
        lock.unlock();
      }
    }

    /**
     * Takes the turn on this subject, and gives up all others. Returns true if it has waited. A
     * wait may end without the turn, and the transaction then runs anyway.
     */
    boolean take(Subject subject, boolean isGuest, long patienceNanos) {
      lock.lock();
      try {
        for (Line other : List.copyOf(held)) {
          if (!other.subject.equals(subject)) {
            other.pass(null);
          }
        }
        Line line = lines.get(subject);
        if (line == null) {
          var _ = new Line(subject, this);
          return false;
        }
        return !held.contains(line) && await(line, isGuest, patienceNanos);
      } finally {
        lock.unlock();
      }
    }

    private boolean await(Line line, boolean isGuest, long patienceNanos) {
      if (blocksCaller(line)) {
        return false;
      }
      long endNanos = System.nanoTime() + patienceNanos;
      awaited = line;
      line.waiting.add(this);
      if (isGuest) {
        line.guests.add(this);
      }
      try {
        while (awaited != null) {
          long nowNanos = System.nanoTime();
          long turnLeftNanos =
              line.waiting.getFirst().equals(this)
                  ? line.heldSinceNanos + longestTurnNanos - nowNanos
                  : Long.MAX_VALUE;
          if (turnLeftNanos <= 0) {
            line.passWithoutGuests();
          } else if (endNanos - nowNanos <= 0) {
            line.remove(this);
          } else {
            var _ = wake.awaitNanos(Math.min(turnLeftNanos, endNanos - nowNanos));
          }
        }
        return true;
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
        stopWaiting();
        throw CairnException.of(
            FailureStatus.ofRead(
                Failure.CANCELLED, "The thread was interrupted while it waited for its turn."),
            interrupted);
      }
    }

    /**
     * True if a wait in this line could close a cycle. The last transaction to join a cycle always
     * finds that it waits for its own caller, or that somebody waits for that caller.
     */
    private boolean blocksCaller(Line line) {
      for (Place outer = caller; outer != null; outer = outer.caller) {
        if (outer.isOf(Turns.this)
            && outer.held.stream().anyMatch(own -> own.equals(line) || !own.waiting.isEmpty())) {
          return true;
        }
      }
      return false;
    }

    private boolean isOf(Turns turns) {
      return Turns.this.equals(turns);
    }

    private void stopWaiting() {
      if (awaited != null) {
        awaited.remove(this);
      }
    }

    /** Returns what the preceding turn wrote to this key. The key may have changed since. */
    ReadSet.@Nullable Found inheritedOrNull(Subject key) {
      Line line = lines.get(key);
      if (line == null) {
        return null;
      }
      lock.lock();
      try {
        return held.contains(line) ? line.inherited : null;
      } finally {
        lock.unlock();
      }
    }

    /** Takes the turns that are free, without waiting, for a commit that changes the subjects. */
    void takeFree(List<Subject> subjects) {
      lock.lock();
      try {
        held.forEach(line -> line.inherited = null);
        for (Subject subject : subjects) {
          if (!lines.containsKey(subject)) {
            var _ = new Line(subject, this);
          }
        }
      } finally {
        lock.unlock();
      }
    }

    /**
     * Ends the turns of a transaction whose reads have passed their check.
     *
     * @param changed the subjects that it has read and changed
     * @param written returns the state in which it has left one of them; null if unknown
     */
    void finish(List<Subject> changed, Function<Subject, ReadSet.@Nullable Found> written) {
      lock.lock();
      try {
        for (Line line : List.copyOf(held)) {
          if (line.waiting.isEmpty()) {
            line.pass(null);
          } else if (changed.contains(line.subject)) {
            line.pass(written.apply(line.subject));
          } else {
            line.passWithoutGuests();
          }
        }
      } finally {
        lock.unlock();
      }
    }

    @Override
    public void close() {
      lock.lock();
      try {
        isClosed = true;
        stopWaiting(); // of a thread that the function has left behind
        List.copyOf(held).forEach(line -> line.pass(null));
      } finally {
        lock.unlock();
      }
    }
  }
}
