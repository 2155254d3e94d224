package io.cairn.node.request;

import io.cairn.node.shard.ReplyLane;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.util.concurrent.EventExecutor;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Finds the calling thread's {@link ReplyLane}, which delivers its answers. Each event loop has a
 * lane, and calls from this process share another. The thread of that shared lane starts when the
 * first delayed answer needs it.
 */
public final class Lanes implements AutoCloseable {
  private final List<EventExecutor> loops = new ArrayList<>();
  private final List<ReplyLane> lanes = new ArrayList<>();
  private final ExecutorService replies =
      Executors.newSingleThreadExecutor(
          task -> {
            Thread thread = new Thread(task, "cairn-reply");
            thread.setDaemon(true);
            return thread;
          });
  private final ThreadLocal<ReplyLane> current = ThreadLocal.withInitial(this::find);

  private Lanes(Iterable<EventExecutor> loops) {
    for (EventExecutor loop : loops) {
      lanes.add(new ReplyLane(lanes.size(), loop, loop::inEventLoop));
      this.loops.add(loop);
    }
    lanes.add(new ReplyLane(lanes.size(), replies, () -> false));
  }

  public static Lanes ofEventLoops(EventLoopGroup group) {
    return new Lanes(group);
  }

  /**
   * Returns the {@linkplain ReplyLane reply lanes} of a node that is called only from this process.
   */
  public static Lanes ofThisProcess() {
    return new Lanes(List.of());
  }

  /** Adds a {@link ReplyLane} for a single thread of this node that makes requests of its own. */
  public ReplyLane addThread(Executor thread, BooleanSupplier isCurrent) {
    ReplyLane lane = new ReplyLane(lanes.size(), thread, isCurrent);
    lanes.add(lane);
    return lane;
  }

  public ReplyLane current() {
    return current.get();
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
    replies.shutdown();
    try {
      replies.awaitTermination(5, TimeUnit.SECONDS);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
