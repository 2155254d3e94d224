package io.cairn.node;

import static io.cairn.replication.core.Utf8.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.cairn.api.Failure;
import io.cairn.client.CairnException;
import io.cairn.client.ChangeBatch;
import io.cairn.client.Changes;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.DistributedKVStore;
import io.cairn.client.KeyRange;
import io.cairn.client.Lock;
import io.cairn.client.TextTransaction;
import io.cairn.client.Txn;
import io.cairn.client.TxnResult;
import io.cairn.client.VersionedValue;
import io.cairn.client.WatchOptions;
import io.cairn.replication.core.replica.ReplicaOptions;
import io.cairn.v1.TxnPut;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.TxnResponse;
import io.cairn.v1.TxnWrite;
import io.cairn.v1.WriteId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Transactions within a shard, from the client to the disk. */
class TransactionsTest extends OwnNodeTest {

  private static @Nullable String text(@Nullable VersionedValue value) {
    return value == null ? null : value.text();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void allHappensOrNothing(boolean pipelining) {
    start();
    use(TestNodes.clientOf(node).pipelining(pipelining));
    store.put("old/1", "x");
    store.put("stock", "3");
    TxnResult done =
        store.txn(
            new Txn()
                .ifValue("stock", "3")
                .ifAbsent("order/7")
                .clear(KeyRange.prefix(bytes("old/")))
                .put("order/7", "book")
                .increment("stock", -1)
                .delete("nothing")
                .get("stock")
                .get("order/7"));
    assertThat(done.done()).isTrue();
    assertThat(done.found()).hasSize(2);
    assertThat(text(done.found().get(0))).isEqualTo("3"); // from before the writes
    assertThat(done.found().get(1)).isNull();
    assertThat(store.get("stock")).isEqualTo("2");
    assertThat(store.keys()).containsExactly("order/7", "stock");
    long version = Objects.requireNonNull(store.client().get(bytes("order/7"))).version();
    assertThat(done.versions()).hasSize(4).contains(version).isSorted();

    TxnResult refused =
        store.txn(
            new Txn()
                .ifVersion("order/7", version)
                .ifValue("stock", "3")
                .put("order/7", "pen")
                .get("order/7"));
    assertThat(refused.done()).isFalse();
    assertThat(refused.failedCheck()).isEqualTo(2);
    assertThat(refused.checked()).extracting(TransactionsTest::text).containsExactly("book", "2");
    assertThat(text(refused.found().get(0))).isEqualTo("book");
    assertThat(store.get("order/7")).isEqualTo("book");

    TxnResult read = store.txn(new Txn().ifPresent("stock").get("order/7").get("none"));
    assertThat(read.done()).isTrue();
    assertThat(read.versions()).isEmpty();
    assertThat(read.found()).extracting(TransactionsTest::text).containsExactly("book", null);
  }

  @Test
  void whatCanNeverBeDoneSaysWhy() {
    start();
    assertRefused(store, new Txn(), "has nothing to do");
    assertRefused(store, new Txn().put("a", "1").delete("a"), "writes a key twice");
    assertRefused(store, new Txn().put("a", "1").clear(KeyRange.all()), "after other writes");
    assertRefused(store, new Txn().put("", "1"), "key is empty");
    Txn many = new Txn();
    for (int i = 0; i < 1_001; i++) {
      many.get("key " + i);
    }
    assertRefused(store, many, "1001 keys; limits.max-keys");
    Txn large = new Txn();
    for (int i = 0; i < 3; i++) {
      large.put("key " + i, "x".repeat(900_000));
    }
    assertRefused(store, large, "half of log.max-record");
    store.put("words/first", "one");
    CairnException noNumber =
        catchThrowableOfType(
            CairnException.class,
            () -> store.txn(new Txn().put("a", "1").increment("words/first", 1)));
    assertThat(noNumber.reason()).isEqualTo(Failure.NOT_A_NUMBER);
    assertThat(noNumber).hasMessageContaining("words/#");
    assertThat(store.exists("a")).isFalse();
  }

  /**
   * The client computes an increment itself if the transaction reads the key, or has written it.
   */
  @Test
  void aSumThatTheClientCannotMakeFailsAsOnTheNode() {
    start();
    store.put("word", "one");
    List<Consumer<TextTransaction>> functions =
        List.of(
            tx -> {
              tx.increment("word", 1);
              tx.get("word");
            },
            tx -> {
              tx.put("other", "two");
              tx.increment("other", 1);
            },
            tx -> {
              tx.increment("other", Long.MAX_VALUE);
              tx.increment("other", 1);
            });
    for (Consumer<TextTransaction> function : functions) {
      CairnException failed =
          catchThrowableOfType(
              CairnException.class,
              () ->
                  store.transact(tx -> {
                    function.accept(tx);
                    return 0;
                  }));
      assertThat(failed.reason()).isEqualTo(Failure.NOT_A_NUMBER);
    }
    assertThat(store.keys()).containsExactly("word");
  }

  @Test
  void aKeyIsClearedAndIncrementedByALongNumber() {
    start();
    store.put("hits", "5");
    Txn txn = new Txn().clear(KeyRange.prefix(bytes("hits"))).increment("hits", Long.MIN_VALUE);
    assertThat(store.txn(txn).done()).isTrue();
    assertThat(store.get("hits")).isEqualTo(Long.toString(Long.MIN_VALUE));
  }

  @Test
  void aTransactionClearsMoreRangesThanMayWaitForTheStore() {
    start();
    store.put("100/x", "1");
    Txn txn = new Txn();
    for (int i = 0; i <= ReplicaOptions.DEFAULT_MAX_PENDING_RANGES; i++) {
      txn.clear(KeyRange.prefix(bytes(i + "/")));
    }
    assertThat(store.txn(txn).done()).isTrue();
    assertThat(store.keys()).isEmpty();
  }

  private static void assertRefused(DistributedKVStore store, Txn txn, String why) {
    assertThatThrownBy(() -> store.txn(txn)).hasMessageContaining(why);
  }

  /** See also TransactionsOverShardsTest. */
  @Test
  void aNodeAloneWritesInSeveralShardsTogether() {
    start(Map.of("split-keys", "key 3,key 5,key 8"));
    Txn txn = new Txn();
    for (int i = 0; i < 10; i++) {
      txn.put("key " + i, "1");
    }
    assertThat(store.txn(txn).done()).isTrue();
    assertThat(store.keys()).hasSize(10);
    Txn instead = new Txn().clear(KeyRange.all()).put("key 4", "2").put("key 9", "2");
    assertThat(store.txn(instead).done()).isTrue();
    assertThat(store.keys()).containsExactlyInAnyOrder("key 4", "key 9");
    assertThat(store.txn(txn).done()).isTrue();
    assertThat(store.txn(txn.ifAbsent("key 3")).done()).isFalse();
    stop();
    start();
    assertThat(store.keys()).hasSize(10);
    store.put("key 1", "2");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "b,c,d"})
  void aTransactionThatIsSentAgainIsDoneOnce(String splitKeys) {
    start(Map.of("split-keys", splitKeys));
    TxnRequest.Builder request =
        TxnRequest.newBuilder()
            .addWrites(
                TxnWrite.newBuilder()
                    .setPut(
                        TxnPut.newBuilder()
                            .setKey(TestNodes.bytes("a"))
                            .setValue(TestNodes.bytes("1"))))
            .addWrites(TxnWrite.newBuilder().setDelete(TestNodes.bytes("b")))
            .addWrites(TxnWrite.newBuilder().setDelete(TestNodes.bytes("c")))
            .addWrites(TxnWrite.newBuilder().setDelete(TestNodes.bytes("d")));
    WriteId.Builder id = WriteId.newBuilder().setClientId(7).setSequence(1).setAttempt(1);
    TxnResponse first = kv.txn(request.setWriteId(id).build());
    store.put("a", "2");
    TxnResponse again = kv.txn(request.setWriteId(id.setAttempt(2)).build());
    assertThat(again.getVersionsList()).isEqualTo(first.getVersionsList());
    assertThat(store.get("a")).isEqualTo("2");
  }

  @Test
  void aFunctionSeesItsOwnWritesAndOneMoment() {
    start();
    store.put("a/1", "1");
    store.put("a/2", "2");
    store.put("b", "5");
    String result =
        store.transact(tx -> {
          tx.put("a/3", "3");
          tx.delete("a/1");
          tx.increment("b", 2);
          assertThat(tx.scan("a/")).containsExactly(Map.entry("a/2", "2"), Map.entry("a/3", "3"));
          assertThat(tx.get("b")).isEqualTo("7");
          assertThat(tx.exists("a/1")).isFalse();
          tx.clear("a/");
          assertThat(tx.scan("a/")).isEmpty();
          tx.increment("a/4", 4);
          assertThat(tx.get("a/4")).isEqualTo("4");
          assertThat(store.exists("a/1")).isTrue(); // nothing is written yet
          return "done";
        });
    assertThat(result).isEqualTo("done");
    assertThat(store.keys()).containsExactly("a/4", "b");
    assertThat(store.get("b")).isEqualTo("7");
  }

  @Test
  void itRunsAgainWhenWhatItReadHasChanged() {
    start();
    store.put("a", "1");
    AtomicInteger runs = new AtomicInteger();
    store.transact(tx -> {
      String read = tx.get("a");
      if (runs.incrementAndGet() == 1) {
        store.put("a", "10");
      }
      tx.put("b", read + "0");
      return null;
    });
    assertThat(runs).hasValue(2);
    assertThat(store.get("b")).isEqualTo("100");

    runs.set(0);
    store.transact(tx -> {
      int size = tx.scan("").size();
      if (runs.incrementAndGet() == 1) {
        store.put("new", ""); // a key that the scan has not seen (a phantom)
      }
      tx.put("size", "" + size);
      return null;
    });
    assertThat(runs).hasValue(2);
    assertThat(store.get("size")).isEqualTo("3");
  }

  /** Another writer changes the key in the first three runs, and again before each later run. */
  @Test
  void aRunAfterAPauseReadsItsKeysAgain() {
    start();
    AtomicInteger runs = new AtomicInteger();
    store.transact(tx -> {
      int run = runs.incrementAndGet();
      store.increment("hot", 1);
      tx.put("copy", "" + tx.get("hot"));
      if (run <= 3) {
        store.increment("hot", 1);
      }
      return null;
    });
    assertThat(runs).hasValue(5);
    assertThat(store.get("copy")).isEqualTo(store.get("hot"));
  }

  @Test
  void anExceptionWritesNothingAndCountsOnlyIfWhatItSawWasTrue() {
    start();
    store.txn(new Txn().put("a", "1").put("b", "1"));
    AtomicInteger runs = new AtomicInteger();
    assertThatThrownBy(() ->
            store.transact(tx -> {
              String a = tx.get("a");
              if (runs.incrementAndGet() == 1) {
                store.txn(new Txn().put("a", "2").put("b", "2"));
              }
              tx.put("c", "x");
              throw new IllegalStateException(a + tx.get("b"));
            }))
        .isInstanceOf(IllegalStateException.class)
        .hasMessage("22"); // not "12", a state that never existed
    assertThat(store.exists("c")).isFalse();
  }

  @Test
  void moneyIsNeitherMadeNorLostByManyAtOnce() {
    int accounts = 5;
    start();
    try (DistributedKVStore other =
        DistributedKVStore.over(TestNodes.clientOf(node).pipelining(false).build())) {
      for (int i = 0; i < accounts; i++) {
        store.put("account/" + i, "100");
      }
      List<CompletableFuture<Void>> users = new ArrayList<>();
      for (int user = 0; user < 6; user++) {
        DistributedKVStore mine = user % 2 == 0 ? store : other;
        boolean reads = user < 2;
        users.add(
            CompletableFuture.runAsync(
                () -> {
                  for (int i = 0; i < 40; i++) {
                    if (reads) {
                      assertThat(total(mine)).isEqualTo(500);
                    } else {
                      move(mine, accounts);
                    }
                  }
                },
                task -> new Thread(task).start()));
      }
      users.forEach(CompletableFuture::join);
      assertThat(total(store)).isEqualTo(500);
    }
  }

  private static int total(DistributedKVStore store) {
    Map<String, String> accounts = store.transact(tx -> tx.scan("account/"));
    return accounts.values().stream().mapToInt(Integer::parseInt).sum();
  }

  private static void move(DistributedKVStore store, int accounts) {
    String from = "account/" + ThreadLocalRandom.current().nextInt(accounts);
    String to = "account/" + ThreadLocalRandom.current().nextInt(accounts);
    store.transact(tx -> {
      int amount = Math.min(7, Integer.parseInt(Objects.requireNonNull(tx.get(from))));
      tx.increment(from, -amount);
      tx.increment(to, amount);
      return null;
    });
  }

  @Test
  void nothingIsWrittenAfterTheLockWasLost() {
    start();
    try (Lock lock = store.lock("job", Duration.ofSeconds(30))) {
      store.transact(tx -> {
        tx.guardedBy(lock);
        tx.put("state", "1");
        return null;
      });
      store.put("job", "somebody else"); // as if the lock had expired
      CairnException lost =
          catchThrowableOfType(
              CairnException.class,
              () ->
                  store.transact(tx -> {
                    tx.guardedBy(lock);
                    tx.put("state", "2");
                    return null;
                  }));
      assertThat(lost.reason()).isEqualTo(Failure.LOCK_LOST);
      assertThat(store.txn(new Txn().guardedBy(lock).put("state", "3")).done()).isFalse();
    }
    assertThat(store.get("state")).isEqualTo("1");
  }

  @Test
  void aChangeFeedGetsATransactionWhole() {
    start();
    try (Changes changes = store.client().watch(WatchOptions.prefix("k"))) {
      Txn txn = new Txn();
      for (int i = 0; i < 20; i++) {
        txn.put("k" + i, "x".repeat(10_000)); // more than a message usually has
      }
      store.txn(txn);
      ChangeBatch batch = changes.next(Duration.ofSeconds(30));
      while (batch != null && batch.changes().isEmpty()) {
        batch = changes.next(Duration.ofSeconds(30));
      }
      assertThat(Objects.requireNonNull(batch).changes()).hasSize(20);
      assertThat(store.get("k0", ConsistencyLevel.EVENTUAL)).hasSize(10_000);
    }
  }
}
