package io.cairn.replication.core.cluster;

import io.cairn.replication.core.Timeouts;
import io.cairn.replication.core.metadata.IsrBatch;
import io.cairn.replication.core.metadata.IsrChange.AlterIsr;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Batches the ISR proposals of this node's leaders. A batch is sent when the earlier ones are
 * answered, or after {@link Timeouts#ISR_BATCH_TICKS}.
 */
final class IsrProposals {

  private final BiConsumer<IsrBatch, Runnable> quorum;

  /** The next batch, by shard. */
  private final Map<Integer, AlterIsr> gathered = new TreeMap<>();

  private int unansweredBatches;
  private int ticksSinceBatch;

  /**
   * @param quorum proposes a batch, and calls back once it is answered or has failed
   */
  IsrProposals(BiConsumer<IsrBatch, Runnable> quorum) {
    this.quorum = quorum;
  }

  /**
   * @param change replaces the shard's waiting proposal; null withdraws it
   */
  void propose(int shard, @Nullable AlterIsr change) {
    gathered.compute(shard, (number, older) -> change);
    if (unansweredBatches == 0) {
      maybeSend();
    }
  }

  void tick() {
    if (++ticksSinceBatch >= Timeouts.ISR_BATCH_TICKS) {
      maybeSend();
    }
  }

  private void maybeSend() {
    if (!gathered.isEmpty()) {
      unansweredBatches++;
      ticksSinceBatch = 0;
      quorum.accept(
          new IsrBatch(List.copyOf(gathered.values()), List.of()),
          () -> {
            unansweredBatches--;
            maybeSend();
          });
      gathered.clear();
    }
  }
}
