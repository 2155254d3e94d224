package io.cairn.node.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.node.thread.FailStop;
import io.cairn.node.trace.JvmPauses;
import io.cairn.node.trace.Stage;
import io.cairn.node.trace.Trace;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.Operation.ByteSource;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.storage.KeyValueStore;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** How a write explains its time. The tests pretend that a minute passes at some point of it. */
@Timeout(60)
@SuppressWarnings("NullAway.Init")
class PendingCallTest {
  private static final long MINUTE_NANOS = TimeUnit.MINUTES.toNanos(1);

  @RegisterExtension final TestStores stores = new TestStores();
  @TempDir Path directory;
  @TempDir Path data;

  private final ReplyLane lane = new ReplyLane(Runnable::run);
  private OneShard one;
  private Shard shard;

  private final class Put {
    final Trace trace = new Trace();
    final long arrivedNanos = System.nanoTime();
    final CompletableFuture<WriteResult> result = new CompletableFuture<>();

    Put(int valueBytes) {
      ByteSource value = ByteSource.of(new byte[valueBytes]);
      byte[] put = Operation.put(ByteSource.of(new byte[] {1}), value, Operation.NO_CLIENT, 0);
      OwnWrite write = new OwnWrite(lane, arrivedNanos, Long.MAX_VALUE, result::complete, () -> {});
      shard.propose(new Proposal(put, Consistency.STRONG, 0, 0, 0, true, trace.add(write)), lane);
    }

    Stage longest(long earlierNanos, long laterNanos) {
      return trace
          .explain(arrivedNanos - earlierNanos, System.nanoTime() + laterNanos, new JvmPauses())
          .parts()
          .get(0)
          .cause()
          .stage();
    }
  }

  private void open(KeyValueStore store) {
    FailStop failStop = new FailStop(failure -> {});
    one = OneShard.open(data, Map.of(), new TestEngines(directory, store), failStop);
    shard = one.shards().all().get(0);
  }

  @AfterEach
  void stop() {
    one.stop(0);
  }

  @Test
  void aQuickWriteBlamesWhatCameBeforeOrAfterIt() {
    open(stores.open());
    Put put = new Put(1);
    put.result.join();

    assertThat(put.longest(MINUTE_NANOS, 0)).isEqualTo(Stage.ADMISSION);
    assertThat(put.longest(0, MINUTE_NANOS)).isEqualTo(Stage.REPLY);
  }

  @Test
  void aPausedWriteBlamesThePause() {
    open(stores.open());

    await()
        .until(() -> {
          shard.holdWrites(shard.status().epoch());
          Put put = new Put(1);
          return await()
                  .until(() -> put.longest(0, MINUTE_NANOS), stage -> stage != Stage.ADMISSION)
              == Stage.WRITE_PAUSE;
        });
  }

  @Test
  void aWriteThatIsHeldBackForCompactionsBlamesBackpressure() {
    open(TestEngines.withBacklog(stores.open(), 200));

    await()
        .until(() -> {
          Put put = new Put(100_000);
          put.result.join();
          return put.longest(0, 0) == Stage.BACKPRESSURE;
        });
  }
}
