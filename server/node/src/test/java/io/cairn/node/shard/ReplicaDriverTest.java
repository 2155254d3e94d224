package io.cairn.node.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.node.thread.FailStop;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.Operation.ByteSource;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.WriteResult;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class ReplicaDriverTest {

  @RegisterExtension final TestStores stores = new TestStores();
  @TempDir Path directory;
  @TempDir Path data;

  private final FailStop failStop = new FailStop(failure -> {});

  /** The node fails while its answers are still queued. */
  @Test
  void afterAFailureNothingIsConfirmedAndEverybodyIsAnswered() {
    Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    ReplyLane lane = new ReplyLane(tasks::add);
    List<Object> answers = new ArrayList<>();
    OneShard one =
        OneShard.open(data, Map.of(), new TestEngines(directory, stores.open()), failStop);
    Shard shard = one.shards().all().get(0);

    shard.propose(
        new Proposal(
            Operation.delete(ByteSource.of(new byte[] {1}), Operation.NO_CLIENT, 0),
            Consistency.STRONG,
            Operation.NO_CLIENT,
            0,
            0,
            true,
            new OwnWrite(lane, System.nanoTime(), Long.MAX_VALUE, answers::add, () -> {})),
        lane);
    await().until(() -> tasks.size() == 1);
    shard.whenApplied(new Read(new ReplyLane(tasks::add), answers));
    await().until(() -> tasks.size() == 2);
    failStop.fail("planted", new IllegalStateException());
    tasks.forEach(Runnable::run);

    assertThat(answers)
        .containsExactly(
            new WriteResult.Unknown(WriteResult.UnknownReason.STOPPED),
            WriteResult.Refusal.NOT_SERVING);
    one.stop(0);
  }

  private static final class Read extends PendingRead {
    private final List<Object> answers;

    Read(ReplyLane lane, List<Object> answers) {
      super(lane, System.nanoTime());
      this.answers = answers;
    }

    @Override
    protected void onReadable() {
      answers.add("readable");
    }

    @Override
    protected void onRefused(WriteResult.Refusal reason) {
      answers.add(reason);
    }
  }
}
