package io.cairn.node;

import static io.cairn.client.WriteOption.expireAfter;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.cairn.client.DistributedKVStore;
import io.cairn.client.Lock;
import io.cairn.v1.Condition;
import io.cairn.v1.DeleteRequest;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.PutRequest;
import io.cairn.v1.PutResponse;
import io.grpc.ManagedChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The order in which waiters get a lock. */
class LockTurnsTest extends SharedNodeTest {

  @Test
  void waitersGoBeforeAHolderThatAsksAgain() throws Exception {
    List<Integer> turns = new CopyOnWriteArrayList<>();
    List<Task<Boolean>> waiters = new ArrayList<>();
    DistributedKVStore looping = connect();
    Lock first = looping.lock("job", LONG);
    for (int i = 1; i <= 4; i++) {
      int number = i;
      DistributedKVStore store = connect();
      waiters.add(new Task<>(() -> takeTurn(store, turns, number)));
      awaitWaiters(number);
    }

    first.close();
    while (!waiters.stream().allMatch(Task::isDone)) {
      takeTurn(looping, turns, 0);
    }

    // A waiter whose machine stalls for a second is one turn late.
    for (int number = 1; number <= 4; number++) {
      assertThat(turns.indexOf(number)).as("%s", turns).isBetween(0, number);
    }
    assertThat(other.keys()).isEmpty();
  }

  private static boolean takeTurn(DistributedKVStore store, List<Integer> turns, int number) {
    try (Lock lock = store.lock("job", LONG)) {
      return lock.isHeld() && turns.add(number);
    }
  }

  @Test
  void deadWaitersAreSkippedAndRemoved() {
    String dead =
        IntStream.range(0, 1000).mapToObj("%016x"::formatted).collect(Collectors.joining(" "));
    other.put("job#waiters", dead, expireAfter(LONG));

    connect().lock("job", LONG).close();

    assertThat(other.keys()).isEmpty();
  }

  @Test
  void theLastAttemptTakesAFreeLockAndLeavesTheQueueAlone() {
    other.put("job#waiters", "0123456789abcdef", expireAfter(LONG));
    try (Lock lock = connect().tryLock("job", LONG, Duration.ZERO)) {
      assertThat(lock).isNotNull();
    }
    assertThat(other.get("job#waiters")).isEqualTo("0123456789abcdef");
  }

  @Test
  void aWaiterDoesWithoutAQueueWhoseKeyIsTakenOrTooLong() throws Exception {
    other.put("job#waiters", "the user's");
    for (String name : List.of("job", "x".repeat(64 << 10))) {
      DistributedKVStore store = connect();
      Lock held = other.lock(name, LONG);
      Task<Lock> waiter = new Task<>(() -> store.lock(name, LONG));
      assertThat(store.tryLock(name, LONG, Duration.ofMillis(100))).isNull();
      held.close();
      waiter.get().close();
    }
    assertThat(other.keys()).containsExactly("job#waiters");
    assertThat(other.get("job#waiters")).isEqualTo("the user's");
  }

  /** The other program does what a client of release 01994544 does. */
  @Test
  void aWaiterThatAnOlderClientHasPassedOverInsists() throws Exception {
    other.put("job", "old 1", expireAfter(LONG));
    DistributedKVStore store = connect(line.to(node));
    Task<Lock> waiter = new Task<>(() -> store.lock("job", LONG));
    awaitWaiters(1);
    AtomicInteger turn = new AtomicInteger(1);

    await()
        .until(() -> {
          // It has released the lock, and taken it again.
          other.put("job", "old " + turn.incrementAndGet(), expireAfter(LONG));
          return line.waitingPuts.get() > 0;
        });

    other.delete("job");
    assertThat(waiter.get().isHeld()).isTrue();
  }

  @Test
  void aPutThatAwaitsTheReleaseComesBeforeTheHoldersNext() {
    ManagedChannel channel = TestNodes.channel(node);
    try {
      await().until(() -> handsOver(KvGrpc.newFutureStub(channel)));
    } finally {
      channel.shutdownNow();
    }
  }

  @Test
  void aReleaseReportsWhetherSomebodyElseHasAsked() {
    ManagedChannel channel = node.newChannel();
    DeleteRequest release =
        DeleteRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("asked"))
            .setCondition(Condition.newBuilder().setPresent(true))
            .build();
    try {
      for (boolean asks : List.of(false, true, false)) {
        other.put("asked", "holder", expireAfter(LONG));
        if (asks) {
          assertThat(other.tryLock("asked", LONG, Duration.ZERO)).isNull();
        }
        assertThat(KvGrpc.newBlockingStub(channel).delete(release).getUncontended())
            .isEqualTo(!asks);
      }
    } finally {
      channel.shutdownNow();
    }
  }

  /** Returns false if the machine stalled, so that the put's wait was over before the release. */
  private static boolean handsOver(KvGrpc.KvFutureStub kv) throws Exception {
    other.put("job", "old");
    ByteString key = ByteString.copyFromUtf8("job");
    PutRequest take =
        PutRequest.newBuilder()
            .setKey(key)
            .setCondition(Condition.newBuilder().setAbsent(true))
            .build();
    PutRequest waiting = take.toBuilder().setAwaitDeleteMillis(1000).build();
    assertThat(kv.put(waiting.toBuilder().setAwaitDeleteMillis(1).build()).get().getNotMet())
        .isTrue();

    Future<PutResponse> waiter = kv.put(waiting);
    Condition present = Condition.newBuilder().setPresent(true).build();
    kv.delete(DeleteRequest.newBuilder().setKey(key).setCondition(present).build()).get();
    Future<PutResponse> again = kv.put(take);

    assertThat(again.get().getNotMet()).isNotEqualTo(waiter.get().getNotMet());
    return again.get().getNotMet();
  }
}
