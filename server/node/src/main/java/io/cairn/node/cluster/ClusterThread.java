package io.cairn.node.cluster;

import io.cairn.node.shard.FailStop;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The thread on which this node takes part in its cluster. A task that fails stops the node. Once
 * the node is stopping, new tasks are dropped. Any thread may call it.
 */
final class ClusterThread {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterThread.class);

  private final ScheduledExecutorService timer;
  private final FailStop failStop;

  /**
   * @param timer has a single thread
   */
  ClusterThread(ScheduledExecutorService timer, FailStop failStop) {
    this.timer = timer;
    this.failStop = failStop;
  }

  void run(Runnable task) {
    runAfter(0, task);
  }

  @SuppressWarnings("FutureReturnValueIgnored") // a failed task stops the node
  void runAfter(long millis, Runnable task) {
    try {
      timer.schedule(() -> guarded(task), millis, TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException stopping) {
      LOG.debug("The node is stopping: a task of the membership is dropped");
    }
  }

  /**
   * Does not make up for the runs that a pause has cost. They would all come before the heartbeats
   * that arrived during the pause, and count as silence.
   */
  @SuppressWarnings("FutureReturnValueIgnored") // a failed task stops the node
  void runEvery(long millis, Runnable task) {
    timer.scheduleWithFixedDelay(() -> guarded(task), 0, millis, TimeUnit.MILLISECONDS);
  }

  private void guarded(Runnable task) {
    try {
      task.run();
    } catch (Throwable failed) {
      failStop.fail("The node's part in its cluster failed", failed);
    }
  }
}
