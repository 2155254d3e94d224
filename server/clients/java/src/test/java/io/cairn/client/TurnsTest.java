package io.cairn.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.api.Failure;
import io.cairn.client.ReadSet.Found;
import io.cairn.client.ReadSet.OneKey;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

/** Tests the order of turns. A turn lasts an hour here, so a wrong wait times out. */
class TurnsTest {

  private static final long HOUR = Duration.ofHours(1).toNanos();
  private static final OneKey A = new OneKey(new byte[] {'a'});
  private static final OneKey B = new OneKey(new byte[] {'b'});

  private final Turns turns = new Turns(HOUR);

  private record Waiter(Thread thread, FutureTask<Boolean> hasWaited) {
    void join() throws ExecutionException, InterruptedException {
      assertThat(hasWaited.get()).isTrue();
    }
  }

  /** Starts a call, and returns once it waits in a line. */
  private static Waiter waiting(Callable<Boolean> call) {
    FutureTask<Boolean> task = new FutureTask<>(call);
    Thread thread = Thread.ofVirtual().start(task);
    await()
        .pollInterval(Duration.ofMillis(2))
        .until(() -> thread.getState() == Thread.State.TIMED_WAITING);
    return new Waiter(thread, task);
  }

  private Turns.Place holding(OneKey key) {
    Turns.Place place = turns.enter();
    assertThat(place.take(key, false, HOUR)).isFalse();
    return place;
  }

  @Test
  void aTurnPassesItsValueToTheNextInLineAlone() throws Exception {
    Turns.Place first = holding(A);
    Turns.Place second = turns.enter();
    Turns.Place third = turns.enter();
    Waiter next = waiting(() -> second.awaitIfBusy(A, HOUR));
    Waiter last = waiting(() -> third.awaitIfBusy(A, HOUR));
    Found written = new Found(null, true);

    first.finish(List.of(A), _ -> written);
    next.join();
    assertThat(second.inheritedOrNull(A)).isSameAs(written);
    assertThat(third.inheritedOrNull(A)).isNull();
    assertThat(last.hasWaited).isNotDone();

    second.takeFree(List.of(A, B));
    assertThat(second.inheritedOrNull(A)).as("a later run reads again").isNull();
    second.close();
    last.join();
    third.close();
    holding(A).close();
    holding(B).close();
  }

  @Test
  void aTurnWithoutAWriteLetsTheGuestsGoButNotTheWriters() throws Exception {
    Turns.Place reader = holding(A);
    Waiter writer = waiting(() -> turns.enter().take(A, false, HOUR));
    Waiter guest = waiting(() -> turns.enter().awaitIfBusy(A, HOUR));
    Waiter laterWriter = waiting(() -> turns.enter().take(A, false, HOUR));
    reader.finish(List.of(), _ -> null);
    writer.join();
    guest.join();
    assertThat(laterWriter.hasWaited).isNotDone();
    laterWriter.thread.interrupt();
  }

  @Test
  void nobodyWaitsForAnotherKeyOrWhileHoldingATurn() throws Exception {
    Turns.Place first = holding(A);
    assertThat(turns.enter().awaitIfBusy(B, HOUR)).isFalse();
    Turns.Place second = holding(B);
    assertThat(first.awaitIfBusy(B, HOUR)).isFalse();

    Waiter afterConflict = waiting(() -> first.take(B, false, HOUR));
    assertThat(second.take(A, false, HOUR)).isFalse();
    afterConflict.join();
  }

  @Test
  void aNestedTransactionWaitsOnlyIfNobodyWaitsForItsCaller() throws Exception {
    Turns.Place first = holding(A);
    Turns.Place second = holding(B);
    assertThat(first.run(() -> turns.enter().take(A, false, HOUR))).isFalse();

    Waiter nested = waiting(() -> first.run(() -> turns.enter().take(B, false, HOUR)));
    assertThat(second.run(() -> turns.enter().take(A, false, HOUR))).isFalse();
    second.close();
    nested.join();
  }

  @Test
  void aTurnThatLastsTooLongIsTakenAway() {
    Turns brief = new Turns(1_000);
    Turns.Place stuck = brief.enter();
    stuck.take(A, false, HOUR);
    assertThat(brief.enter().take(A, false, HOUR)).isTrue();
    stuck.close();
    assertThat(brief.enter().take(A, false, HOUR)).as("the next keeps its turn").isTrue();
  }

  /** Otherwise slow functions that only read the key would follow each other for ever. */
  @Test
  void aTurnThatLastsTooLongLetsTheGuestsGo() {
    Turns brief = new Turns(1_000);
    brief.enter().take(A, false, HOUR);
    assertThat(brief.enter().awaitIfBusy(A, HOUR)).isTrue();
    assertThat(brief.enter().awaitIfBusy(A, HOUR)).isFalse();
  }

  @Test
  void aWaitEndsAtTheDeadlineOrByAnInterruptAndLeavesNoTurnBehind() {
    Turns.Place first = holding(A);
    assertThat(turns.enter().take(A, false, 1_000)).isTrue();
    Waiter interrupted = waiting(() -> turns.enter().take(A, false, HOUR));
    interrupted.thread.interrupt();
    await().pollInterval(Duration.ofMillis(2)).until(interrupted.hasWaited::isDone);
    assertThat(interrupted.hasWaited.exceptionNow())
        .isInstanceOfSatisfying(
            CairnException.class,
            failed -> assertThat(failed.reason()).isEqualTo(Failure.CANCELLED));
    first.close();
    holding(A).close();
  }
}
