package io.cairn.node.cluster;

import static io.cairn.node.TestNodes.failureOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.DistributedKVStore;
import io.cairn.client.KeyRange;
import io.cairn.client.Txn;
import io.cairn.client.TxnResult;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.v1.TxnRequest;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Transactions over several shards, whose leaders are on different nodes. */
@Tag("cluster")
@Execution(ExecutionMode.CONCURRENT)
@Timeout(180)
class TransactionsOverShardsTest {
  private static final int ACCOUNTS = 12;
  private static final int BALANCE = 100;
  private static final Map<String, String> SPLIT =
      Map.of("split-keys", "account/3,account/6,seat/3");

  @TempDir Path directory;

  private static String account(int number) {
    return "account/" + number;
  }

  private static Txn opening() {
    Txn txn = new Txn();
    for (int i = 0; i < ACCOUNTS; i++) {
      txn.ifAbsent(account(i)).put(account(i), Integer.toString(BALANCE));
    }
    return txn;
  }

  private static Txn allAccounts() {
    Txn txn = new Txn();
    for (int i = 0; i < ACCOUNTS; i++) {
      txn.get(account(i));
    }
    return txn;
  }

  private static int sum(DistributedKVStore store) {
    return store.txn(allAccounts()).found().stream()
        .mapToInt(found -> Integer.parseInt(found.text()))
        .sum();
  }

  private static void transfer(DistributedKVStore store) {
    int from = ThreadLocalRandom.current().nextInt(ACCOUNTS);
    int to = (from + 1 + ThreadLocalRandom.current().nextInt(ACCOUNTS - 1)) % ACCOUNTS;
    store.transact(tx -> {
      int left = Integer.parseInt(tx.get(account(from)));
      int other = Integer.parseInt(tx.get(account(to)));
      if (left > 0) {
        tx.put(account(from), Integer.toString(left - 1));
        tx.put(account(to), Integer.toString(other + 1));
      }
      return left;
    });
  }

  @Test
  void allShardsWriteOrNone() {
    try (TestCluster cluster = TestCluster.started(directory, 3, SPLIT)) {
      try (DistributedKVStore store = cluster.store()) {
        assertThat(store.txn(opening()).done()).isTrue();
        TxnResult again = store.txn(opening());
        assertThat(again.done()).isFalse();
        assertThat(again.failedCheck()).isPositive();
        for (int i = 0; i < ACCOUNTS; i++) {
          assertThat(store.get(account(i))).isEqualTo("100");
          assertThat(store.get(account(i), ConsistencyLevel.SESSION)).isEqualTo("100");
        }

        Txn mixed = new Txn().ifValue(account(7), "100");
        for (int i = 0; i < ACCOUNTS; i++) {
          mixed.get(account(i));
        }
        mixed.increment(account(1), 5).delete(account(2)).put("new", "x");
        TxnResult done = store.txn(mixed);
        assertThat(done.done()).isTrue();
        assertThat(done.found()).extracting(found -> found.text()).containsOnly("100");
        assertThat(store.get(account(1))).isEqualTo("105");
        assertThat(store.exists(account(2))).isFalse();

        // A transaction that one shard refuses leaves no lock and no write.
        assertThatThrownBy(
                () -> store.txn(new Txn().increment("new", 1).put(account(3), "1").put("y", "1")))
            .hasMessageContaining("number");
        assertThat(store.get(account(3))).isEqualTo("100");
        store.put(account(3), "7");

        assertThat(store.txn(new Txn().clear(KeyRange.all()).put(account(5), "1")).done()).isTrue();
        assertThat(store.keys()).containsExactly(account(5));
      }
    }
  }

  /** Parts that are under way when the node stops are prepared on too few replicas. */
  @Test
  void anAbortedTransactionIsNeverReportedAsApplied() {
    try (TestCluster cluster = TestCluster.started(directory, 3, Map.of("split-keys", "m"))) {
      cluster.propose(new ChangeSetting(ClusterSetting.PLACEMENT_HOLD, 1));
      cluster.propose(new ChangeSetting(ClusterSetting.MIN_INSYNC_REPLICAS, 3));
      Set<Integer> followers = new TreeSet<>(Set.of(1, 2, 3));
      cluster.metadata().shards().values().forEach(shard -> followers.remove(shard.leader()));
      int follower = followers.iterator().next();
      try (DistributedKVStore store = cluster.store();
          CairnClient once =
              TestNodes.clientOf(cluster.node(cluster.leader())).maxAttempts(1).build()) {
        AtomicInteger numbers = new AtomicInteger();
        AtomicBoolean stopped = new AtomicBoolean();
        Set<Integer> applied = ConcurrentHashMap.newKeySet();
        Runnable writer =
            () -> {
              while (!stopped.get()) {
                int number = numbers.incrementAndGet();
                try {
                  once.txn(new Txn().put("a" + number, "").put("z" + number, ""));
                  applied.add(number);
                } catch (CairnException failed) {
                  if (failed.reason() == Failure.BELOW_LEVEL) {
                    applied.add(number);
                  }
                }
              }
            };
        List<CompletableFuture<Void>> writers = inThreads(8, writer);
        await().until(() -> applied.size() > 16);
        cluster.stop(follower);
        stopped.set(true);
        writers.forEach(CompletableFuture::join);
        applied.forEach(number -> assertThat(store.exists("a" + number)).isTrue());
      }
    }
  }

  private static List<CompletableFuture<Void>> inThreads(int count, Runnable work) {
    return IntStream.range(0, count)
        .mapToObj(_ -> CompletableFuture.runAsync(work, task -> new Thread(task).start()))
        .toList();
  }

  @Test
  void aNodeWithoutTheDecidingShardNamesItsLeader() {
    try (TestCluster cluster = TestCluster.started(directory, 1, SPLIT)) {
      cluster.propose(new ChangeSetting(ClusterSetting.PLACEMENT_HOLD, 1));
      CairnNode empty = cluster.start(2, "peer-listen", cluster.newPeerAddress(), "split-keys", "");
      TxnRequest overTwoShards =
          TxnRequest.newBuilder()
              .addGets(ByteString.copyFromUtf8(account(7)))
              .addGets(ByteString.copyFromUtf8(account(4)))
              .build();
      cluster.awaitAlive(2, true);
      await().until(() -> empty.shards().isEmpty());

      FailureStatus refusal =
          await()
              .until(
                  () -> failureOf(() -> TestCalls.withStub(empty, kv -> kv.txn(overTwoShards))),
                  status -> status.failure() != Failure.NOT_SERVING);

      assertThat(refusal.failure()).isEqualTo(Failure.NOT_LEADER);
      assertThat(refusal.metadata()).containsEntry("leader-node", "1");
    }
  }

  /** Each transaction replaces the one key that there is by another one, in any shard. */
  @Test
  void nobodyAddsAKeyToWhatATransactionHasScanned() {
    try (TestCluster cluster = TestCluster.started(directory, 3, SPLIT)) {
      try (DistributedKVStore store = cluster.store()) {
        store.put("seat/0", "");
        Runnable mover =
            () -> {
              for (int i = 0; i < 20; i++) {
                assertThat(moveSeat(store)).isEqualTo(1);
              }
            };
        List<CompletableFuture<Void>> clients = inThreads(4, mover);
        clients.forEach(CompletableFuture::join);
        assertThat(store.keys()).hasSize(1);
      }
    }
  }

  /** Returns the number of seats that the scan found. */
  private static int moveSeat(DistributedKVStore store) {
    return store.transact(tx -> {
      Set<String> seats = tx.scan("seat/").keySet();
      seats.forEach(tx::delete);
      tx.put("seat/" + ThreadLocalRandom.current().nextInt(1_000_000), "");
      return seats.size();
    });
  }

  @Test
  void noMoneyIsLostWhileNodesRestart() {
    try (TestCluster cluster = TestCluster.started(directory, 3, SPLIT)) {
      try (DistributedKVStore store = cluster.store()) {
        store.txn(opening());
        AtomicInteger transfers = new AtomicInteger();
        AtomicInteger goal = new AtomicInteger(Integer.MAX_VALUE);
        Runnable teller =
            () -> {
              while (transfers.get() < goal.get()) {
                transfer(store);
                transfers.incrementAndGet();
              }
            };
        List<CompletableFuture<Void>> clients = inThreads(4, teller);
        for (int nodeId = 1; nodeId <= 3; nodeId++) {
          assertThat(sum(store)).isEqualTo(ACCOUNTS * BALANCE);
          cluster.stop(nodeId);
          assertThat(sum(store)).isEqualTo(ACCOUNTS * BALANCE);
          cluster.start(nodeId);
          cluster.awaitInSync(3);
        }
        goal.set(transfers.get() + 100);
        clients.forEach(CompletableFuture::join);
        assertThat(sum(store)).isEqualTo(ACCOUNTS * BALANCE);
        // Nothing stays locked.
        for (int i = 0; i < ACCOUNTS; i++) {
          store.put(account(i), "0");
        }
      }
    }
  }
}
