package io.cairn.node.kv.expiry;

import io.cairn.node.kv.read.Lookup;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.node.shard.OwnWrite;
import io.cairn.node.shard.ReplyLane;
import io.cairn.node.shard.Shard;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.replica.ExpirySweep;
import io.cairn.replication.core.replica.KeyLookup;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.WriteGuard;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.storage.Deadline;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the {@link ExpirySweep} of one shard, which deletes its expired keys in batches, and gives
 * the sweep access to the shard's replica and store. It also tells the shard how far the sweep is
 * behind, so that writes with a time to live can be slowed down. A <i>deadline</i> is a key's
 * expiry time, and the store lists the keys by their deadlines. A <i>turn</i> is one run of the
 * sweep.
 *
 * <p>After a turn, this class looks for the shard's earliest deadline. That tells an idle node when
 * to wake up, and lets a shard without deadlines skip its turns. A <i>near look</i> searches only
 * the next few seconds, and a <i>far look</i> has no limit.
 */
final class ShardExpiry implements ExpirySweep.Node {
  /**
   * The number of deadlines that are read from the store at a time. A batch reads more while {@link
   * #mayExtend} allows it.
   */
  private static final int BATCH_KEYS = 100;

  // The limits of a batch. A batch takes one commit, as a client's write does. To keep up with the
  // writers, it must therefore hold more keys than all of them together have in flight.
  private static final int MAX_BATCH_KEYS = 5_000;
  private static final long MAX_BATCH_BYTES = 256 << 10;

  /** After this time the other shards get their turn. */
  private static final long MAX_BATCH_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /**
   * The longest time between two <i>marks</i> while any key has a deadline. A mark is a CLOCK
   * operation in the log. It records the shard's time, and lets the stores drop the deadlines up to
   * that time.
   */
  private static final long MARK_MILLIS = TimeUnit.MINUTES.toMillis(1);

  /**
   * How far ahead a near look searches. Most looks are near, because a far look may have to skip
   * many deleted deadlines.
   */
  private static final long NEAR_MILLIS = 10_000;

  /** The number of near looks after a far look that has found a deadline. */
  private static final int TURNS_PER_FAR_LOOK = 300;

  /**
   * If the sweep has work within this time, the shard applies its log to the store without delay.
   * That is two turns, so that the store is up to date when a key is due.
   */
  private static final long HURRY_MILLIS = 400;

  private final Shard shard;

  /** Computes the rate limit for puts with a time to live, while the sweep is behind. */
  private final SweepRate rate = new SweepRate();

  private final ReplyLane lane;
  private final NodeMetrics metrics;
  private final ExpirySweep sweep = new ExpirySweep(this, BATCH_KEYS, MARK_MILLIS);

  /**
   * The log end offset at which a far look found no deadline at all; otherwise -1. Turns are
   * skipped until the log grows.
   */
  private long nothingUntilOffset = -1;

  /** The earliest deadline that the last search found; {@link Long#MAX_VALUE} for none. */
  private long firstDeadlineMillis = Long.MAX_VALUE;

  /** When the current turn began. */
  private long beganNanos;

  /** The near looks that remain before the next far look. */
  private int nearLooksLeft;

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
    // A new mark is needed if the wall clock has been set, even if no key has a deadline.
    boolean needsMark = sweep.onClocks(shard.wallMillis(), System.nanoTime());
    if (end == nothingUntilOffset && !needsMark && sweep.lateMillis() == 0) {
      return;
    }
    beganNanos = System.nanoTime();
    sweep.turn();
    report(0, 0);
    shard.hurryForSweep(sweep.hasWorkWithin(HURRY_MILLIS));
    // A look sees only the store, so it must wait until the store has caught up with the log.
    if (shard.status().appliedOffset() >= end) {
      boolean isFar = nearLooksLeft-- <= 0;
      long until = isFar ? Long.MAX_VALUE - 1 : shard.clock().at(beganNanos) + NEAR_MILLIS;
      List<ExpirySweep.Deadline> first = deadlines(null, until, 1);
      firstDeadlineMillis = first.isEmpty() ? Long.MAX_VALUE : first.getFirst().millis();
      if (isFar) {
        nothingUntilOffset = first.isEmpty() ? end : -1;
        nearLooksLeft = first.isEmpty() ? 0 : TURNS_PER_FAR_LOOK;
      }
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
    return keys < MAX_BATCH_KEYS
        && keyBytes < MAX_BATCH_BYTES
        && System.nanoTime() - beganNanos < MAX_BATCH_NANOS;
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
  public void prefetch(List<ExpirySweep.Deadline> next) {
    if (next.size() > 1) {
      shard.store().prefetch(next.stream().map(due -> due.key().toByteArray()).toList());
    }
  }

  @Override
  public KeyLookup look(Key key) {
    return Lookup.withoutValues(shard, key);
  }

  @Override
  public void propose(WriteGuard guard, Consumer<WriteResult> answer) {
    OwnWrite.propose(shard, lane, guard, answer);
  }

  @Override
  public void onBatch(int expired, int deadlines) {
    if (sweep.hasMore() || sweep.lateMillis() > SweepRate.LATE_MILLIS) {
      onLate.accept(this);
    }
    report(expired, sweep.hasMore() ? deadlines : 0); // only full batches show its speed
  }

  /**
   * Updates the metrics, and tells the shard how late the sweep is and how fast it may acknowledge
   * puts with a time to live.
   *
   * @param expired the number of keys that the last batch found expired
   * @param deadlines the number of deadlines that the batch handled, from which the sweep's speed
   *     is measured; 0 if it was not a full batch
   */
  private void report(int expired, int deadlines) {
    long lateMillis = sweep.lateMillis();
    metrics.shard(shard.number()).expired(expired, lateMillis);
    // Without enough replicas nothing expires, and slower writers would not change that.
    long ownMillis = shard.status().lacksInSync() ? 0 : lateMillis;
    shard.onSweep(ownMillis, rate.onSwept(deadlines, ownMillis, System.nanoTime()));
  }
}
