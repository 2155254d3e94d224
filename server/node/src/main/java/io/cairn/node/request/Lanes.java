package io.cairn.node.request;

import io.cairn.node.shard.ReplyLane;
import io.cairn.node.thread.FailStop;
import io.cairn.node.thread.NodeThread;
import io.grpc.netty.shaded.io.netty.util.concurrent.EventExecutor;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BooleanSupplier;

/**
 * Finds the calling thread's {@link ReplyLane}, which delivers its answers. Each event loop has a
 * lane, and calls from this process share another. The thread of that shared lane starts when the
 * first delayed answer needs it.
 */
public final class Lanes implements AutoCloseable {
  private final List<EventExecutor> loops = new ArrayList<>();
  private final List<ReplyLane> lanes = new ArrayList<>();
  private final ExecutorService replies;

  /** Weak, because a program's thread would otherwise keep a closed node and its classes. */
  private final ThreadLocal<WeakReference<ReplyLane>> current =
      ThreadLocal.withInitial(() -> new WeakReference<>(find()));

  /**
   * @param loops none if the node is called only from this process
   */
  public Lanes(Iterable<EventExecutor> loops, FailStop failStop) {
    replies = Executors.newSingleThreadExecutor(NodeThread.factory("cairn-reply", failStop));
    for (EventExecutor loop : loops) {
      lanes.add(new ReplyLane(loop, loop::inEventLoop));
      this.loops.add(loop);
    }
    lanes.add(new ReplyLane(replies));
  }

  /** Adds a {@link ReplyLane} for a single thread of this node that makes requests of its own. */
  public ReplyLane addThread(ScheduledExecutorService thread, BooleanSupplier isCurrent) {
    ReplyLane lane = new ReplyLane(thread, isCurrent);
    lanes.add(lane);
    return lane;
  }

  public ReplyLane current() {
    return Objects.requireNonNull(current.get().get());
  }

  private ReplyLane find() {
    for (int i = 0; i < loops.size(); i++) {
      if (loops.get(i).inEventLoop()) {
        return lanes.get(i);
      }
    }
    for (int i = loops.size() + 1; i < lanes.size(); i++) {
      if (lanes.get(i).isCurrent()) {
        return lanes.get(i);
      }
    }
    return lanes.get(loops.size());
  }

  @Override
  public void close() {
    NodeThread.end(replies, 5);
  }
}
