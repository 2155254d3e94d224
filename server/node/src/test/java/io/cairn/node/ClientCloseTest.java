package io.cairn.node;

import static io.cairn.replication.core.Utf8.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Uninterruptibles;
import io.cairn.api.Failure;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.client.Changes;
import io.cairn.client.DistributedKVStore;
import io.cairn.client.Election;
import io.cairn.client.KeptKey;
import io.cairn.client.Lock;
import io.cairn.client.Watch;
import io.cairn.client.WatchOptions;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Locks, elections, watches and kept keys when their store is closed. */
class ClientCloseTest extends SharedNodeTest {
  private static final WatchOptions CARTS = WatchOptions.prefix("cart/").cursorIn("place");

  @Test
  void everythingEndsWithItsStore() throws Exception {
    DistributedKVStore store = connect();
    Lock lock = store.lock("job", LONG);
    CompletableFuture<Boolean> toldInTime = lock.whenLost().thenApply(lost -> other.exists("job"));
    store.keep("service", "here", LONG);
    Watch watch = store.watch("cart/", change -> {});
    Changes changes = store.client().watch(WatchOptions.prefix("cart/"));
    Task<Lock> waiter = new Task<>(() -> store.lock("job", LONG));
    awaitWaiters(1);
    CompletableFuture<Boolean> stoppedInTime = new CompletableFuture<>();
    CountDownLatch leads = new CountDownLatch(1);
    Election election =
        store.election(
            "leader",
            "ann",
            LONG,
            won -> {
              leads.countDown();
              pass(new CountDownLatch(1));
              var _ = // on another thread, because this one is interrupted
                  stoppedInTime.completeAsync(() -> store.exists("leader")).join();
            });
    leads.await();

    store.close();

    assertThat(other.keys()).isEmpty();
    assertThat(toldInTime).isCompletedWithValue(true);
    assertThat(stoppedInTime).isCompletedWithValue(true);
    assertThat(lock.isHeld() || election.isLeader()).isFalse();
    watch.ended().get();
    assertThatThrownBy(waiter::get).cause().matches(ClientCloseTest::saysClosed);
    assertThatThrownBy(changes::next).matches(ClientCloseTest::saysClosed);
    assertThatThrownBy(() -> store.lock("job", LONG)).matches(ClientCloseTest::saysClosed);
    assertThatThrownBy(() -> store.keep("key", "", LONG)).matches(ClientCloseTest::saysClosed);
    assertThatThrownBy(() -> store.watch("", change -> {})).matches(ClientCloseTest::saysClosed);
    assertThatThrownBy(() -> store.election("leader", "ann", LONG, won -> {}))
        .matches(ClientCloseTest::saysClosed);
    lock.close();
    election.close();
  }

  private static boolean saysClosed(Throwable failure) {
    return failure instanceof CairnException known && known.reason() == Failure.CLIENT_CLOSED;
  }

  @Test
  void theLockOfALeaderThatDoesNotStopIsLeftToExpire() throws Exception {
    DistributedKVStore store = connect();
    CountDownLatch leads = new CountDownLatch(1);
    CountDownLatch stops = new CountDownLatch(1);
    Election election =
        store.election(
            "leader",
            "ann",
            LONG,
            won -> {
              leads.countDown();
              Uninterruptibles.awaitUninterruptibly(stops);
            });
    leads.await();

    store.close();

    assertThat(election.isLeader()).isFalse();
    assertThat(other.exists("leader")).isTrue();
    stops.countDown();
    election.close();
  }

  @Test
  void aLeaderAndAListenerMayCloseTheirStore() {
    DistributedKVStore leading = connect();
    leading.election("leader", "ann", LONG, won -> leading.close());
    DistributedKVStore listening = connect();
    listening.lock("job", LONG);
    listening.watch("cart/", change -> listening.close());
    other.put("cart/1", "apples");

    await().until(() -> leading.client().isClosed() && listening.client().isClosed());

    assertThat(other.keys()).containsExactly("cart/1");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void handledChangesDoNotComeAgain(boolean watchIsClosedFirst) throws Exception {
    DistributedKVStore store = connect();
    BlockingQueue<String> seen = new LinkedBlockingQueue<>();
    Watch watch = store.watch(CARTS, change -> seen.add(change.key()));
    other.put("cart/1", "apples");
    assertThat(seen.take()).isEqualTo("cart/1");

    if (watchIsClosedFirst) {
      watch.close();
    } else {
      store.close();
    }

    other.put("cart/2", "pears");
    connect().watch(CARTS, change -> seen.add(change.key()));
    assertThat(seen.take()).isEqualTo("cart/2");
  }

  @Test
  void aKeptKeyThatIsClosedAgainLeavesItsSuccessorAlone() {
    KeptKey kept = connect().keep("service", "here", LONG);
    kept.close();
    connect().keep("service", "here", LONG);
    kept.close();
    assertThat(other.exists("service")).isTrue();
  }

  @Test
  void ofTwoStoresOnOneDirectoryEachEndsItsOwn(@TempDir Path directory) {
    try (DistributedKVStore stays = DistributedKVStore.open(directory);
        Lock kept = stays.lock("kept", LONG)) {
      DistributedKVStore goes = DistributedKVStore.open(directory);
      goes.lock("job", LONG);

      goes.close();

      assertThat(stays.keys()).containsExactly("kept");
      assertThat(kept.isHeld()).isTrue();
      assertThatThrownBy(() -> goes.get("job")).matches(ClientCloseTest::saysClosed);
    }
  }

  @Test
  void aMemberReleasesTheLocksOfItsClientsBeforeItStops(@TempDir Path directory) {
    CairnMember.Builder settings =
        CairnMember.builder()
            .dataDir(directory)
            .listen("127.0.0.1:0")
            .set("log.segment-size", "8MiB")
            .set("log.max-record", "1280KiB")
            .set("limits.max-unapplied", "4MiB")
            .set("log.disk-reserve", "16MiB");
    CairnMember member = settings.start();
    try (CairnClient built = CairnClient.builder().embedded(member).build()) {
      List<Lock> locks = List.of(member.store().lock("a", LONG), built.lock(bytes("b"), LONG));
      member.close();
      assertThat(locks).allMatch(lock -> lock.whenLost().isDone());
    }
    assertThat(member.client().isClosed()).isTrue();
    try (CairnMember again = settings.start()) {
      assertThat(again.store().keys()).isEmpty();
    }
  }
}
