package io.cairn.node.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.common.util.concurrent.Uninterruptibles;
import io.cairn.node.thread.FailStop;
import io.cairn.node.thread.NodeThread;
import io.cairn.node.upkeep.PeriodicTasks;
import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.cluster.NodeUsage;
import io.cairn.replication.core.host.RepairHost;
import io.cairn.replication.core.host.ReplicaHistory;
import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.FormerShards;
import io.cairn.replication.core.metadata.IsrChange;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.placement.Placement;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.Operation.ByteSource;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.TestMetadata;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoreException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

@Timeout(60)
class ShardsTest {
  private static final Repairer.Links NO_REPAIRS =
      new Repairer.Links() {
        @Override
        public void copy(ShardMetadata shard, Consumer<RepairHost.Outcome> then) {
          throw new AssertionError("nothing is damaged");
        }

        @Override
        public void askHistory(int shard, Consumer<@Nullable ReplicaHistory> then) {
          throw new AssertionError("nothing is damaged");
        }

        @Override
        public void ifRunning(ProcessId process, Runnable task) {
          throw new AssertionError("nothing is damaged");
        }

        @Override
        public void proposeForRepair(IsrChange change) {
          throw new AssertionError("nothing is damaged");
        }
      };

  @RegisterExtension final TestStores stores = new TestStores();
  @TempDir Path directory;
  @TempDir Path data;

  private final FailStop failStop = new FailStop(failure -> {});
  private final NodeThread cluster = new NodeThread("cairn-cluster", failStop);
  private @Nullable ReconcilerDriver reconcilerDriver;
  private @Nullable OneShard opened;

  @AfterEach
  void endThread() {
    cluster.close();
  }

  /** At this backlog each put has to wait for the longest gap, so only a lower limit is tested. */
  @Test
  void theWriterOfAStoreWithABacklogIsSlowedDownButNotStopped() throws InterruptedException {
    AtomicInteger measured = new AtomicInteger();
    KeyValueStore store = TestEngines.withBacklog(stores.open(), 150);
    Shards shards =
        open(
            new TestEngines(
                directory, TestEngines.before(store, "backlog", measured::incrementAndGet)));
    try {
      await().until(() -> measured.get() > 2);
      long began = System.nanoTime();
      for (int i = 0; i < 4; i++) {
        CountDownLatch answered = new CountDownLatch(1);
        put(shards.all().get(0), 100 << 10, answered::countDown);
        answered.await();
      }
      assertThat(System.nanoTime() - began).isGreaterThan(TimeUnit.MILLISECONDS.toNanos(500));
    } finally {
      opened().stop(1_000);
    }
  }

  @Test
  void aStoreThatCannotBeFlushedIsToldOnce() {
    ListAppender<ILoggingEvent> events = new ListAppender<>();
    Logger logger = (Logger) LoggerFactory.getLogger(PeriodicTasks.class.getPackageName());
    events.list = new CopyOnWriteArrayList<>();
    events.start();
    logger.setLevel(Level.INFO);
    logger.addAppender(events);
    AtomicInteger flushes = new AtomicInteger();
    KeyValueStore store =
        TestEngines.before(
            stores.open(),
            "flush",
            () -> {
              if (flushes.incrementAndGet() <= 3) {
                throw new StoreException(StoreException.Category.NO_SPACE, "planted: full");
              }
            });
    Shards shards = open(new TestEngines(directory, store));
    try {
      for (int i = 0; i < 3; i++) {
        put(shards.all().get(0), 400 << 10);
      }
      await().until(() -> events.list.toString().contains("flushed again"));
    } finally {
      opened().stop(1_000);
      logger.detachAppender(events);
      logger.setLevel(null);
    }
    assertThat(events.list)
        .extracting(ILoggingEvent::getFormattedMessage)
        .filteredOn(message -> message.contains("flushed"))
        .containsExactly(
            "Shard 0: its store cannot be flushed: planted: full",
            "Shard 0: its store is flushed again");
  }

  /** Each write is sent when the previous one is confirmed, so nothing waits for the store. */
  @Test
  void smallWritesGoToTheStoreTogether() throws Exception {
    AtomicInteger batches = new AtomicInteger();
    KeyValueStore store = TestEngines.before(stores.open(), "apply", batches::incrementAndGet);
    Shards shards = open(new TestEngines(directory, store));
    int writes = 1_000;
    for (int i = 0; i < writes; i++) {
      CountDownLatch confirmed = new CountDownLatch(1);
      put(shards.all().get(0), 10, confirmed::countDown);
      assertThat(confirmed.await(30, TimeUnit.SECONDS)).isTrue();
    }
    opened().stop(60_000);
    assertThat(shards.all().get(0).status().appliedOffset()).isGreaterThan(writes);
    // Queued records go to the store with the next tick, and many writes fit between two ticks.
    assertThat(batches).hasValueLessThan(writes / 2);
  }

  /** The controller must not assume that the node has an unlimited disk. */
  @Test
  void theFirstHeartbeatTellsTheSizeOfTheDisk() {
    Placement.Disk disk = new Placement.Disk(100, 40);
    open(
        new TestEngines(directory, stores.open()) {
          @Override
          public Placement.Disk disk() {
            return disk;
          }
        });
    NodeUsage first = opened().upkeep().usage();
    opened().stop(60_000);
    assertThat(first.disk()).isEqualTo(disk);
  }

  /** The store is closed even if opening fails with an Error, not an exception. */
  @Test
  void whatFailsToOpenIsClosedAgain() {
    AtomicInteger closed = new AtomicInteger();
    KeyValueStore store = TestEngines.before(stores.open(), "close", closed::incrementAndGet);
    TestEngines failing =
        new TestEngines(directory, store) {
          @Override
          public ReplicaLog openLog(int shard) {
            Invariant.check(false, "planted");
            return super.openLog(shard);
          }
        };
    assertThatThrownBy(() -> open(failing)).isInstanceOf(Invariant.Violation.class);
    assertThat(closed).hasValue(1);
  }

  /**
   * Shard 1 was split from shard 0 long ago, and now moves to this node, which holds shard 0. Shard
   * 0 has moved on since, so the new replica neither copies it nor waits for it.
   */
  @Test
  void aReplicaThatMovesHereTakesNothingOfTheShardItWasDividedFrom() throws Exception {
    Shards shards = openWithAnother();
    CountDownLatch busy = new CountDownLatch(1);
    try {
      adopt(shards, divided(2, List.of(2)));
      ClusterMetadata moved = divided(3, List.of(2, 1));
      shards
          .all()
          .get(0)
          .slot()
          .held()
          .whenTaken(() -> Uninterruptibles.awaitUninterruptibly(busy));
      tell(shards, moved);
      await().until(() -> shards.held().size() == 2);

      CountDownLatch taken = new CountDownLatch(1);
      Shard replica = shards.all().get(1);
      replica.slot().onMetadata(moved);
      replica.slot().held().whenTaken(taken::countDown);
      assertThat(taken.await(30, TimeUnit.SECONDS)).isTrue();
      assertThat(failStop.hasFailed()).isFalse();
    } finally {
      busy.countDown();
      opened().stop(1_000);
    }
  }

  /** Opens shard 0, with engines that can also open shard 1. */
  private Shards openWithAnother() {
    return open(
        new TestEngines(directory.resolve("0"), stores.open()) {
          @Override
          public KeyValueStore openStore(int shard) {
            return shard == 0 ? super.openStore(shard) : stores.open();
          }

          @Override
          public ReplicaLog openLog(int shard) {
            return shard == 0
                ? super.openLog(shard)
                : new TestEngines(directory.resolve("1"), TestStores.UNUSED).openLog(shard);
          }
        });
  }

  /** Several threads list the shards now and then, and ask each for the state of its log. */
  @Test
  void aShardThatWasListedCanBeAskedWhenItIsGone() throws Exception {
    Shards shards = openWithAnother();
    try {
      adopt(shards, divided(2, List.of(2)));
      adopt(shards, divided(3, List.of(2, 1)));
      List<Shard> listed = shards.held();
      assertThat(listed).hasSize(2);
      adopt(shards, divided(4, List.of(2)));
      await().until(() -> shards.held().size() == 1);
      assertThat(listed).allMatch(shard -> shard.log().space() == LogSpace.AVAILABLE);
      assertThat(listed).allMatch(shard -> shard.problems().isEmpty());
    } finally {
      opened().stop(1_000);
    }
  }

  private ReconcilerDriver tell(Shards shards, ClusterMetadata metadata) {
    ReconcilerDriver own =
        reconcilerDriver == null
            ? new ReconcilerDriver(shards, TestMetadata.process(1), cluster, NO_REPAIRS)
            : reconcilerDriver;
    reconcilerDriver = own;
    cluster.execute(() -> own.onMetadata(metadata));
    return own;
  }

  private void adopt(Shards shards, ClusterMetadata metadata) {
    ReconcilerDriver own = tell(shards, metadata);
    await().until(() -> cluster.submit(own::isDone).get());
  }

  /** Node 1 leads shard 0. Shard 1, which node 2 leads, was split from it. */
  private static ClusterMetadata divided(long version, List<Integer> replicas) {
    ProcessId self = TestMetadata.process(1);
    ProcessId other = TestMetadata.process(2);
    ClusterMetadata one = TestMetadata.of(version, 2, 1, List.of(self, other), List.of(self));
    TreeMap<Integer, ShardMetadata> all = new TreeMap<>(one.shards());
    all.put(
        1,
        new ShardMetadata(
            1,
            new ShardKeys(
                Key.of(new byte[] {9}), null, null, new ShardKeys.Origin(0, 1, 1_000, 7), 0),
            replicas,
            null,
            2,
            2,
            List.of(other.member()),
            0,
            0,
            version,
            version));
    return new ClusterMetadata(
        version, one.level(), one.settings(), one.nodes(), all, one.forgotten(), FormerShards.NONE);
  }

  private Shards open(Engines engines) {
    opened = OneShard.open(data, Map.of("storage.flush-after", "1MiB"), engines, failStop);
    return opened.shards();
  }

  private OneShard opened() {
    return Objects.requireNonNull(opened);
  }

  private static void put(Shard shard, int valueBytes) {
    put(shard, valueBytes, () -> {});
  }

  private static void put(Shard shard, int valueBytes, Runnable then) {
    ReplyLane lane = new ReplyLane(Runnable::run);
    shard.propose(
        new Proposal(
            Operation.put(
                ByteSource.of(new byte[] {1}),
                ByteSource.of(new byte[valueBytes]),
                Operation.NO_CLIENT,
                0),
            Consistency.STRONG,
            Operation.NO_CLIENT,
            0,
            0,
            true,
            new OwnWrite(lane, System.nanoTime(), Long.MAX_VALUE, result -> then.run(), () -> {})),
        lane);
  }
}
