package io.cairn.node.kv.expiry;

import io.cairn.node.metrics.NodeMetrics;
import io.cairn.node.shard.IdleTimers;
import io.cairn.node.shard.ReplyLane;
import io.cairn.node.shard.Shards;
import io.cairn.node.thread.NodeThread;
import io.cairn.storage.StoreClosedException;
import io.cairn.storage.StoreException;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The thread that deletes expired keys on the shards that this node leads. Each shard has a
 * <i>sweep</i> ({@link ShardExpiry}), which deletes its expired keys in batches. The thread runs
 * all sweeps periodically, and runs a sweep that has fallen behind again as soon as its batch is
 * done.
 *
 * <p>While the node is idle (it <i>rests</i>), its timers slow down, and so do the sweeps. A key
 * that is about to expire ends the rest.
 */
public final class Expiry implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Expiry.class);
  private static final long PERIOD_MILLIS = 200;

  /** While the node rests, the sweeps run only once in this many periods. */
  private static final int PERIODS_AT_REST = 5;

  /** An idle node wakes up this long before a key expires, so that the key is deleted on time. */
  private static final long NOTICE_MILLIS = 2 * PERIODS_AT_REST * PERIOD_MILLIS;

  private final NodeThread thread;

  /** The node's timers that slow down while it rests. Disturbing them ends the rest. */
  private final IdleTimers nodeRest;

  /** The sweeps for which {@link #hurry} has queued an extra run. Used by the thread alone. */
  private final Set<ShardExpiry> hurried = new HashSet<>();

  /** By shard. Used by the thread alone. */
  private final Map<Integer, ShardExpiry> sweeps = new TreeMap<>();

  /** Starts sweeping the shards that are open now, and each shard that is opened later. */
  public Expiry(Shards shards, NodeMetrics metrics) {
    thread = new NodeThread("cairn-expiry", shards.failStop());
    nodeRest = shards.rest();
    // This lane passes each deletion to its replica at once, instead of collecting them. A deletion
    // depends on a lookup of its key, which would be outdated by the end of the batch.
    ReplyLane lane = new ReplyLane(thread);
    shards.whenHeld(shard ->
        thread.execute(() ->
            sweeps.computeIfAbsent(
                shard.number(), _ -> new ShardExpiry(shard, lane, metrics, this::hurry))));
    nodeRest.every(thread, PERIOD_MILLIS, PERIODS_AT_REST, periods -> turn());
  }

  /**
   * Deletes expired keys in all shards whose sweep is due. One task handles them all, because most
   * of them have nothing to do.
   */
  private void turn() {
    sweeps.values().removeIf(sweep -> !sweep.shard().isHeld());

    for (ShardExpiry sweep : sweeps.values()) {
      sweep(sweep);
      if (sweep.hasDeadlineWithin(NOTICE_MILLIS)) {
        nodeRest.disturb();
      }
    }
  }

  /**
   * Queues an extra run of a sweep that has fallen behind. It cannot wait for the next period,
   * because writers keep adding keys meanwhile.
   */
  private void hurry(ShardExpiry sweep) {
    if (hurried.add(sweep)) {
      thread.execute(() -> {
        hurried.remove(sweep);
        sweep(sweep);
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
