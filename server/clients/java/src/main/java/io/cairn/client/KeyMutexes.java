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
   * The longest time that a thread waits for its turn, because the user's function may itself be
   * waiting for that thread.
   */
  private static final long LONGEST_TURN_MILLIS = 250;

  private final Map<ByteString, Turn> lastInLine = new ConcurrentHashMap<>();
  private final AtomicLong arrivals = new AtomicLong();

  /** Waits for this thread's turn, but no longer than about {@code patience}. */
  Turn take(byte[] key, Duration patience) {
    long arrival = arrivals.incrementAndGet();
    Turn turn = new Turn(ByteString.copyFrom(key));
    Turn before = lastInLine.put(turn.key, turn);
    try {
      // A write that began before this call may have been overwritten before this call too.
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
    private long arrivalsAtStart;
    private Transaction.@Nullable Found inherited;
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
