package io.cairn.node.kv.expiry;

import io.cairn.node.kv.write.OwnWrite;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.node.shard.ReplyLane;
import io.cairn.node.shard.Shard;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.replica.ExpirySweep;
import io.cairn.replication.core.replica.Guard;
import io.cairn.replication.core.replica.Look;
import io.cairn.replication.core.replica.PendingTail;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.storage.Deadline;
import io.cairn.storage.StoredRecord;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Connects the {@link ExpirySweep} of a shard with its replica and its store. */
final class ShardExpiry implements ExpirySweep.Node {
  private static final int BATCH_KEYS = 100;

  // A batch waits for one commit, as a write does, so it must hold more keys than all writers have
  // under way.
  private static final int MOST_BATCH_KEYS = 5_000;
  private static final long MOST_BATCH_BYTES = 256 << 10;

  /** After this time the other shards get their turn. */
  private static final long MOST_BATCH_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private static final long MARK_MILLIS = TimeUnit.MINUTES.toMillis(1);

  private final Shard shard;
  private final ReplyLane lane;
  private final NodeMetrics metrics;
  private final ExpirySweep sweep = new ExpirySweep(this, BATCH_KEYS, MARK_MILLIS);

  /** The log end offset at which no key had a deadline. Sweeps are skipped until the log grows. */
  private long nothingUntilOffset = -1;

  private long firstDeadlineMillis = Long.MAX_VALUE;

  private long beganNanos;
  private final Consumer<ShardExpiry> onLate;

  /**
   * @param onLate asks for another turn, because more keys are due than the last batch could take
   */
  ShardExpiry(Shard shard, ReplyLane lane, NodeMetrics metrics, Consumer<ShardExpiry> onLate) {
    this.onLate = onLate;
    this.shard = shard;
    this.lane = lane;
    this.metrics = metrics;
  }

  void turn() {
    long end = shard.status().logEndOffset();
    boolean needsMark = sweep.onClocks(System.currentTimeMillis(), System.nanoTime());
    if (end == nothingUntilOffset && !needsMark) {
      return;
    }
    beganNanos = System.nanoTime();
    sweep.turn();
    if (shard.status().appliedOffset() >= end) {
      List<ExpirySweep.Deadline> first = deadlines(null, Long.MAX_VALUE - 1, 1);
      firstDeadlineMillis = first.isEmpty() ? Long.MAX_VALUE : first.get(0).millis();
      nothingUntilOffset = first.isEmpty() ? end : -1;
    }
  }

  /** True if this node leads the shard, and the last sweep saw a key that expires that soon. */
  boolean hasDeadlineWithin(long millis) {
    ReplicaStatus.Due due = shard.status().dueOrNull();
    return due != null && firstDeadlineMillis <= due.millis() + millis;
  }

  Shard shard() {
    return shard;
  }

  @Override
  public boolean mayExtend(int keys, long keyBytes) {
    return keys < MOST_BATCH_KEYS
        && keyBytes < MOST_BATCH_BYTES
        && System.nanoTime() - beganNanos < MOST_BATCH_NANOS;
  }

  @Override
  public ReplicaStatus status() {
    return shard.status();
  }

  @Override
  public List<ExpirySweep.Deadline> deadlines(
      ExpirySweep.@Nullable Deadline after, long untilMillis, int limit) {
    Deadline last = after == null ? null : new Deadline(after.millis(), after.key().toByteArray());
    return shard.store().deadlines(last, untilMillis, limit).stream()
        .map(next -> new ExpirySweep.Deadline(next.millis(), Key.of(next.key())))
        .toList();
  }

  @Override
  public Look look(Key key) {
    Look look = Look.at(shard.status(), shard.pendingTail(), key);
    StoredRecord stored = look.found(0) == null ? shard.store().get(key.toByteArray()) : null;
    // Without its value, of which a batch would hold thousands.
    return stored == null
        ? look
        : look.inStore(
            0,
            new PendingTail.Entry(
                stored.version(),
                false,
                stored.modifiedMillis(),
                stored.expiryMillis(),
                Key.EMPTY));
  }

  @Override
  public void propose(Guard guard, Consumer<WriteResult> answer) {
    OwnWrite.propose(shard, lane, guard, answer);
  }

  @Override
  public void onBatch(int expired, long lateMillis) {
    if (lateMillis > 0) {
      onLate.accept(this);
    }
    metrics.shard(shard.number()).expired(expired, lateMillis);
  }
}
