package io.cairn.node.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;
import static org.awaitility.Awaitility.await;

import com.google.common.reflect.Reflection;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.config.NodeConfigLoader;
import io.cairn.node.flow.HeapAccount;
import io.cairn.node.flow.HeapBudget;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.node.thread.FailStop;
import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.Operation.ByteSource;
import io.cairn.replication.core.replica.Input;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.ScanRange;
import io.cairn.storage.StoreCursor;
import io.cairn.storage.StoreException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A record reaches the store only after all records before it in the log. */
@Timeout(60)
class ApplierTest {
  private static final int MORE_THAN_A_BATCH = (int) StoreWriter.BATCH_BYTES + 1;

  @RegisterExtension final TestStores stores = new TestStores();
  private final KeyValueStore store = stores.open();
  private final NodeMetrics metrics = new NodeMetrics(Integer.MAX_VALUE);
  private final FailStop failStop = new FailStop(failure -> {});
  private final Queue<Input> reports = new ConcurrentLinkedQueue<>();
  private final Appliers appliers = appliers(failStop);
  private final AtomicBoolean accepts = new AtomicBoolean();

  @AfterEach
  void endThreads() {
    appliers.close();
  }

  @Test
  void recordsGoToTheStoreInOrder() {
    Applier applier = applier(store);
    applier.put(record(0, MORE_THAN_A_BATCH));
    applier.put(record(1, 10));
    applier.wake();
    await().until(() -> reports.size() == 2);
    assertThat(reports).containsExactly(new Input.Applied(1), new Input.Applied(2));
    assertThat(store.appliedOffset()).isEqualTo(2);
    assertThat(applier.workedNanos()).as("the time of the first turn").isPositive();
  }

  @Test
  void onlySoManyStoresKeepTheBuffersOfALargeBatch() {
    AtomicInteger batches = new AtomicInteger();
    for (int i = 1; i <= 4; i++) {
      Applier applier =
          applier(TestEngines.before(stores.open(), "newBatch", batches::incrementAndGet));
      applier.put(record(0, 1 << 20));
      applier.wake();
    }

    await().until(() -> batches.get() == 4 + 3);
  }

  @Test
  void aStopAppliesWhatIsQueued() {
    Applier applier = applier(store);
    applier.put(record(0, MORE_THAN_A_BATCH));
    applier.put(record(1, 10));
    applier.stop();
    assertThat(store.appliedOffset()).isEqualTo(2);
  }

  /** The store refuses writes until the applier has stopped. Then it would accept the next one. */
  @Test
  void onceItGaveUpNothingMoreIsApplied() {
    Applier applier = applier(busy(store));
    applier.put(record(0, MORE_THAN_A_BATCH));
    applier.put(record(1, 10));
    applier.wake();
    await().until(() -> applier.problemOrNull() != null);
    applier.stop();
    accepts.set(true);
    applier.put(record(2, 10));
    applier.wake();
    applier.stop();
    appliers.close();
    assertThat(reports).isEmpty();
    assertThat(store.appliedOffset()).isZero();
    assertThat(failStop.failureOrNull()).isNull();
  }

  @Test
  void busyStoresHoldNoThreadAndGetTheirRecordsLater() {
    LogRecord large = record(0, MORE_THAN_A_BATCH);
    List<KeyValueStore> behind = new ArrayList<>();
    for (int i = 0; i < Math.min(16, Runtime.getRuntime().availableProcessors() + 1); i++) {
      behind.add(busy(stores.open()));
      Applier waiting = applier(behind.get(i));
      waiting.put(large);
      waiting.put(record(1, 10));
      waiting.wake();
    }
    Applier applier = applier(store);
    applier.put(record(0, 10));
    applier.wake();
    await().until(() -> store.appliedOffset() == 1);

    accepts.set(true);
    await().until(() -> behind.stream().allMatch(each -> each.appliedOffset() == 2));
  }

  @Test
  void aCursorIsOpenedRightAfterTheRecordThatReachesItsOffset() {
    Applier applier = applier(store);
    CompletableFuture<@Nullable StoreCursor> wanted = applier.cursorAt(2);
    for (int offset = 0; offset < 4; offset++) {
      applier.put(record(offset, 10));
    }
    applier.wake();
    try (StoreCursor cursor = Objects.requireNonNull(wanted.join())) {
      assertThat(cursor.appliedOffset()).isEqualTo(2);
    }
    await().until(() -> store.appliedOffset() == 4);
  }

  @Test
  void severalScansWaitForCursorsAtOnce() {
    Applier applier = applier(store);
    List<Long> offsets = List.of(3L, 0L, 1L, 3L);
    var wanted = offsets.stream().map(at -> applier.cursorAt(at, ScanRange.all())).toList();
    for (int offset = 0; offset < 4; offset++) {
      applier.put(record(offset, 10));
    }
    applier.wake();
    for (int i = 0; i < offsets.size(); i++) {
      try (StoreCursor cursor = Objects.requireNonNull(wanted.get(i).join())) {
        assertThat(cursor.appliedOffset()).isEqualTo(offsets.get(i));
      }
    }
    assertThat(applier.cursorAt(2, ScanRange.all()).join()).as("the store is past it").isNull();
    await().until(() -> store.appliedOffset() == 4);
  }

  @Test
  void aGapIsAViolation() {
    try (StoreWriter writer = new StoreWriter(0, store)) {
      writer.add(record(0, 10));
      assertThatThrownBy(() -> writer.add(record(2, 10)))
          .isInstanceOf(Invariant.Violation.class)
          .hasMessageContaining("without a gap")
          .hasMessageContaining("2, 1");
    }
  }

  private KeyValueStore busy(KeyValueStore target) {
    return TestEngines.before(
        target,
        "apply",
        () -> {
          if (!accepts.get()) {
            throw new StoreException(StoreException.Category.BUSY, "planted: behind");
          }
        });
  }

  private Applier applier(KeyValueStore target) {
    ReplicaLog unused =
        Reflection.newProxy(ReplicaLog.class, (log, method, arguments) -> fail("the log is used"));
    ReplicaStore own = new ReplicaStore(0, target, unused, new TestEngines(Path.of(""), target));
    return new Applier(0, own, appliers, failStop, metrics.shard(0), reports::add);
  }

  static Appliers appliers(FailStop failStop) {
    NodeConfig config = NodeConfigLoader.load(Map.of(), Map.of(), null).config();
    return new Appliers(
        failStop, new HeapAccount(new HeapBudget(128 << 20, config)), (shard, mark, bytes) -> {});
  }

  static LogRecord record(long offset, int valueBytes) {
    byte[] operation =
        Operation.put(
            ByteSource.of(("k" + offset).getBytes(StandardCharsets.US_ASCII)),
            ByteSource.of(new byte[valueBytes]),
            Operation.NO_CLIENT,
            0);
    return LogRecord.of(LogRecord.Type.DATA, 1, offset, 0, 0, List.of(operation));
  }
}
