package io.cairn.node.shard;

import io.cairn.node.data.NodeStartException;
import io.cairn.node.thread.FailStop;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Waits for all shards of a node, at its start and at its stop. */
public final class ShardWaits {
  private static final long START_TIMEOUT_MILLIS = 60_000;
  private static final long STOP_CHECK_MILLIS = 10;

  private ShardWaits() {}

  /**
   * Waits until this node leads all shards and accepts requests for them.
   *
   * @param checkDisk called while that takes long; throws if the disk is the cause
   * @param problems explain a timeout
   */
  public static void awaitServing(
      Shards shards, Runnable checkDisk, Supplier<List<String>> problems) {
    shards.held().forEach(shard -> awaitServing(shards, shard, checkDisk, problems));
  }

  private static void awaitServing(
      Shards shards, Shard shard, Runnable checkDisk, Supplier<List<String>> problems) {
    long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(START_TIMEOUT_MILLIS);
    try {
      // A shard that was merged just before a crash still has its folder, and never serves again.
      for (int looks = 1; !shard.slot().awaitServing(50) && shards.all().contains(shard); looks++) {
        if (looks % 10 == 0) {
          checkDisk.run();
        }
        FailStop.Failure failure = shards.failStop().failureOrNull();
        if (failure != null) {
          throw new NodeStartException(failure.reason(), failure.cause());
        }
        if (System.nanoTime() > deadline) {
          throw new NodeStartException(
              "Shard "
                  + shard.number()
                  + " could not write to its log and store within "
                  + START_TIMEOUT_MILLIS / 1000
                  + " s: "
                  + String.join(" ", problems.get()));
        }
      }
    } catch (InterruptedException interrupted) {
      throw NodeStartException.interrupted(interrupted);
    }
  }

  /**
   * Waits until the stores have applied their logs. Records that are not applied within the timeout
   * are replayed at the next start.
   */
  static void awaitApplied(Shards shards, long timeoutMillis) {
    List<Shard> waitedFor =
        shards.known().stream().filter(shard -> shard.slot().isStarted()).toList();
    CountDownLatch applied = new CountDownLatch(waitedFor.size());
    ReplyLane lane = new ReplyLane(Runnable::run);
    for (Shard shard : waitedFor) {
      shard.whenApplied(PendingRead.of(lane, applied::countDown, refused -> applied.countDown()));
    }
    long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
    try {
      while (!shards.failStop().hasFailed() && deadline - System.nanoTime() > 0) {
        if (applied.await(STOP_CHECK_MILLIS, TimeUnit.MILLISECONDS)) {
          return;
        }
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
