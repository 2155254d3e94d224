package io.cairn.node.kv.expiry;

import io.cairn.node.metrics.NodeMetrics;
import io.cairn.node.request.Lanes;
import io.cairn.node.shard.ReplyLane;
import io.cairn.node.shard.Rest;
import io.cairn.node.shard.Shards;
import io.cairn.node.thread.NodeThread;
import io.cairn.storage.StoreClosedException;
import io.cairn.storage.StoreException;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The thread that deletes expired keys on the shards that this node leads. */
public final class Expiry implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Expiry.class);
  private static final long PERIOD_MILLIS = 200;
  private static final long PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(PERIOD_MILLIS);
  private static final int PERIODS_AT_REST = 5;

  /** A node ends its rest this long before a key expires, so that the key is not late. */
  private static final long NOTICE_MILLIS = 2 * PERIODS_AT_REST * PERIOD_MILLIS;

  /**
   * After deleting a batch of a shard's expired keys, the shard's sweep pauses for this many times
   * as long as the batch took. So even a million keys that expire in the same second do not hold up
   * requests.
   */
  private static final int REST = 3;

  private final NodeThread thread;
  private final Rest nodeRest;
  private boolean hasEarlyTurn; // used by the thread alone

  /** By shard. Used by the thread alone. */
  private final Map<Integer, ShardExpiry> sweeps = new TreeMap<>();

  private Expiry(NodeThread thread, Rest nodeRest) {
    this.nodeRest = nodeRest;
    this.thread = thread;
  }

  /** Starts sweeping the shards that are open now, and each shard that is opened later. */
  public static Expiry start(Shards shards, Lanes lanes, NodeMetrics metrics) {
    Expiry expiry = new Expiry(new NodeThread("cairn-expiry", shards.failStop()), shards.rest());
    ReplyLane lane = lanes.addThread(expiry.thread, expiry.thread::isCurrent);
    shards.whenHeld(
        shard ->
            expiry.thread.execute(
                () ->
                    expiry.sweeps.computeIfAbsent(
                        shard.number(), unused -> new ShardExpiry(shard, lane, metrics))));
    shards
        .rest()
        .every(expiry.thread, PERIOD_MILLIS, PERIODS_AT_REST, periods -> expiry.turn(true));
    return expiry;
  }

  /**
   * Deletes expired keys in all shards whose sweep is due. One task handles them all, because most
   * of them have nothing to do.
   *
   * @param isRegular false for an early turn, which serves only the shards that are late
   */
  private void turn(boolean isRegular) {
    sweeps.values().removeIf(sweep -> !sweep.shard().isHeld());
    long now = System.nanoTime();
    long pause = PERIOD_NANOS;
    for (ShardExpiry sweep : sweeps.values()) {
      if (sweep.isLate() ? sweep.dueNanos() - now <= 0 : isRegular) {
        sweep(sweep);
        sweep.dueNanos(now + Math.min(REST * sweep.batchNanos(), PERIOD_NANOS));
      }
      if (sweep.isLate()) {
        pause = Math.min(pause, sweep.dueNanos() - now);
      }
      if (sweep.hasDeadlineWithin(NOTICE_MILLIS)) {
        nodeRest.disturb();
      }
    }
    if (pause < PERIOD_NANOS && !hasEarlyTurn) {
      hasEarlyTurn = true;
      thread.after(
          pause,
          TimeUnit.NANOSECONDS,
          () -> {
            hasEarlyTurn = false;
            turn(false);
          });
    }
  }

  private static void sweep(ShardExpiry sweep) {
    int shard = sweep.shard().number();
    try {
      sweep.turn();
    } catch (StoreClosedException closed) {
      LOG.debug("Shard {} is being closed or replaced", shard);
    } catch (StoreException failed) {
      // Only logged: if this error endangers the data, other code meets it too and stops the node.
      LOG.warn("Shard {}: expired keys cannot be deleted now: {}", shard, failed.getMessage());
    }
  }

  /** Stops the expiry thread, and waits until it no longer reads any store. */
  @Override
  public void close() {
    thread.close();
  }
}
