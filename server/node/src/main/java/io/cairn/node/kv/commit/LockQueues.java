package io.cairn.node.kv.commit;

import com.google.protobuf.ByteString;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.ObjLongConsumer;

/**
 * The {@link LockQueue}s of a node, with their clock and their timer. They are found by key and not
 * by shard, so a split or a merge does not concern them. Thread-safe.
 */
final class LockQueues {
  private static final long TICK_MILLIS = 20;

  private final ScheduledExecutorService timer;

  /** Each queue is guarded by itself. */
  private final Map<ByteString, LockQueue> queues = new ConcurrentHashMap<>();

  private final AtomicBoolean isTickPlanned = new AtomicBoolean();

  LockQueues(ScheduledExecutorService timer) {
    this.timer = timer;
  }

  void add(ByteString key, WaitingPut put) {
    long wallMicros = ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
    do {
      queues.computeIfAbsent(key, _ -> new LockQueue(put.arrivedNanos));
    } while (!tell(key, (queue, _) -> queue.onPut(put, wallMicros)));
  }

  /** See {@link LockQueue#onRefused}. */
  boolean holdsAgain(ByteString key, WaitingPut put, long expiresInNanos) {
    AtomicBoolean isHeld = new AtomicBoolean();
    tell(key, (queue, nowNanos) -> isHeld.set(queue.onRefused(put, expiresInNanos, nowNanos)));
    return isHeld.get();
  }

  /**
   * Gives the key's queue an input and the time, and runs the puts that it then asks for. Returns
   * false if the key has no queue.
   */
  boolean tell(ByteString key, ObjLongConsumer<LockQueue> input) {
    LockQueue queue = queues.isEmpty() ? null : queues.get(key);
    if (queue == null) {
      return false;
    }
    List<LockQueue.Run> runs;
    synchronized (queue) {
      if (!queue.equals(queues.get(key))) {
        return false; // it was dropped meanwhile
      }
      long nowNanos = System.nanoTime();
      input.accept(queue, nowNanos);
      runs = queue.takeRuns();
      if (queue.isIdle(nowNanos)) {
        queues.remove(key);
      } else if (queue.isContended()) {
        maybePlanTick();
      }
    }
    runs.forEach(run -> run.put().run(run.mayWrite()));
    return true;
  }

  private void maybePlanTick() {
    if (!isTickPlanned.get() && isTickPlanned.compareAndSet(false, true)) {
      var _ = timer.schedule(this::tick, TICK_MILLIS, TimeUnit.MILLISECONDS); // it does not fail
    }
  }

  private void tick() {
    isTickPlanned.set(false);
    queues.keySet().forEach(key -> tell(key, LockQueue::onTick));
  }

  int waiters(ByteString key) {
    LockQueue queue = queues.isEmpty() ? null : queues.get(key);
    if (queue == null) {
      return 0;
    }
    synchronized (queue) {
      return queue.waiters();
    }
  }
}
