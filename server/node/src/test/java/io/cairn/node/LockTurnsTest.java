package io.cairn.node;

import static io.cairn.client.WriteOption.expireAfter;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.cairn.client.DistributedKVStore;
import io.cairn.client.Lock;
import io.cairn.v1.Condition;
import io.cairn.v1.DeleteRequest;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.LockWait;
import io.cairn.v1.PutRequest;
import io.cairn.v1.PutResponse;
import io.grpc.ManagedChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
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
  void aFreeLockTakesOneCallAndItsReleaseAnother() {
    DistributedKVStore store = connect(line.to(node));
    int before = line.calls.get();

    store.lock("job", LONG).close();

    assertThat(line.calls).hasValue(before + 2);
  }

  @Test
  void waitersThatFallSilentNeverGetTheLock() throws Exception {
    Lock held = other.lock("silent", LONG);
    ManagedChannel channel = node.newChannel();
    try {
      KvGrpc.KvFutureStub kv = KvGrpc.newFutureStub(channel);
      List<Future<PutResponse>> silent = new ArrayList<>();
      for (int i = 0; i < 100; i++) {
        silent.add(kv.put(queued("silent " + i).build()));
      }
      await()
          .until(() ->
              Lock.waiters(other.client(), "silent".getBytes(UTF_8)) == 100
                  || silent.stream().allMatch(Future::isDone));
      DistributedKVStore store = connect();
      Task<Lock> last = new Task<>(() -> store.lock("silent", LONG));
      held.close();

      assertThat(last.get().token()).isGreaterThan(held.token());
      for (Future<PutResponse> answer : silent) {
        assertThat(answer.get().getNotMet()).isTrue();
      }
    } finally {
      channel.shutdownNow();
    }
  }

  private static PutRequest.Builder queued(String value) {
    return TestNodes.put("silent", value).toBuilder()
        .setCondition(Condition.newBuilder().setAbsent(true))
        .setTtlMillis(LONG.toMillis())
        .setLockWait(LockWait.newBuilder().setMillis(Integer.MAX_VALUE));
  }

  @Test
  void onlyAPutThatCanTakeALockMayQueue() {
    ManagedChannel channel = node.newChannel();
    try {
      KvGrpc.KvBlockingStub kv = KvGrpc.newBlockingStub(channel);
      for (PutRequest.Builder invalid :
          List.of(queued("").clearCondition(), queued("").clearTtlMillis())) {
        assertThatThrownBy(() -> kv.put(invalid.build())).hasMessageContaining("lock_wait needs");
      }
      assertThat(other.keys()).isEmpty();
    } finally {
      channel.shutdownNow();
    }
  }

  @Test
  void aWaitForALockIsNotTheLatencyOfAPut() throws Exception {
    DistributedKVStore store = connect();
    try (Lock _ = other.lock("job", LONG)) {
      String puts = "cairn_call_seconds_count{call=\"put\"}";
      double before = TestNodes.metric(node, puts);
      assertThat(store.tryLock("job", LONG, Duration.ofMillis(200))).isNull();
      assertThat(TestNodes.metric(node, puts)).as("only the last attempt").isEqualTo(before + 1);
    }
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
  void aReleaseReportsWhetherSomebodyWaits() throws Exception {
    ManagedChannel channel = node.newChannel();
    DeleteRequest release =
        DeleteRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("job"))
            .setCondition(Condition.newBuilder().setPresent(true))
            .build();
    try {
      KvGrpc.KvBlockingStub kv = KvGrpc.newBlockingStub(channel);
      await()
          .until(() -> {
            other.put("job", "holder", expireAfter(LONG));
            return kv.delete(release).getUncontended();
          });

      other.put("job", "holder", expireAfter(LONG));
      DistributedKVStore store = connect();
      Task<Lock> waiter = new Task<>(() -> store.lock("job", LONG));
      awaitWaiters(1);
      assertThat(kv.delete(release).getUncontended()).isFalse();
      assertThat(waiter.get().isHeld()).isTrue();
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
