package io.cairn.client;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.protobuf.ByteString;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Makes the threads of one client take turns on a key that they read and write. Each thread passes
 * the value that it wrote to the next, which then needs only one request and has no conflict. This
 * is only an optimisation: the node still checks each version. Thread-safe.
 */
final class KeyMutexes {

  /**
   * The longest time that a thread waits for the turn before its own to end, once that turn has
   * started. It then goes ahead anyway, because the user's function in that turn may itself be
   * waiting for this thread.
   */
  private static final long LONGEST_TURN_MILLIS = 250;

  /** By key, the newest turn. Each turn waits only for the one before it, so they form a queue. */
  private final Map<ByteString, Turn> lastInLine = new ConcurrentHashMap<>();

  /**
   * Counts the calls of {@link #take}. It is a logical clock, which tells whether a thread arrived
   * before another thread's turn started.
   */
  private final AtomicLong arrivals = new AtomicLong();

  /**
   * Waits for this thread's turn. The caller must close the turn.
   *
   * @param patience the longest wait for the preceding turn to start
   */
  Turn take(byte[] key, Duration patience) {
    long arrival = arrivals.incrementAndGet();
    Turn turn = new Turn(ByteString.copyFrom(key));
    Turn before = lastInLine.put(turn.key, turn);
    try {
      // The preceding turn's value stands in for a read, so the key must have had that value at
      // some time during this call. That is certain only if this thread arrived before that turn
      // started. An earlier write may have been overwritten by another client before this call
      // began.
      if (before != null && before.awaitEnd(patience) && arrival <= before.arrivalsAtStart) {
        turn.inherited = before.written;
      }
      return turn;
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      turn.close();
      throw CairnException.of(
          FailureStatus.ofRead(
              Failure.CANCELLED, "The thread was interrupted while it waited for its turn."),
          interrupted);
    } finally {
      turn.arrivalsAtStart = arrivals.get();
      turn.started.countDown();
    }
  }

  /** One thread's turn. The latches publish its fields to the next thread. */
  final class Turn implements AutoCloseable {

    private final ByteString key;
    private final CountDownLatch started = new CountDownLatch(1);
    private final CountDownLatch ended = new CountDownLatch(1);

    /** The count of {@code arrivals} when this turn started. */
    private long arrivalsAtStart;

    /** The value and version that the preceding turn wrote; null if the key must be read. */
    private Transaction.@Nullable Found inherited;

    /** The value and version that this turn wrote, for the next turn; null if unknown. */
    private Transaction.@Nullable Found written;

    private Turn(ByteString key) {
      this.key = key;
    }

    private boolean awaitEnd(Duration patience) throws InterruptedException {
      return started.await(patience.toNanos(), NANOSECONDS)
          && ended.await(LONGEST_TURN_MILLIS, MILLISECONDS);
    }

    /** Returns a state that the key had while this thread waited, which can replace a read. */
    Transaction.@Nullable Found inheritedOrNull() {
      return inherited;
    }

    void handOn(Transaction.@Nullable Found state) {
      written = state;
    }

    @Override
    public void close() {
      lastInLine.remove(key, this);
      ended.countDown();
    }
  }
}
