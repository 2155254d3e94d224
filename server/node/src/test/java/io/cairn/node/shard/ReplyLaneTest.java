package io.cairn.node.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.node.config.NodeConfigLoader;
import io.cairn.node.flow.HeapAccount;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.node.thread.FailStop;
import io.cairn.node.thread.NodeThread;
import io.cairn.node.thread.Round;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.FormerShards;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.Operation.ByteSource;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.TestMetadata;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.storage.KeyValueStore;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Two shards with real logs get their writes on one lane, and the first one stalls. */
@Timeout(60)
class ReplyLaneTest {
  private static final ProcessId SELF = TestMetadata.process(1);

  @RegisterExtension final TestStores stores = new TestStores();
  private final FailStop failStop = new FailStop(failure -> {});
  private final NodeThread loop = new NodeThread("cairn-loop", failStop);
  private final ReplyLane lane = new ReplyLane(loop, loop::isCurrent);
  private final Semaphore stallEnds = new Semaphore(0);
  private final List<Future<WriteResult>> stalledWrites = new ArrayList<>();
  private Shards shards;
  private Shard stalled;
  private Shard other;

  @BeforeEach
  void leadTwoShards(@TempDir Path folder) {
    Round.eachPassOf(loop, failStop);
    shards =
        Shards.open(
            List.of(0, 1),
            HeapAccount.ofThisProcess(
                NodeConfigLoader.load(Map.of("data-dir", folder.toString()), Map.of(), null)
                    .config()),
            enginesIn(folder),
            failStop,
            new NodeMetrics(Integer.MAX_VALUE),
            new NoLinks(),
            SELF);
    stalled = shards.held().get(0);
    other = shards.held().get(1);
    shards.held().forEach(shard -> shard.slot().onMetadata(twoShards()));
    for (Shard shard : shards.held()) {
      await().until(() -> put(shard, System.nanoTime()).get() instanceof WriteResult.Confirmed);
    }
  }

  @AfterEach
  void stop() {
    stallEnds.release();
    shards.stop(0);
    loop.close();
    assertThat(failStop.failureOrNull()).isNull();
  }

  @Test
  void aShardThatStallsWithoutWarningDelaysAnotherOnlyOnce() throws Exception {
    stall(true);

    assertThat(put(other, System.nanoTime()).get()).isInstanceOf(WriteResult.Confirmed.class);
    assertThat(putWithoutTimeLimit().get()).isInstanceOf(WriteResult.Confirmed.class);
    endStall();
  }

  @Test
  void aShardThatIsKnownToBeSlowDelaysNoOther() throws Exception {
    stall(false);

    assertThat(putWithoutTimeLimit().get()).isInstanceOf(WriteResult.Confirmed.class);
    endStall();
  }

  @Test
  void aHeldWriteIsRefusedIfItsShardMovesAway() throws Exception {
    stall(true);
    Future<WriteResult> held = putWithoutTimeLimit();

    other.slot().leave();

    assertThat(held).isNotDone();
    endStall();
    assertThat(held.get()).isEqualTo(new WriteResult.Refused(WriteResult.Refusal.NOT_LEADER));
    assertThat(put(stalled, inAnHour()).get()).isInstanceOf(WriteResult.Confirmed.class);
  }

  @Test
  void aHeldWriteIsRefusedIfItsShardStops() throws Exception {
    stall(true);
    Future<WriteResult> held = putWithoutTimeLimit();

    other.slot().stop();

    assertThat(held).isNotDone();
    endStall();
    assertThat(held.get()).isInstanceOf(WriteResult.Refused.class);
  }

  /** Blocks the first replica in this state, with more writes under way than a test holds. */
  private void stall(boolean seemsPrompt) throws Exception {
    ReplicaDriver replica = Objects.requireNonNull(stalled.driverOrNull());
    CompletableFuture<Boolean> hasStalled;
    do {
      if (seemsPrompt) {
        put(stalled, System.nanoTime()).get();
      }
      CompletableFuture<Boolean> stalls = new CompletableFuture<>();
      stalled
          .slot()
          .held()
          .whenTaken(() -> {
            // The lane or the log thread may have the turn, and both shards need those.
            boolean isShared = !Thread.currentThread().getName().startsWith("cairn-replica");
            stalls.complete(!isShared && replica.answersPromptly() == seemsPrompt);
            if (stalls.join()) {
              stallEnds.acquireUninterruptibly();
            }
          });
      hasStalled = stalls;
    } while (!hasStalled.get());
    for (int i = 0; i < 2; i++) {
      stalledWrites.add(put(stalled, inAnHour()));
    }
  }

  private void endStall() throws Exception {
    assertThat(stalledWrites).noneMatch(Future::isDone);
    stallEnds.release();
    for (Future<WriteResult> write : stalledWrites) {
      assertThat(write.get()).isInstanceOf(WriteResult.Confirmed.class);
    }
  }

  /** The lane's timer never releases this write, because it counts from the write's arrival. */
  private Future<WriteResult> putWithoutTimeLimit() throws Exception {
    return put(other, inAnHour());
  }

  private static long inAnHour() {
    return System.nanoTime() + TimeUnit.HOURS.toNanos(1);
  }

  /** Returns when the lane has either held the write or passed it on. */
  private Future<WriteResult> put(Shard shard, long arrivedNanos) throws Exception {
    ByteSource key = ByteSource.of(new byte[] {(byte) shard.number()});
    byte[] operation = Operation.put(key, key, Operation.NO_CLIENT, 0);
    CompletableFuture<WriteResult> result = new CompletableFuture<>();
    OwnWrite write = new OwnWrite(lane, arrivedNanos, Long.MAX_VALUE, result::complete, () -> {});
    Proposal proposal =
        new Proposal(operation, Consistency.STRONG, Operation.NO_CLIENT, 0, 0, true, write);
    loop.submit(() -> shard.propose(proposal, lane)).get();
    loop.submit(() -> {}).get();
    return result;
  }

  private static ClusterMetadata twoShards() {
    ClusterMetadata one = TestMetadata.alone(SELF, 1);
    TreeMap<Integer, ShardMetadata> both = new TreeMap<>(one.shards());
    ShardKeys keys = ShardKeys.from(Key.of(new byte[] {1}));
    both.put(
        1, new ShardMetadata(1, keys, List.of(1), null, 1, 1, List.of(SELF.member()), 0, 0, 1, 1));
    return new ClusterMetadata(
        1, one.level(), one.settings(), one.nodes(), both, one.forgotten(), FormerShards.NONE);
  }

  private Engines enginesIn(Path folder) {
    return new PlainEngines() {
      @Override
      public KeyValueStore openStore(int shard) {
        return stores.open();
      }

      @Override
      public ReplicaLog openLog(int shard) {
        return new TestEngines(folder.resolve("log-" + shard), TestStores.UNUSED).openLog(shard);
      }

      @Override
      public void close() {}
    };
  }
}
