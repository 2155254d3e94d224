package io.cairn.client;

import io.cairn.api.Failure;
import io.cairn.client.ReadSet.Found;
import io.cairn.client.ReadSet.OneKey;
import io.cairn.client.ReadSet.Subject;
import io.cairn.client.internal.Backoff;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs functions as transactions, with optimistic concurrency control. Reads go to the store while
 * the function runs. When it returns, one request checks the reads and applies the writes. Nothing
 * is locked in the store meanwhile. If a check fails, the function runs again, until the client's
 * deadline. Transactions of this client that would conflict with each other take {@link Turns}.
 */
final class Transactions {
  /**
   * The longest pause, as a multiple of the duration of the previous run. Winning transactions
   * never pause, so a losing one needs many more runs before its deadline than pauses of up to a
   * second would allow.
   */
  private static final int MAX_PAUSE_RUNS = 16;

  private static final long LONGEST_TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private final ClientState state;
  private final CairnClient client;
  private final Turns turns = new Turns(LONGEST_TURN_NANOS);

  Transactions(ClientState state, CairnClient client) {
    this.state = state;
    this.client = client;
  }

  /** Runs a function that uses only this key, taking turns with the client's other threads. */
  <T extends @Nullable Object> T runOn(byte[] key, Function<Transaction, T> work) {
    state.callbacks().requireMayBlock();
    try (Turns.Place place = turns.enter()) {
      place.take(new OneKey(key), false, state.options().deadline().toNanos());
      return run(work, place);
    }
  }

  <T extends @Nullable Object> T run(Function<Transaction, T> work) {
    try (Turns.Place place = turns.enter()) {
      return run(work, place);
    }
  }

  private <T extends @Nullable Object> T run(Function<Transaction, T> work, Turns.Place place) {
    long beganNanos = state.timer().nanoTime();
    LongSupplier leftNanos =
        () -> state.options().deadline().toNanos() - (state.timer().nanoTime() - beganNanos);
    Map<OneKey, Found> known = Map.of();
    for (int conflicts = 0; ; conflicts++) {
      long runNanos = state.timer().nanoTime();
      Transaction transaction =
          new Transaction(new TransactionReads(client, place, known, leftNanos));
      boolean returned = false;
      Supplier<T> result;
      try {
        T value = place.run(() -> work.apply(transaction));
        requireDone(transaction, value);
        result = () -> value;
        returned = true;
      } catch (RuntimeException thrown) {
        if (thrown instanceof CairnException failed && failed.reason() != Failure.NOT_A_NUMBER) {
          throw failed; // a call has failed, whatever the function had read
        }
        result = // rethrown only if the function's reads were consistent
            () -> {
              throw thrown;
            };
      } finally {
        transaction.end();
      }
      List<Subject> changed = returned ? transaction.changedReads() : List.of();
      place.takeFree(changed);
      TxnResult ended = commitOrNull(transaction, returned);
      if (ended == null || ended.done()) {
        place.finish(changed, key -> ended == null ? null : transaction.writtenOrNull(key, ended));
        return result.get();
      }
      if (ended.failedCheck() > 0 && ended.failedCheck() <= transaction.locks()) {
        throw CairnException.of(
            Failure.LOCK_LOST,
            "The lock that guards the transaction is lost, so nothing was written.");
      }
      // Retries alternate. One follows at once, and reuses the values that the failed commit has
      // returned. The next pauses first, and reads again, because those values would be stale. A
      // wait for the turn replaces the pause.
      boolean pauses = conflicts % 2 == 1;
      long pauseNanos = pauses ? pauseNanos(conflicts / 2, runNanos) : 0;
      requireTime(pauseNanos, conflicts, beganNanos, transaction);
      Subject conflict = transaction.conflictOrNull(ended);
      // A reader starts as a guest, but keeps its place in the line once it has lost twice.
      boolean hasWaited =
          conflict != null
              && place.take(
                  conflict, conflicts == 0 && !changed.contains(conflict), leftNanos.getAsLong());
      known = pauses || hasWaited ? Map.of() : transaction.learned(ended);
      pause(hasWaited ? 0 : pauseNanos);
    }
  }

  /** Refuses a run whose work would miss the commit, or has failed halfway. */
  private static void requireDone(Transaction transaction, @Nullable Object result) {
    transaction.end();
    // Without writes nothing can commit in part, and a stream is most likely a view of the reads.
    String work = DeferredWorkCheck.findOrNull(result, transaction.onlyReads());
    if (work != null || transaction.isUsedLate()) {
      throw new IllegalStateException(
          "The transaction's function has "
              + (work == null ? "left work to another thread" : "returned " + work)
              + ", so nothing was written. Join futures and threads and collect streams inside the"
              + " function, and start work for after the commit when transact has returned.");
    }
  }

  /** Sends the request that checks the reads and applies the writes; null if none is needed. */
  private @Nullable TxnResult commitOrNull(Transaction transaction, boolean withWrites) {
    return transaction.needsNoCheck(withWrites)
        ? null
        : client.txn(transaction.request(withWrites));
  }

  private long pauseNanos(int round, long runBeganNanos) {
    long longestNanos = MAX_PAUSE_RUNS * (state.timer().nanoTime() - runBeganNanos);
    double random = state.random();
    return Math.min(Backoff.delayNanos(round, 0, random), (long) (longestNanos * random));
  }

  /** Throws if the deadline would pass during the pause before the next run. */
  private void requireTime(long pauseNanos, int conflicts, long beganNanos, Transaction last) {
    long spentNanos = state.timer().nanoTime() - beganNanos;
    long deadlineNanos = state.options().deadline().toNanos();
    if (spentNanos + pauseNanos >= deadlineNanos) {
      throw CairnException.of(
          Failure.TRANSACTION_CONFLICT,
          "Others changed what the transaction had read, "
              + (conflicts + 1)
              + " times in "
              + TimeUnit.NANOSECONDS.toMillis(spentNanos)
              + " ms: nothing was written. "
              + last.adviceOnConflicts());
    }
  }

  private static void pause(long pauseNanos) {
    try {
      TimeUnit.NANOSECONDS.sleep(pauseNanos);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt(); // makes the next call fail
    }
  }
}
